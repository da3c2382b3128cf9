internal import Configuration
internal import ProgramKit

/// `drill finality`: validators die while clients wait for `final`.
enum FinalityDrillVerb {
  static func verb(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "drill finality", group: .check,
      summary: "Kill validators and check that final writes stay final",
      details: """
        Starts a temporary cluster. Clients ask questions with consistency=final while one
        validator at a time is killed (SIGKILL) and restarted; writes must keep becoming
        final. Then enough validators are killed to lose the quorum: no later write may
        become final until one is back, and then finality must resume. At the end, every
        node must have executed the same blocks to the same root and hold every acknowledged
        write. Exits 1 if a guarantee was violated. Removes the cluster afterwards.
        """,
      options: [
        .value("nodes", "N", "number of nodes, at least 4; the first ten validate (default: 4)"),
        .value("clients", "N", "number of concurrent clients (default: 8)"),
        .value("down", "MS", "how long nodes stay down, in milliseconds (default: 3000)"),
        .value("gap", "MS", "longest gap allowed with one node down (default: 10000)"),
      ] + DrillGround.options,
      examples: [
        Subcommand.Example("drill finality", "four nodes, about half a minute"),
        Subcommand.Example(
          "drill finality --nodes 7 --json verdict.json",
          "seven nodes; finality stops with three down"),
      ]
    ) { arguments, console in
      let plan = FinalityDrillPlan(
        nodes: try arguments.integer("nodes", in: 4...ClusterFile.nodesMax, default: 4),
        clients: try arguments.integer("clients", in: 1...100, default: 8),
        downMilliseconds: try arguments.integer("down", in: 1...3_600_000, default: 3_000),
        gapMillisecondsMax: try arguments.integer("gap", in: 1...3_600_000, default: 10_000))
      return try FinalityDrill(plan).conclude(arguments, launcher, console)
    }
  }
}
