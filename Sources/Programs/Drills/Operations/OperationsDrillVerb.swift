internal import ProgramKit
internal import Simulator

/// `drill operations`: the procedures of the manual, in random order and mixed with faults.
enum OperationsDrillVerb {
  static func verb(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "drill operations", group: .check,
      summary: "Run random operator procedures and faults, and check for data loss",
      details: """
        Starts a temporary cluster. Each episode is one procedure: a rolling restart, a disk
        replacement, adding, removing or replacing a member, a validator or role change, a
        leader transfer, or backup and restore. It runs idle or under load, and may overlap
        a crash, a pause or a partition. Afterwards, every kind of write must succeed on
        every node, and every acknowledged write must be readable. Otherwise the drill
        prints the sequence and exits 1. Removes the cluster afterwards. 'simulate
        operations' runs the same sequences in the simulator.
        """,
      options: [
        .value("seed", "S", "random seed for the sequence (default: 1)"),
        .value("nodes", "N", "initial number of nodes, 3 to 7 (default: chosen by the seed)"),
        .value(
          "episodes", "N", "number of episodes (default: \(OperationsPlan.usualEpisodeCount))"),
      ] + DrillGround.options,
      examples: [
        Subcommand.Example("drill operations --seed 7", "ten episodes"),
        Subcommand.Example(
          "drill operations --seed 7 --nodes 3 --episodes 2",
          "the first two episodes, on three nodes"),
      ]
    ) { arguments, console in
      let plan = OperationsPlan(
        seed: UInt64(try arguments.integer("seed", in: 0...Int.max, default: 1)),
        nodes: try arguments.value("nodes").map {
          try ArgumentList.integer($0, "--nodes", in: OperationsPlan.sizes)
        },
        episodes: try arguments.integer(
          "episodes", in: 1...OperationsPlan.episodesMax, default: OperationsPlan.usualEpisodeCount)
      )
      return try OperationsDrill(plan: plan).conclude(arguments, launcher, console)
    }
  }
}
