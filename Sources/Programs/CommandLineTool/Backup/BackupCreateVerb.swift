internal import AdminSocket
internal import Configuration
internal import JSONText
internal import NodeRuntime
internal import ProgramKit
internal import SQLiteStorage
internal import Telemetry

/// `backup create`: an archive of a node's data, made at once.
enum BackupCreateVerb {
  /// How long a running node may take, in milliseconds: a day.
  private static let patienceMilliseconds = 86_400_000

  static let verb = Verb(
    "backup create", group: .backup, summary: "Make an archive of what is final in a node's data",
    usage: "DIR",
    details: """
      DIR is the node's directory. A running node makes the archive itself and goes on
      serving; the data of one that does not run is read here, and not changed. What is
      new since the last archive in the same directory goes into an increment, which
      needs those before it; without one, or with --full, the archive needs no other.

      With the cluster setting backupRecipients the archive is encrypted and includes the
      memories of all spaces; a stopped node has only those that it is a replica of. An
      unencrypted archive has no texts or keys of memories. Exit status 1 when a space
      could not be included: it is listed, and the next increment adds it.
      """,
    options: [
      .value("to", "DIRECTORY", "where to put it (default: backup.directory of node.json)"),
      .flag("full", "make one that needs no other"),
      .value(
        "recipient", "sor1_…",
        "who else can open it, but not memories; may be repeated (default: from node.json)"),
      .output,
    ], positionalMax: 1,
    examples: [
      Verb.Example("backup create n1 --to /mnt/backups", "all, or what is new"),
      Verb.Example("backup create swarm/node-1 --to /tmp/b --full", "one file that needs no other"),
    ]
  ) { arguments, console in
    let directory = try Files.absolute(arguments.argument(0, "the node's directory DIR"))
    let target = try arguments.value("to").map { try Files.absolute($0) }
    let recipients = arguments.values("recipient")
    let answer: JSONValue
    if AdminClient.server(path: Files.resolve(NodeConfiguration.adminSocketName, in: directory))
      != nil
    {
      let line = NodeOrders.backup(
        to: target, isFull: arguments.has("full"), recipients: recipients)
      answer = try NodeOrders.send(
        line, toNodeIn: directory, patience: patienceMilliseconds)
    } else {
      var order = BackupOrder()
      order.directory = target
      order.isFull = arguments.has("full")
      order.recipients = try recipients.map {
        try ArchiveRecipient(text: $0, source: "--recipient")
      }
      answer = try read(directory, order)
    }
    console.write(arguments, answer, text(answer) + "\n")
    for line in warnings(answer) { console.error(line) }
    return answer["missingSpaceCount"]?.integer ?? 0 == 0 ? ExitStatus.success : ExitStatus.failure
  }

  /// Makes an archive of the data of a node that does not run.
  private static func read(_ directory: String, _ order: BackupOrder) throws -> JSONValue {
    let configuration = try NodeConfiguration(loading: directory)
    let databases = Files.resolve(Genesis.swarmName, in: configuration.dataDirectory)
    guard Files.isDirectory(databases) else {
      throw ConfigurationError(source: directory, reason: "the node has no data yet")
    }
    // One that starts has no socket yet.
    try DirectoryRepair.checkIsFree(databases)
    let outcome = try BackupRun(configuration, order, at: WallClock.milliseconds, .silent)
      .runStopped()
    var writer = JSONWriter()
    writer.beginObject()
    outcome.write(into: &writer)
    writer.endObject()
    return try JSONValue.parse(writer.bytes)
  }

  private static func text(_ answer: JSONValue) -> String {
    let height = answer["height"]?.integer ?? 0
    guard let file = answer["file"]?.string else {
      return height == 0
        ? "nothing is final yet: there is nothing to archive"
        : "nothing is new: the archives have all blocks that are final, up to height \(height)"
    }
    let kind = answer["full"]?.bool == true ? "full" : "increment"
    let memories = answer["texts"]?.integer.map {
      ", \($0) texts of memories, \(answer["keys"]?.integer ?? 0) keys of spaces"
    }
    return "\(file): \(kind), up to height \(height), \(answer["bytes"]?.integer ?? 0) bytes"
      + (memories ?? "")
  }

  /// What the backup leaves out.
  private static func warnings(_ answer: JSONValue) -> [String] {
    guard let encrypted = answer["encrypted"] else {
      return ["the node runs a version before 0.8.0, whose backups have no texts of memories"]
    }
    guard encrypted.bool != false else {
      return [
        "this backup is not encrypted, so it leaves out the texts of all memories and the keys of "
          + "their spaces; to include them, see 'swarmoracle backup key --help'",
        "it does contain the signing secrets of webhooks, in plain text: keep it private",
      ]
    }
    var lines: [String] = []
    let lost = ["lostTexts", "lostKeys"].map { answer[$0]?.integer ?? 0 }
    if lost != [0, 0] {
      lines.append(
        "left out because no member has them any more: \(lost[0]) texts, \(lost[1]) keys")
    }
    guard let count = answer["missingSpaceCount"]?.integer, count > 0 else { return lines }
    let spaces = answer["missingSpaces"]?.array?.compactMap(\.string) ?? []
    lines.append("not all spaces could be included: \(answer["missingReason"]?.string ?? "")")
    lines += spaces.map { "missing space \($0)" }
    if spaces.count < count { lines.append("'swarmoracle backup list -o json' lists all \(count)") }
    return lines
  }
}
