internal import Platform
internal import Configuration
internal import ProgramKit

/// The `recover` command, which checks and repairs all data of a stopped node.
enum RecoverCommand {
  static let command = Subcommand(
    "recover", group: .check, summary: "Check a stopped node's data and repair corruption",
    usage: "DIR",
    details: """
      DIR is a node directory; the node must be stopped. The command verifies all stored
      data and prints the repairs that it would make. With --apply, corrupt files are set
      aside under timestamped names, never deleted. Rows are rebuilt from the lanes, every
      valid bundle is kept, and the node fetches the rest from its peers when it starts. A
      node with a corrupt Raft log loses its votes and rejoins as a new incarnation, first
      as a learner.

      A node repairs its files automatically. Use this command for one that does not start.

      Use --new-lane only when all nodes of a cluster are restored from copies. It keeps
      the copy's Raft log and votes, so a node whose peers kept running could undo
      acknowledged writes: remove that node's data/ instead.

      --sole-voter makes this node the only Raft voter. That restores the control plane
      after a majority of the voters is permanently lost, but can lose what they committed
      without this node. Stop every node first, and use it on one node only.

      Exits 0 if everything is valid or was repaired. Exits 1 if data is corrupt and
      --apply was not given, if the repair failed, or if the node is running.
      """,
    options: [
      .flag("apply", "make the repairs"),
      .flag("new-lane", "start a new lane, for a node restored from a copy"),
      .flag("sole-voter", "make this node the only voter, after permanently losing a majority"),
    ], positionalMax: 1,
    examples: [
      Subcommand.Example("recover swarm/node-2", "dry run: report corruption and planned repairs"),
      Subcommand.Example("recover swarm/node-2 --apply", "make the repairs"),
      Subcommand.Example(
        "recover swarm/node-2 --sole-voter",
        "dry run: show the cost of continuing without a majority"),
    ]
  ) { arguments, console in
    let directory = try Files.absolute(try arguments.argument(0, "the node directory DIR"))
    let node = try StoppedNode(directory)
    if arguments.has("sole-voter") {
      return try makeSoleVoter(directory, isApplied: arguments.has("apply"), console)
    }
    var isValid = true
    for part in try node.parts(wantsNewLane: arguments.has("new-lane")) {
      console.line(console.colored(part.path, .bold))
      for line in part.facts { console.line("  \(line)") }
      if part.findings.isEmpty {
        console.line(console.colored("  valid", .green))
        continue
      }
      for finding in part.findings { console.line("  \(console.colored(finding, .red))") }
      console.line("  repair: \(part.repair)")
      guard arguments.has("apply") else {
        isValid = false
        continue
      }
      for line in try part.apply() { console.line(console.colored("  \(line)", .green)) }
    }
    if arguments.has("apply") {
      try node.clearRepairMarkers()
      console.line("start the node; it fetches missing data from its peers")
    } else if !isValid {
      console.line(
        "nothing was changed; repair with: \(ThisProgram.name) recover "
          + "\(ShellText.quoted(directory)) --apply"
      )
    }
    return isValid ? ExitStatus.success : ExitStatus.failure
  }

  private static func makeSoleVoter(
    _ directory: String, isApplied: Bool, _ console: Console
  ) throws -> Int32 {
    let repair = try SoleVoterRepair(directory)
    repair.explain(to: console)
    guard isApplied else {
      console.line(
        "nothing was changed; apply with: \(ThisProgram.name) recover "
          + "\(ShellText.quoted(directory)) --sole-voter --apply"
      )
      return ExitStatus.failure
    }
    try repair.apply()
    console.line(
      console.colored("this node is now the only voter", .green)
        + ": start it, and then the others one at a time, since a majority of the old voters "
        + "that starts together forms a second cluster"
    )
    return ExitStatus.success
  }
}
