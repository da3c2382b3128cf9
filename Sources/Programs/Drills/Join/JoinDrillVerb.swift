internal import Configuration
internal import ProgramKit

/// `drill snapshot-join`: a fresh node joins by a snapshot, and another one by replay.
enum JoinDrillVerb {
  static func verb(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "drill snapshot-join", group: .check,
      summary: "Check that a new node joins correctly, and faster, from a snapshot",
      details: """
        Starts a temporary cluster and loads it with the requested number of final
        operations. A new node then joins with a join token and fetches a snapshot; a second
        one replays everything since genesis. Both must reach the cluster's rows, lanes and
        root, and the first must be faster. Exits 1 otherwise. Removes the cluster
        afterwards. A million operations take several minutes and about 1 GB of RAM per
        node. Use a release build.
        """,
      options: [
        .value("nodes", "N", "number of nodes, at least 2; the first ten validate (default: 4)"),
        .value("operations", "N", "number of operations (default: 500000)"),
        .value("clients", "N", "number of concurrent clients (default: 64)"),
      ] + DrillGround.options,
      examples: [
        Subcommand.Example("drill snapshot-join", "four nodes, 500,000 operations"),
        Subcommand.Example("drill snapshot-join --operations 1000000", "about ten minutes"),
      ]
    ) { arguments, console in
      let plan = JoinDrillPlan(
        nodes: try arguments.integer("nodes", in: 2...ClusterFile.nodesMax, default: 4),
        operations: try arguments.integer(
          "operations", in: 1_000...100_000_000, default: 500_000),
        clients: try arguments.integer("clients", in: 1...100, default: 64))
      return try JoinDrill(plan: plan).conclude(arguments, launcher, console)
    }
  }
}
