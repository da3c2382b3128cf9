internal import AdminSocket
internal import Configuration
internal import JSONText
internal import LaneStorage
internal import Platform
internal import ProgramKit
internal import Records
internal import SwarmRuntime
internal import Telemetry

/// The `backup create` command, which backs up a node's data on demand.
enum BackupCreateCommand {
  /// The timeout for a running node: one day.
  private static let timeoutMilliseconds = 86_400_000

  static let command = Subcommand(
    "backup create", group: .backup, summary: "Back up a swarm, or a whole cluster",
    usage: "DIR",
    details: """
      DIR is the directory of a node, or of a local cluster. Every swarm is backed up, unless
      --swarm names one. A running node writes the backup itself and keeps serving; a stopped
      node's data is read directly and not modified. If the target directory already holds a
      backup, the new one is incremental and depends on the earlier ones. Otherwise, or with
      --full, it is a self-contained full backup. A swarm that no node in DIR hosts is written
      to the backup.directory of one of its hosts.

      Backups are encrypted to the cluster setting backupRecipients; restoring them takes the
      cluster's backup.secret. Exits 1 if a swarm or a space is missing, as when the replicas
      of a space are down; the next incremental backup adds it. Without a recipient (see
      backup key), nothing is written if that would omit memories or hidden answers, or if
      the node is encrypted.
      """,
    options: [
      .value("to", "DIRECTORY", "target directory (default: backup.directory in node.json)"),
      .flag("all", "list the result by swarm, even if there is only main"),
      BackupCommands.allowIncomplete,
      .flag("full", "create a full backup, not an incremental one"),
      .value(
        "recipient", "sor1_…",
        "extra recipient; cannot read memories; may be repeated (default: from node.json)"),
      .output,
    ], positionalMax: 1,
    examples: [
      Subcommand.Example(
        "backup create n1 --to /mnt/backups", "full backup the first time, then incremental"),
      Subcommand.Example(
        "backup create swarm/node-1 --to /tmp/b --full", "one self-contained file"),
    ]
  ) { arguments, console in
    let directory = try Files.absolute(arguments.argument(0, "the node directory DIR"))
    guard !arguments.has("all") || !arguments.has("swarm") else {
      throw UsageError("use either --all or --swarm")
    }
    BackupSecrets.keepSpare(ofClusterAt: directory, console)
    // The default swarm of the environment must not narrow a backup.
    let namesSwarm = arguments.has("swarm")
    if namesSwarm, !LocalCluster.exists(in: directory) {
      return try backUpOne(arguments.swarm, at: directory, arguments, console)
    }
    let sources = try BackupSources(directory, needsDirectory: !arguments.has("to"))
    let isOnlySwarm = sources.swarms.count == 1 && !arguments.has("all")
    guard namesSwarm || isOnlySwarm else { return try backUpAll(from: sources, arguments, console) }
    let swarm = namesSwarm ? arguments.swarm : nil
    let name = swarm ?? Genesis.swarmName
    guard let node = sources.node(hosting: name) else {
      throw WorkFailure("no node in \(directory) hosts the swarm \(name)")
    }
    return try backUpOne(swarm, at: node, arguments, console)
  }

  private static func backUpOne(
    _ swarm: String?, at directory: String, _ arguments: ArgumentList, _ console: Console
  ) throws -> Int32 {
    let backup = try backUp(swarm, at: directory, arguments)
    console.write(arguments, backup.json, text(backup) + "\n")
    for line in omissions(backup) { console.error(line) }
    return exitStatus(isComplete: backup.isComplete, arguments)
  }

  private static func exitStatus(isComplete: Bool, _ arguments: ArgumentList) -> Int32 {
    isComplete || allowsIncomplete(arguments) ? ExitStatus.success : ExitStatus.failure
  }

  private static func allowsIncomplete(_ arguments: ArgumentList) -> Bool {
    arguments.has(BackupCommands.allowIncomplete.name)
  }

  private static func backUp(_ swarm: String?, at directory: String, _ arguments: ArgumentList)
    throws -> BackupView
  {
    let target = try arguments.value("to").map(Files.absolute)
    let recipients = arguments.values("recipient")
    if AdminRequests.isRunning(directory), !isSignedOrphan(swarm, at: directory) {
      let line = AdminRequests.backup(
        to: target, isFull: arguments.has("full"), allowsIncomplete: allowsIncomplete(arguments),
        recipients: recipients)
      let response = try AdminRequests.read(
        line, fromNodeIn: directory, swarm: swarm, timeoutMilliseconds: timeoutMilliseconds)
      return try BackupView(from: response)
    }
    var request = BackupOptions()
    request.directory = target
    request.isFull = arguments.has("full")
    request.allowsIncomplete = allowsIncomplete(arguments)
    request.recipients = try recipients.map {
      try ArchiveRecipient(text: $0, source: "--recipient")
    }
    return try backUpOffline(directory, swarm ?? Genesis.swarmName, request)
  }

