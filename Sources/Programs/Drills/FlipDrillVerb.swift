internal import Configuration
internal import ProgramKit

extension DrillVerbs {
  static func flipByte(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "drill flip-byte", group: .check,
      summary: "Corrupt a byte in a node's databases and check that it is repaired",
      details: """
        Starts a temporary cluster whose nodes scrub their databases every few seconds.
        While clients write through all nodes, the drill flips one byte on disk in a row in
        the middle of a node's log.db, then one in state.db. The node must detect the
        corruption, repair itself and converge with the others within 60 s, without losing
        an acknowledged write. Exits 1 otherwise. Removes the cluster afterwards.
        """,
      options: [
        .value("nodes", "N", "number of nodes, at least 3 (default: 4)"),
        .value("answers", "N", "number of answers (default: 3000)"),
        .value("seconds", "N", "total duration of the writes (default: 30)"),
        .value("clients", "N", "number of concurrent clients (default: 8)"),
        .value("scrub", "N", "seconds between scrubs (default: 5)"),
        .value("seed", "S", "random seed for which nodes are corrupted (default: 1)"),
      ] + DrillGround.options,
      examples: [
        Subcommand.Example("drill flip-byte", "four nodes, one byte in each database"),
        Subcommand.Example(
          "drill flip-byte --scrub 1 --seed 7", "faster detection, on different nodes"),
      ]
    ) { arguments, console in
      let seconds = try arguments.integer("seconds", in: 4...3_600, default: 30)
      let load = KillPlan(
        nodes: try arguments.integer("nodes", in: 3...ClusterFile.nodesMax, default: 4),
        answers: try arguments.integer("answers", in: 200...1_000_000, default: 3_000),
        kills: seconds * 1_000 / KillPlan.millisecondsPerKill,
        clients: try arguments.integer("clients", in: 1...50, default: 8),
        seed: UInt64(try arguments.integer("seed", in: 0...Int.max, default: 1)))
      let plan = FlipDrill.Plan(
        load: load,
        scrubSeconds: try arguments.integer("scrub", in: 1...3_600, default: 5))
      return try FlipDrill(plan: plan).conclude(arguments, launcher, console)
    }
  }
}
