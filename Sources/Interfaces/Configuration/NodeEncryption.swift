package import Encryption
internal import Platform

/// The master key of a node directory, and the files that it wraps (docs/encryption.md).
package struct NodeEncryption: Sendable {
  /// The environment variable that names the master key of a node that is encrypted already.
  package static let environmentVariable = "SWARMORACLE_MASTER_KEY_FILE"
  /// The label of the Raft log's keys, which is not a valid swarm name.
  package static let controlLabel = "(control)"

  /// The node's directory.
  package let directory: String
  /// The content of its `node.json`.
  package let settings: NodeSettings

  package init(_ directory: String, _ settings: NodeSettings) {
    self.directory = directory
    self.settings = settings
  }

  /// Reads the settings of a node directory.
  package init(_ directory: String) throws {
    let path = Files.resolve(NodeSettings.fileName, in: directory)
    guard Files.exists(path) else {
      throw ConfigurationError(
        source: directory, reason: "not a node directory: \(path) is missing")
    }
    self.init(directory, try NodeSettings(contentsOf: path))
  }

  /// The data directory, whose keys are those of `main`.
  package var data: String { Files.resolve(settings.dataDirectory, in: directory) }

  /// The file that exists while `keys init` is unfinished.
  package var conversionMarker: String { "\(data)/encrypting" }

  /// The key scopes: the existing directories that have their own data keys, labelled by swarm.
  package var scopes: [(label: String, directory: String)] {
    let swarms = Files.namesIfReadable(in: "\(data)/swarms").map {
      (String($0.dropLast(13)), "\(data)/swarms/\($0)")
    }
    return ([(NodeEncryption.controlLabel, "\(data)/control"), (Genesis.swarmName, data)] + swarms)
      .filter { Files.isDirectory($0.1) }
  }

  /// Returns the scope directories of one swarm, or all of them for `nil`.
  package func directories(of swarm: String?) throws -> [String] {
    let matches = scopes.filter { swarm == nil || $0.label == swarm }.map(\.directory)
    if let swarm, matches.isEmpty {
      throw ConfigurationError(
        source: directory, reason: "this node does not host the swarm \(swarm)")
    }
    return matches
  }

  /// Whether anything is wrapped under a master key.
  package var isEncrypted: Bool {
    Files.exists("\(data)/\(KeyFile.name)") || secrets.contains(where: SecretFile.isWrapped)
  }

  /// The secret files that belong only to this node. A link, or a file in another directory, may be
  /// shared or mounted and is excluded.
  private var secrets: [String] {
    [settings.keyFile, settings.operatorTokenFile, settings.joinTokenFile].compactMap(\.self)
      .map { Files.resolve($0, in: directory) }
      .filter { path in
        Files.name(of: path) != OperatorToken.hashFileName
          && Files.areSame(Files.parent(of: path), directory) && Files.exists(path)
          && !Files.isLink(path)
      }
  }

  // MARK: Unlocking

  /// Loads the master key from the first source that is set; `nil` if none is.
  package func loadMasterKey() throws -> (key: MasterKey, path: String)? {
    if let path = Environment.value("CREDENTIALS_DIRECTORY").map({ "\($0)/master.key" }),
      Files.exists(path)
    {
      return (try MasterKey(contentsOf: path, isManaged: true), path)
    }
    let configuredPath = settings.masterKeyFile.map { Files.resolve($0, in: directory) }
    guard configuredPath != nil || isEncrypted else { return nil }
    let keyPath = Environment.value(NodeEncryption.environmentVariable) ?? configuredPath
    guard let path = keyPath, Files.exists(path) else {
      throw ConfigurationError(
        source: directory,
        reason:
          "this node is encrypted, and its master key \(keyPath.map { "\($0) " } ?? "")is missing; "
          + "supply it as masterKeyFile in \(NodeSettings.fileName), in"
          + " \(NodeEncryption.environmentVariable), "
          + "or as the systemd credential master.key")
    }
    return (try MasterKey(contentsOf: path, isManaged: path.hasPrefix("/run/credentials/")), path)
  }

  /// Returns the reason why the next start would not get a running node's master key, if any.
  package func masterKeyFault(expecting id: String) -> String? {
    let path =
      Environment.value(Self.environmentVariable)
      ?? settings.masterKeyFile.map { Files.resolve($0, in: directory) }
    // A pipe can be read only once, and a missing file is reported below.
    if let path, let status = try? Files.status(of: path), !status.isRegular { return nil }
    do {
      guard let (key, path) = try loadMasterKey(), key.id != id else { return nil }
      return "\(path) holds the master key \(key.id), and this node needs \(id)"
    } catch { return "\(error)" }
  }

  /// Loads the master key, if any, and checks that the node's files decrypt with it. Changes
  /// nothing.
  @discardableResult package func unlock() throws -> MasterKey? {
    guard !Files.exists(conversionMarker) else {
      throw ConfigurationError(
        source: directory,
        reason: "'swarmoracle keys init' has not finished; run it again with the same master key")
    }
    guard let (key, path) = try loadMasterKey() else { return nil }
    try check(key, from: path)
    return key
  }

  /// Unlocks the node that a path belongs to, if any.
  package static func unlock(around path: String) throws {
    var directory = try Files.absolute(path)
    while directory != "/" {
      // Any directory above may have a file of this name that is not a node's.
      if let node = try? NodeEncryption(directory) {
        try node.unlock()
        return try node.checkDataKeys()
      }
      directory = Files.parent(of: directory)
    }
    if let path = Environment.value(environmentVariable) { _ = try MasterKey(contentsOf: path) }
  }

  /// Throws if a file is wrapped under a different key. Swarms other than `main` fail individually.
  package func check(_ key: MasterKey, from path: String) throws {
    func expect(_ id: String?, of file: String) throws {
      if let id, id != key.id { throw KeyError.needsMasterKey(file, id: id) }
    }
    do {
      for file in secrets { try expect(SecretFile.unwrap(file).master?.id, of: file) }
      for scope in ["\(data)/control", data] where Files.exists("\(scope)/\(KeyFile.name)") {
        try expect(Keyring.open(scope).masterID, of: "\(scope)/\(KeyFile.name)")
      }
    } catch KeyError.needsMasterKey(let file, let id) {
      throw ConfigurationError(
        source: path,
        reason: "wrong master key: its ID is \(key.id), but \(file) needs \(id); "
          + "supply that key, or repeat an interrupted 'swarmoracle keys rewrap'")
    } catch KeyError.corrupt(let file) where Files.name(of: file) == KeyFile.name {
      throw NodeEncryption.lostKeysError(in: Files.parent(of: file))
    }
    guard !isPlaintext, !Files.exists(conversionMarker) else { return }
    for scope in ["\(data)/control", data] { try NodeEncryption.requireKeysOrNoData(in: scope) }
  }

  private var isPlaintext: Bool {
    !Files.exists("\(data)/\(KeyFile.name)")
      && Files.contents(of: "\(data)/main/log.db")?.starts(with: "SQLite format".utf8) == true
  }

  /// Throws if any swarm's keys are unusable: its intact files would look corrupt.
  package func checkDataKeys() throws {
    guard isEncrypted, !isPlaintext else { return }
    for scope in scopes { try NodeEncryption.requireKeysOrNoData(in: scope.directory) }
  }

  private static func requireKeysOrNoData(in scope: String) throws {
    guard Files.exists("\(scope)/\(KeyFile.name)") else {
      if ["main", "finality", "hard-state"].contains(where: { Files.exists("\(scope)/\($0)") }) {
        throw lostKeysError(in: scope)
      }
      return
    }
    let keyring: Keyring
    do { keyring = try Keyring.open(scope) } catch KeyError.corrupt {
      throw lostKeysError(in: scope)
    }
    for name in ["main/log.db", "main/log.db-wal", "hard-state"]
    where keyring.isOutdated(for: "\(scope)/\(name)") {
      throw lostKeysError(in: scope, are: "older than the data")
    }
  }

  private static func lostKeysError(in scope: String, are state: String = "missing or corrupt")
    -> ConfigurationError
  {
    ConfigurationError(
      source: "\(scope)/\(KeyFile.name)",
      reason: "the data keys are \(state); a running node rewrites them within a minute. Otherwise "
        + "move \(scope) away, and let peers or a backup supply the data")
  }

  // MARK: Changing

  /// Creates missing keys at startup, and wraps plaintext secrets.
  package func prepare(under master: MasterKey) throws {
    guard !isPlaintext else {
      throw ConfigurationError(
        source: data,
        reason:
          "the node has a master key, but its data is not encrypted; run: swarmoracle keys init "
          + "--dir \(ShellText.quoted(directory)) --master-key FILE")
    }
    for scope in [data, "\(data)/control"] { try NodeEncryption.prepare(scope, under: master) }
    try wrapSecrets(under: master)
  }

  /// Creates a directory's keys, unless it has them or there is no master key.
  package static func prepare(_ scope: String, under master: MasterKey?) throws {
    guard let master else { return }
    try requireKeysOrNoData(in: scope)
    try Keyring.create(in: scope, under: master)

  }

  /// Wraps the node's secret files under a key.
  package func wrapSecrets(under master: MasterKey) throws {
    for path in secrets {
      let secret = try SecretFile.unwrap(path)
      if secret.master?.id != master.id {
        try Files.replacePrivate(path, with: SecretFile.contents(secret.text, under: master))
      }
    }
  }

  /// Rewraps all keys and secrets of a stopped node; idempotent. `check` covers the first and the
  /// last file written, so a partially rewrapped node does not start.
  package func rewrap(under master: MasterKey) throws {
    func keyrings(below directory: String) throws -> [Keyring] {
      let children = Files.namesIfReadable(in: directory).map { "\(directory)/\($0)" }.filter(
        Files.isDirectory)
      return try children.flatMap(keyrings)
        + (KeyFile.exists(in: directory) ? [Keyring.open(directory)] : [])
    }
    try checkDataKeys()
    let allKeyrings = try keyrings(below: data)
    try wrapSecrets(under: master)
    for keyring in allKeyrings { try keyring.rewrite(under: master) }
  }
}
