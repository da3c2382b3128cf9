internal import Configuration
internal import ProgramKit

/// `drill heal-storm`: cuts, kills and a busy host, and all must soon be well again.
enum HealDrillVerb {
  static func verb(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "drill heal-storm", group: .check,
      summary: "Partition, kill and heal a busy cluster, and measure recovery",
      details: """
        Starts a temporary cluster. Clients write at every consistency level through every
        node while busy threads saturate the CPUs. Each round isolates one node, heals,
        splits the cluster in half, kills a node (SIGKILL), heals, and restarts that node.
        Soon afterwards, all nodes must agree on the leader and membership, hold everything
        that any node held, and finalize new writes. At the end, every node must have
        executed the same blocks to the same root and hold every write acknowledged as
        final. Exits 1 if a guarantee was violated. Removes the cluster afterwards.
        """,
      options: [
        .value("rounds", "N", "number of rounds (default: 10)"),
        .value("nodes", "N", "number of nodes, at least 4; the first ten validate (default: 4)"),
        .value(
          "clients", "N", "clients per node at level final, and of each other kind (default: 2)"),
        .value("busy", "N", "number of busy threads (default: twice the number of CPUs)"),
        .value("limit", "MS", "time limit for recovery (default: 5000)"),
      ] + DrillGround.options,
      examples: [
        Subcommand.Example("drill heal-storm", "four nodes, about two minutes"),
        Subcommand.Example("drill heal-storm --rounds 2", "a shorter run"),
      ]
    ) { arguments, console in
      let plan = HealDrillPlan(
        nodes: try arguments.integer("nodes", in: 4...ClusterFile.nodesMax, default: 4),
        rounds: try arguments.integer("rounds", in: 1...1_000, default: 10),
        clients: try arguments.integer("clients", in: 1...50, default: 2),
        busyThreads: try arguments.integer(
          "busy", in: 0...1_000, default: 2 * BusyThreads.processorCount),
        healMillisecondsMax: try arguments.integer("limit", in: 1...3_600_000, default: 5_000))
      return try HealDrill(plan: plan).conclude(arguments, launcher, console)
    }
  }
}
