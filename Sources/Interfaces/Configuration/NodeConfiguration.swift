package import ControlCore
package import Encryption
internal import Platform
package import Primitives
package import Records

/// Everything a node needs to start: its settings with the documents and secrets they reference.
package struct NodeConfiguration: Sendable {
  /// The file in which `node join` stores the join token.
  package static let joinTokenFileName = "join.ticket"
  /// The marker file of a node that has been admitted and no longer needs its join token.
  package static let joinedFileName = "joined"
  /// The file with the reason why the cluster has refused the node for good.
  package static let refusedFileName = "join.refused"
  /// The marker file of an initial member whose Raft log has been initialized.
  package static let foundedFileName = "founded"
  /// The marker file of a node that `node join` has created, and that must ask the cluster before
  /// it first opens its stores. For an initial member it may hold the operator's answer to whether
  /// the cluster has run: `yes` or `no`.
  package static let inquiryFileName = "join.inquiry"
  /// The marker file of an initial member that has lost its whole directory, and with it the record
  /// of the swarms in which it has voted.
  package static let refilledFileName = "refilled"
  /// The file of a group invitation's signed terms, which an initial member submits.
  package static let groupFileName = "group.change"
  /// The file of the last known members, one per line.
  package static let peersFileName = "peers"
  /// The file that lists the chains on which the node's key has voted, kept apart from the votes.
  package static let votedFileName = "voted"
  /// The database metadata key for the epoch of the node's lane.
  package static let epochKey = "node.epoch"
  /// The name of the socket on which a running node accepts operator commands.
  package static let adminSocketName = "admin.sock"

  /// The absolute path of the node's directory.
  package let directory: String
  package private(set) var settings: NodeSettings
  package private(set) var genesis: Genesis
  /// The cluster ID: the hash of the genesis.
  package let cluster: ClusterID
  package let nodeKey: NodeKey
  /// The master key; `nil` if the node is not encrypted.
  package let masterKey: MasterKey?
  /// The hash of the operator's token.
  package let operatorTokenDigest: Digest
  /// The join token; `nil` for an initial voter, and after admission.
  package let joinToken: JoinToken?
  /// The pinned public half of the operator key, at startup.
  package let operatorKey: Digest?
  /// The access policy at startup, whose token replaces that of `operatorTokenDigest`.
  package var accessPolicy: AccessPolicy?
  /// The group invitation that was planned with the cluster, if any.
  package let plannedGroup: MemberChange?
  /// The recipient of backups that was planned with the cluster; `nil` for a node that has joined.
  package let plannedRecipient: ArchiveRecipient?
  private var swarmLocation: String?

  package var node: NodeID { nodeKey.node }
  /// Returns the absolute path of a file in the node's directory.
  package func path(_ name: String) -> String { Files.resolve(name, in: directory) }
  /// The absolute path of the database directory.
  package var dataDirectory: String { Files.resolve(settings.dataDirectory, in: directory) }
  /// The absolute path of the API's PEM certificate chain.
  package var apiCertificateFile: String? {
    settings.apiTLS.map { Files.resolve($0.certificate, in: directory) }
  }
  /// The absolute path of the API's PEM private key.
  package var apiPrivateKeyFile: String? {
    settings.apiTLS.map { Files.resolve($0.privateKey, in: directory) }
  }

  /// Loads a node's directory and checks that its files are consistent. `adjust` changes the
  /// settings of `node.json` for this run.
  package init(
    loading directory: String, adjust: (inout NodeSettings) throws -> Void = { _ in }
  ) throws {
    let directory = try Files.absolute(directory)
    let path = Files.resolve(NodeSettings.fileName, in: directory)
    var settings = try NodeSettings(contentsOf: path)
    try adjust(&settings)
    self.directory = directory
    self.settings = settings
    genesis = try Genesis(contentsOf: Files.resolve(settings.genesisFile, in: directory))
    cluster = genesis.cluster
    let keyFile = Files.resolve(settings.keyFile, in: directory)
    let tokenFile = Files.resolve(settings.operatorTokenFile, in: directory)
    let isAdmitted = Files.exists(Files.resolve(NodeConfiguration.joinedFileName, in: directory))
    let joinTokenFile =
      isAdmitted ? nil : settings.joinTokenFile.map { Files.resolve($0, in: directory) }
    try SecretFile.check([keyFile, tokenFile] + [joinTokenFile].compactMap(\.self))
    masterKey = try NodeEncryption(directory, settings).unlock()
    nodeKey = try NodeKey(contentsOf: keyFile)
    operatorTokenDigest = try OperatorToken.digest(contentsOf: tokenFile)
    joinToken = try joinTokenFile.map { try JoinToken(text: try SecretFile.read($0)) }
    operatorKey = try OperatorKey.pinned(in: directory)
    accessPolicy = try AccessPolicy.stored(in: directory, of: cluster)
    plannedGroup = try MemberChange.stored(in: directory)
    plannedRecipient = try ArchiveRecipient.planned(in: directory)
    if !isAdmitted { try checkMembership(path) }
    try checkTLSFiles(path)
    try checkBackup(path)
  }

  /// Rejects a backup directory inside the data directory, which a repair deletes.
  private func checkBackup(_ path: String) throws {
    func components(_ path: String) -> [Substring] {
      path.split(separator: "/").filter { $0 != "." }.reduce(into: []) {
        if $1 == ".." { _ = $0.popLast() } else { $0.append($1) }
      }
    }
    guard let backupDirectory = settings.backup?.directory,
      components(Files.resolve(backupDirectory, in: directory)).starts(
        with: components(dataDirectory))
    else { return }
    throw ConfigurationError(
      source: path, key: "backup.directory", value: backupDirectory,
      reason:
        "backups inside \(settings.dataDirectory) would be lost with it; choose another directory")
  }

  private func checkMembership(_ path: String) throws {
    if let joinToken {
      guard joinToken.cluster == cluster else {
        throw ConfigurationError(
          source: path, key: "ticketFile", value: settings.joinTokenFile ?? "",
          reason: "the join token is for cluster \(joinToken.cluster.digest.short), but "
            + "\(settings.genesisFile) is for cluster \(cluster.digest.short)")
      }
    } else if genesis.voter(node) == nil {
      throw ConfigurationError(
        source: path, key: "keyFile", value: settings.keyFile,
        reason: "node \(node.key.short) is not a voter in \(settings.genesisFile); use the right "
          + "key, or invite this host with member add")
    }
  }

  private func checkTLSFiles(_ path: String) throws {
    let files = [
      ("api.certificateFile", apiCertificateFile), ("api.privateKeyFile", apiPrivateKeyFile),
    ]
    for (key, file) in files {
      guard let file, !Files.exists(file) else { continue }
      throw ConfigurationError(source: path, key: key, value: file, reason: "no such file")
    }
  }
}

