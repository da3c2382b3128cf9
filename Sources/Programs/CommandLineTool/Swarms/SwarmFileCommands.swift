internal import Telemetry
internal import Archives
internal import SwarmRuntime
internal import Configuration
internal import Platform
internal import JSONText
internal import ProgramKit

/// The commands that work on a swarm's files, through the admin socket of a node on this host.
enum SwarmFileCommands {
  static let all = [purge, restore]

  private static let timeoutMilliseconds = 600_000
  private static let directory = Option.value(
    "dir", letter: "d", "DIR", "directory of a running node")

  private static let purge = Subcommand(
    "swarm purge", group: .swarm, summary: "Delete a swarm's files from a node's trash",
    usage: "NAME",
    details: "Run it at every former host. Backups are not touched.",
    options: [directory, .output], positionalMax: 1,
    examples: [.init("swarm purge testing --dir swarm/node-1", "after swarm terminate")]
  ) { arguments, console in
    let reply = try AdminRequests.send(
      AdminRequests.line(["command": "purge"]), toNodeIn: Files.absolute(arguments.required("dir")),
      swarm: arguments.swarmName(), timeoutMilliseconds: timeoutMilliseconds)
    console.write(
      arguments, reply, "directories deleted from the trash: \(reply["purged"]?.integer ?? 0)\n")
    return ExitStatus.success
  }

  private static let restore = Subcommand(
    "swarm restore", group: .swarm, summary: "Create a swarm from the backups of another",
    usage: "NAME",
    details: """
      The node in DIR becomes the only host; add others with swarm hosts. Agents, IDs, tokens,
      keys and settings survive; peerings, messages and leases do not. The swarm gets a new
      genesis. Run this as the user that runs the node.
      """,
    options: [
      directory, .value("from", "PATH", "the swarm's backups; may be repeated"),
      BackupCommands.secret,
      .value("genesis", "FILE", "the old swarm's genesis, the only trusted input"),
      .flag("allow-copy", "restore even though the original still exists"),
    ], positionalMax: 1,
    examples: [
      .init("swarm restore testing --dir swarm/node-1 --from backups", "after the swarm was lost")
    ]
  ) { arguments, console in
    let name = try arguments.swarmName()
    guard name != Genesis.swarmName else { throw UsageError("restore main with cluster up --from") }
    let node = try NodeConfiguration(loading: Files.absolute(arguments.required("dir")))
    guard let source = try ArchivedState(arguments) else { throw UsageError("--from is missing") }
    // Checks that the node is running before the replay, which may take long.
    _ = try AdminRequests.send(AdminRequests.line(["command": "status"]), toNodeIn: node.directory)
    let root = "\(node.dataDirectory)/restoring"
    try Files.makeDirectory(root)
    let (lock, staging) = (try Directory(root).lock(), "\(root)/swarm")
    if Files.exists(staging) { try Files.removeTree(staging) }
    try Files.makeDirectory(staging)
    defer {
      // The next restore removes what remains.
      try? Files.removeTree(staging)
      extendLifetime(lock)
    }
    console.error(
      "replaying the backups of \(source.archives.name) up to height \(source.archives.height)")
    let report = try SwarmRestore.prepare(
      source.archives, trust: source.trust, as: name, at: node, in: staging, logger: .silent)
    for line in MemoryFindings(report).lines { console.error(line) }
    let request: JSONValue = [
      "command": "restore", "from": .string(staging),
      "allowCopy": .bool(arguments.has("allow-copy")),
    ]
    _ = try AdminRequests.send(
      AdminRequests.line(request), toNodeIn: node.directory,
      timeoutMilliseconds: timeoutMilliseconds)
    console.line("restored \(name) on \(node.settings.name); memories: \(report.memories)")
    return ExitStatus.success
  }
}
