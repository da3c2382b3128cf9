internal import AdminSocket
internal import Configuration
internal import Encryption
internal import Glibc
internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit

/// The `keys` commands: encryption at rest of a node on this host.
enum EncryptionCommands {
  static let all = [initialize, show, rotate, rewrap, token]

  private static let directory = Option.value("dir", letter: "d", "DIR", "node directory")
  private static let timeoutMilliseconds = 86_400_000

  private static let initialize = Subcommand(
    "keys init", group: .encryption, summary: "Encrypt a stopped node's data, key and token",
    details: """
      Verifies the data, encrypts it in place, and sets masterKeyFile in node.json. It needs
      free space for the largest file. If it is interrupted, run it again; the node does
      not start until then. There is no way back, and no way in without the master key.
      """,
    options: [directory, .value("master-key", "FILE", "the master key; generated if missing")],
    examples: [.init("keys init --dir n1 --master-key n1.master.key", "after stopping n1")]
  ) { arguments, console in
    let (node, path) = try (node(arguments), Files.absolute(arguments.required("master-key")))
    let conversion = NodeConversion(node: node)
    let locks = try lock(node) { if !conversion.hasBegun { try conversion.check() } }
    defer { extendLifetime(locks) }
    guard !node.isEncrypted || Files.exists(path) else {
      throw ConfigurationError(
        source: path, reason: "no such file, and the node has a master key already; see keys rewrap"
      )
    }
    let master = try masterKey(path, for: node, console)
    try node.check(master, from: path)
    try record(path, in: node)
    try conversion.run(under: master) { console.error("encrypted \($0)") }
    console.line(
      "\(node.settings.name) is encrypted with master key \(master.id)")
    return ExitStatus.success
  }

  private static let show = Subcommand(
    "keys show", group: .encryption, summary: "Show a node's master key ID and data keys",
    details: "Prints no key material. The node may be running.",
    options: [directory, .output], examples: [.init("keys show --dir n1", "follow a rotation")]
  ) { arguments, console in
    let node = try node(arguments)
    guard node.isEncrypted, let master = try node.unlock() else {
      console.write(
        arguments, ["encrypted": .bool(false)], "\(node.settings.name) is not encrypted\n")
      return ExitStatus.success
    }
    try node.checkDataKeys()
    let days = UInt64(node.settings.keyRotationDays)
    let rows = try node.scopes.filter { Files.exists("\($0.directory)/\(KeyFile.name)") }.map {
      scope -> JSONValue in
      let keys = try Keyring.open(scope.directory).keys
      let created = keys.createdMilliseconds
      return [
        "swarm": .string(scope.label), "key": .number(keys.number),
        "state": keys.isRotating ? "rotating" : "active",
        "created": .string(CalendarTime.text(milliseconds: created)),
        "due": days == 0
          ? .null : .string(CalendarTime.text(milliseconds: created + days * 86_400_000)),
      ]
    }
    console.write(
      arguments, ["encrypted": .bool(true), "masterKey": .string(master.id), "keys": .array(rows)],
      "master key \(master.id)\n"
        + SwarmCommands.table(.array(rows), ["swarm", "key", "state", "created", "due"], console))
    return ExitStatus.success
  }

  private static let rotate = Subcommand(
    "keys rotate", group: .encryption, summary: "Re-encrypt a node's data with new data keys",
    details: """
      A running node writes with the new keys at once, re-encrypts in the background, and
      then retires the old keys. It does so by itself every keyRotationDays (90). A stopped
      node is re-encrypted by this command.
      """,
    options: [
      directory, .value("swarm", "NAME", "only this swarm (default: all, and the Raft log)"),
      .flag("wait", "return when the old keys are retired"), .output,
    ],
    examples: [.init("keys rotate --dir n1 --wait", "all keys of n1")]
  ) { arguments, console in
    let (node, swarm) = (try node(arguments), arguments.value("swarm"))
    let isRunning =
      AdminClient.serverPID(
        path: Files.resolve(NodeConfiguration.adminSocketName, in: node.directory))
      != nil
    let reply: JSONValue
    if isRunning {
      reply = try AdminRequests.send(
        AdminRequests.line(["command": "rotate-keys", "wait": .bool(arguments.has("wait"))]),
        toNodeIn: node.directory, swarm: swarm, timeoutMilliseconds: timeoutMilliseconds)
    } else {
      try requireEncryption(node)
      let locks = try lock(node) { try node.unlock() }
      defer { extendLifetime(locks) }
      let directories = try node.directories(of: swarm).filter {
        Files.exists("\($0)/\(KeyFile.name)")
      }
      try node.checkDataKeys()
      for part in directories.flatMap({ ["\($0)/\(Genesis.swarmName)", "\($0)/finality"] })
      where Files.isDirectory(part) && Files.namesIfReadable(in: part).allSatisfy({ $0 == "lock" })
      {
        throw ConfigurationError(source: part, reason: "it is empty; mount its disk first")
      }
      for directory in directories { try KeyRotation(.open(directory)).run() }
      reply = ["rotated": .number(directories.count)]
    }
    let hint =
      isRunning && !arguments.has("wait") ? "; follow the re-encryption with keys show" : ""
    console.write(arguments, reply, "data keys rotated: \(reply["rotated"]?.integer ?? 0)\(hint)\n")
    return ExitStatus.success
  }

