internal import Primitives
internal import Telemetry
internal import Archives
internal import SwarmRuntime
internal import Configuration
internal import Platform
internal import JSONText
internal import ProgramKit

/// The commands that work on a swarm's files, through the admin socket of a node on this host.
enum SwarmFileCommands {
  static let all = [purge, restore, SwarmRecoverCommand.command]

  private static let timeoutMilliseconds = 600_000
  private static let directory = Option.value(
    "dir", letter: "d", "DIR", "directory of a running node")

  private static let purge = Subcommand(
    "swarm purge", group: .swarm, summary: "Delete a swarm's files from a node's trash",
    usage: "NAME",
    details: "Run it at every former host. Backups are not touched.",
    options: [
      directory, .flag("orphaned", "also delete its files that no command has released"), .output,
    ], positionalMax: 1,
    examples: [.init("swarm purge testing --dir swarm/node-1", "after swarm terminate")]
  ) { arguments, console in
    let reply = try AdminRequests.read(
      AdminRequests.line(
        arguments.has("orphaned")
          ? ["command": "purge", "orphaned": .bool(true)] : ["command": "purge"]),
      fromNodeIn: Files.absolute(arguments.required("dir")),
      swarm: arguments.swarmName(), timeoutMilliseconds: timeoutMilliseconds)
    let count: Int64 = try reply.field("purged")
    console.write(arguments, reply.json, "directories deleted from the trash: \(count)\n")
    return ExitStatus.success
  }

  private static let restore = Subcommand(
    "swarm restore", group: .swarm, summary: "Create a swarm from the backups of another",
    usage: "NAME",
    details: """
      The node in DIR becomes the first host. Agents, IDs, tokens, keys and settings survive;
      leases do not, and the swarm gets a new genesis. It also gets back its hosts, validators,
      peerings and messages. The command refuses a cluster with too few nodes, and a node
      without the TLS, encryption or closed access that the swarm had. It exits 1 if anything
      is missing afterwards, and can be repeated. A signed swarm is refused if this host has
      finalized more than the backups hold. Run this as the user that runs the node.
      """,
    options: [
      directory, .value("from", "PATH", "the swarm's backups; may be repeated"),
      BackupCommands.secret,
      .value("genesis", "FILE", "the old swarm's genesis, the only trusted input"),
      ArchivedState.allowIncomplete,
      .flag("insecure", "accept a node with less protection than the swarm had"),
      .flag("protect", "exit 1 if anything is missing, also with backups of 0.10 or earlier"),
      .value("source", "NAME", "the swarm whose backups to use (default: NAME)"),
      BackupCommands.finalOnly, BackupCommands.until,
      .flag("allow-copy", "restore beside the original, with paused webhooks"),
      SwarmInstaller.timeout,
    ] + SwarmInstaller.signedOptions, positionalMax: 1,
    examples: [
      .init("swarm restore testing --dir swarm/node-1 --from backups", "after the swarm was lost"),
      .init(
        "swarm restore testing --dir n1 --from backups --until 2027-01-31T14:30Z",
        "undo a mistake"),
    ]
  ) { arguments, console in
    let name = try arguments.swarmName()
    guard name != Genesis.swarmName else { throw UsageError("restore main with cluster up --from") }
    guard arguments.has("from") else { throw UsageError("--from is missing") }
    let (archives, trust) = try BackupCommands.archives(arguments.values("from"), arguments)
    let set = try archives.set(of: arguments.value("source") ?? name, trust: trust)
    if let source = arguments.value("source"), source != set.name {
      throw WorkFailure("the backups are of \(set.name), not of \(source)")
    }
    if trust == nil, !arguments.has("until"), set.mustBeComplete {
      try refuseNamesakes(archives.namesakes(of: set), of: set.last.header)
    }
    let installer = try SwarmInstaller(name, arguments, console)
    console.error(
      "replaying the backups of \(set.name) up to height \(set.height), from "
        + CalendarTime.text(milliseconds: set.last.createdMilliseconds))
    for note in set.selectionNotes { console.error(note) }
    return try installer.install(set, trust: trust)
  }

  /// The newest may be an empty swarm that was created after the wanted one was lost.
  private static func refuseNamesakes(_ others: [ArchiveHeader], of newest: ArchiveHeader) throws {
    guard !others.isEmpty else { return }
    let choices = ([newest] + others).map {
      "\n  --until \(CalendarTime.text(milliseconds: $0.createdMilliseconds))"
    }
    throw WorkFailure(
      "\(choices.count) different swarms were called \(newest.name); select one with its "
        + "--genesis, or by its last backup:\(choices.joined())")
  }
}
