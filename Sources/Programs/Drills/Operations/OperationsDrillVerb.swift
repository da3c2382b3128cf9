internal import ProgramKit
internal import Simulator

/// `drill operations`: the procedures of the manual, in random order and mixed with faults.
enum OperationsDrillVerb {
  static func verb(_ launcher: NodeLauncher) -> Verb {
    Verb(
      "drill operations", group: .check,
      summary: "Run random sequences of operator procedures and faults; lose nothing",
      details: """
        Starts a cluster of its own. Each episode is one procedure: a rolling restart, disk
        replacement, adding, removing or replacing a member, a change of validators or
        roles, a leader transfer, or backup and restore. It runs idle or under load, and
        may overlap a crash, a pause or a partition. Afterwards every kind of write must
        succeed on every node, and all that was acknowledged must be readable. Exit status
        1 when that is not so; the sequence is then printed. Stops and removes what it
        made. 'simulate operations' runs the same sequences in the simulator.
        """,
      options: [
        .value("seed", "S", "chooses the sequence (default: 1)"),
        .value("nodes", "N", "how many nodes at the start, 3 to 7 (default: by the seed)"),
        .value("episodes", "N", "how many episodes (default: \(OperationsPlan.usualEpisodeCount))"),
      ] + DrillGround.options,
      examples: [
        Verb.Example("drill operations --seed 7", "ten episodes"),
        Verb.Example("drill operations --seed 7 --nodes 3 --episodes 2", "the first two, on three"),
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