  private static let rewrap = Subcommand(
    "keys rewrap", group: .encryption, summary: "Replace a stopped node's master key",
    details: """
      Wraps the data keys and secrets under the new key, and sets masterKeyFile in node.json.
      The data is not rewritten. Keep the old key until the command has succeeded; if it is
      interrupted, run it again.
      """,
    options: [directory, .value("master-key", "FILE", "the new master key; generated if missing")],
    examples: [.init("keys rewrap --dir n1 --master-key n1.new.key", "after stopping n1")]
  ) { arguments, console in
    let (node, path) = try (node(arguments), Files.absolute(arguments.required("master-key")))
    try requireEncryption(node)
    // After an interruption the files are under two keys, so `unlock` would refuse either.
    let locks = try lock(node) { _ = try node.loadMasterKey() }
    defer { extendLifetime(locks) }
    let master = try masterKey(path, for: node, console)
    try node.rewrap(under: master)
    try record(path, in: node)
    console.line("\(node.settings.name) now has master key \(master.id)")
    return ExitStatus.success
  }

  private static let token = Subcommand(
    "keys token", group: .encryption, summary: "Print a node's operator token",
    details: "For curl, the SDKs and the web UI. Commands take --token-file DIR/operator.token.",
    options: [directory], examples: [.init("keys token --dir n1", "decrypt n1/operator.token")]
  ) { arguments, console in
    let node = try node(arguments)
    let path = Files.resolve(node.settings.operatorTokenFile, in: node.directory)
    guard Files.name(of: path) != OperatorToken.hashFileName else {
      throw ConfigurationError(source: path, reason: "the node has only the token's hash")
    }
    console.line(try OperatorToken(contentsOf: path).text)
    return ExitStatus.success
  }

  private static func node(_ arguments: ArgumentList) throws -> NodeEncryption {
    try NodeEncryption(Files.absolute(arguments.required("dir")))
  }

  private static func requireEncryption(_ node: NodeEncryption) throws {
    guard node.isEncrypted else {
      throw ConfigurationError(
        source: node.directory,
        reason: "this node is not encrypted; see '\(ThisProgram.name) keys init --help'")
    }
  }

  /// Runs `check`, and returns locks that exclude the node and other `keys` commands until they are
  /// released.
  private static func lock(_ node: NodeEncryption, after check: () throws -> Void) throws
    -> [DirectoryLock]
  {
    let dataPath = Files.exists("\(node.data)/control") ? "\(node.data)/control" : node.directory
    let owner = try Files.status(of: dataPath).owner.user
    guard owner == geteuid() else {
      throw ConfigurationError(
        source: dataPath,
        reason:
          "run this command as the owner (user \(owner)), or the node cannot read the new files")
    }
    try check()
    return try ["control", Genesis.swarmName].map { "\(node.data)/\($0)" }.filter(Files.isDirectory)
      .map {
        do { return try DirectoryLock(directory: $0) } catch let lockError as DirectoryLock.Held {
          throw WorkFailure(
            DirectoryLock.advice(node.directory, holder: lockError.processIdentifier))
        }
      }
  }

  /// Loads or generates the master key that an option names for a node.
  static func masterKey(_ path: String, for node: NodeEncryption, _ console: Console) throws
    -> MasterKey
  {
    func isInside(_ directory: String) -> Bool {
      sequence(first: path) { $0 == "/" || $0.hasSuffix("/..") ? nil : Files.parent(of: $0) }
        .contains { $0 == directory || Files.areSame($0, directory) }
    }
    guard !isInside(node.data), !isInside(node.directory) else {
      let outside = "\(Files.parent(of: node.directory))/master-keys/\(node.settings.name).key"
      throw UsageError(
        "the master key must not be in the node or data directory, where every copy of the data "
          + "would have it; pass --master-key \(ShellText.quoted(outside))")
    }
    let isNew = !Files.exists(path)
    let master = try MasterKey.loadOrGenerate(path)
    if isNew { console.error("generated the master key \(path); keep a copy of it") }
    return master
  }

  /// Records the master key's path in `node.json`.
  private static func record(_ path: String, in node: NodeEncryption) throws {
    guard !Files.areSame(Files.resolve(node.settings.masterKeyFile ?? "", in: node.directory), path)
    else { return }
    let file = Files.resolve(NodeSettings.fileName, in: node.directory)
    try Files.replace(
      file, with: HandwrittenJSON.setting("masterKeyFile", to: path, in: Files.readText(file)),
      mode: Files.status(of: file).mode)
  }
}