  /// Whether a running node has closed a signed swarm, and only keeps its files.
  private static func isSignedOrphan(_ swarm: String?, at directory: String) -> Bool {
    // Without access to the node's files, the node itself is asked.
    guard let swarm, let node = try? NodeConfiguration(loading: directory),
      let genesis = try? node.hosting(named: swarm).genesis.swarm, genesis.isSigned,
      let copies = try? Survivor.all(of: node, isRunning: true).filter({
        $0.name == swarm || Files.name(of: $0.directory) == swarm
      })
    else { return false }
    return copies.allSatisfy { $0.log != nil && $0.state != .hosted }
  }

  private static func backUpAll(
    from sources: BackupSources, _ arguments: ArgumentList, _ console: Console
  )
    throws -> Int32
  {
    var results: [JSONMember] = []
    var printed = Set<String>()
    var isComplete = true
    var hasMain = true
    for name in sources.swarms {
      do {
        let backup: BackupView
        if let node = sources.node(hosting: name) {
          backup = try backUp(name, at: node, arguments)
        } else {
          backup = try sources.backUpElsewhere(name, timeoutMilliseconds: timeoutMilliseconds)
        }
        let host = backup.node.map { " at \($0)" } ?? ""
        if !arguments.wantsJSON {
          console.line(ScreenText.sanitized("\(name)\(host): \(text(backup))"))
        }
        for line in omissions(backup) where printed.insert(line).inserted {
          console.error(ScreenText.sanitized(line))
        }
        results.append(JSONMember(key: name, value: backup.json))
        isComplete = isComplete && backup.isComplete
      } catch {
        console.error(ScreenText.sanitized("missing: the swarm \(name): \(error)"))
        results.append(JSONMember(key: name, value: ["error": .string("\(error)")]))
        isComplete = false
        if name == Genesis.swarmName { hasMain = false }
      }
    }
    // The fields of `main` stay at the top, where they are in a cluster without other swarms.
    let main = results[0].value
    if arguments.wantsJSON { console.write(main.merging(["swarms": .object(results)])) }
    return hasMain ? exitStatus(isComplete: isComplete, arguments) : ExitStatus.failure
  }

  /// Backs up the data of a stopped node.
  private static func backUpOffline(_ directory: String, _ swarm: String, _ request: BackupOptions)
    throws
    -> BackupView
  {
    let node = try NodeConfiguration(loading: directory)
    // An orphan may have the same name.
    let hosted =
      swarm == Genesis.swarmName
      ? nil
      : try Survivor.all(of: node, isRunning: false).first {
        $0.name == swarm && $0.state == .hosted
      }
    let configuration = try hosted?.configuration ?? node.hosting(named: swarm)
    let databases = Files.resolve(Genesis.swarmName, in: configuration.swarmDirectory)
    guard Files.isDirectory(databases) else {
      throw ConfigurationError(source: directory, reason: "the node has no data yet")
    }
    // A node that is still starting has no socket yet.
    try DirectoryRepair.checkIsUnlocked(databases)
    let outcome = try BackupRun(configuration, request, at: SystemClock.wallMilliseconds, .silent)
      .runOffline()
    var writer = JSONWriter()
    writer.beginObject()
    outcome.write(into: &writer)
    writer.endObject()
    return try BackupView(from: ResponseDecoder(JSONValue.parse(writer.bytes), to: "a backup"))
  }

  private static func text(_ backup: BackupView) -> String {
    let height = backup.height
    guard let archive = backup.archive else {
      let hasArchives = height != 0 || backup.memories.isEncrypted != nil
      return hasArchives
        ? "nothing new: the backups already contain all final blocks, up to height \(height)"
        : "nothing to back up: no block is final yet"
    }
    let kind = archive.isFull ? "full" : "incremental"
    var text = "\(archive.path): \(kind), up to height \(height), \(archive.bytes) bytes"
    if let texts = backup.memories.texts, let keys = backup.memories.keys {
      text += ", \(texts) memories, \(keys) space keys"
    }
    if backup.hasPending { text += ", and writes that are not final" }
    return text
  }

  /// Describes the data that the backup omits.
  private static func omissions(_ backup: BackupView) -> [String] {
    let memories = backup.memories
    var lines: [String] = []
    if let texts = memories.lostTexts, let keys = memories.lostKeys, texts != 0 || keys != 0 {
      lines.append("omitted because no node has them any more: \(texts) memories, \(keys) keys")
    }
    let count = memories.missingSpaceCount
    guard let reason = memories.missingReason else { return lines }
    let spaces = memories.missingSpaces
    lines.append("the backup is incomplete: \(reason)")
    lines += spaces.map { "missing space \($0)" }
    if spaces.count < count { lines.append("and \(count - Int64(spaces.count)) more spaces") }
    return lines
  }
}