extension NodeConfiguration {
  /// Populates the directory of a node whose key file already exists.
  ///
  /// `node.json` is written last and atomically, so a directory that has it is complete. If
  /// `operatorToken` is `nil`, the token file or its hash file must already exist.
  package static func write(
    _ settings: NodeSettings, genesis: Genesis, operatorToken: OperatorToken?,
    joinToken: JoinToken? = nil, under master: MasterKey? = nil,
    in directory: String
  ) throws {
    var settings = settings
    try Files.create(Files.resolve(settings.genesisFile, in: directory), genesis.json)
    try operatorToken?.create(
      at: Files.resolve(settings.operatorTokenFile, in: directory), under: master)
    if let joinToken {
      settings.joinTokenFile = joinTokenFileName
      try Files.create(
        Files.resolve(joinTokenFileName, in: directory),
        SecretFile.contents(joinToken.text, under: master), mode: 0o600)
    }
    try Files.replace(Files.resolve(NodeSettings.fileName, in: directory), with: settings.json)
  }
}

extension NodeConfiguration {
  /// The directory of the swarms other than `main`.
  package var swarmsDirectory: String { "\(dataDirectory)/swarms" }
  /// The directory of the swarm that `genesis` is for, which is laid out like the data directory.
  package var swarmDirectory: String {
    swarmLocation ?? genesis.swarm.map { "\(swarmsDirectory)/\($0.directoryName)" } ?? dataDirectory
  }

  /// The directory of the swarms that this node no longer hosts.
  package var trashDirectory: String { "\(dataDirectory)/trash" }

  /// Returns the configuration of this swarm with its files elsewhere, such as in the trash.
  package func located(in directory: String) -> NodeConfiguration {
    var moved = self
    moved.swarmLocation = directory
    return moved
  }

  /// Returns the configuration of another swarm at this node. Its backups go to a subdirectory.
  package func hosting(_ swarm: SwarmGenesis) -> NodeConfiguration {
    var scoped = self
    scoped.genesis.swarm = swarm
    scoped.settings.backup?.directory += "/\(swarm.directoryName)"
    return scoped
  }

  /// Returns the configuration of a locally stored swarm, by name.
  package func hosting(named name: String) throws -> NodeConfiguration {
    if name == Genesis.swarmName { return self }
    let swarms = try Files.namesIfReadable(in: swarmsDirectory).filter {
      $0 == name || $0.dropLast(13) == name
    }
    .compactMap {
      try Genesis(contentsOf: "\(swarmsDirectory)/\($0)/\(Genesis.fileName)").swarm
    }
    // A restored swarm may stand beside the files of its original.
    let bases = swarms.compactMap(\.base?.chain)
    if let swarm = swarms.first(where: { !bases.contains($0.chain) }) { return hosting(swarm) }
    throw ConfigurationError(source: directory, reason: "this node does not host the swarm \(name)")
  }

  /// Sets the intervals of backups, if the node makes any.
  package mutating func scheduleBackups(everySeconds: Int, fullSeconds: Int) {
    settings.backup?.everySeconds = everySeconds
    settings.backup?.fullSeconds = max(everySeconds, fullSeconds)
  }
}
