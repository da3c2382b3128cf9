package import Encryption
internal import Platform
package import Primitives
package import Records

/// Everything a node needs to start: its settings with the documents and secrets they name.
package struct NodeConfiguration: Sendable {
  /// The file's name of the ticket that `node init --join` keeps.
  package static let ticketFileName = "join.ticket"
  /// The file's name by which a node knows that it was admitted: it needs its ticket no more.
  package static let joinedFileName = "joined"
  /// The file's name by which a founder knows that its control log was begun once.
  package static let foundedFileName = "founded"
  /// The members that the node knew last, one per line.
  package static let peersFileName = "peers"
  /// The file's name by which a node knows for which chains its key has voted, apart from the
  /// votes themselves.
  package static let votedFileName = "voted"
  /// The named value of the databases that holds the epoch of the node's lane.
  package static let epochKey = "node.epoch"
  /// The name of the socket on which a running node takes its operator's orders.
  package static let adminSocketName = "admin.sock"

  /// The node's directory, from the root.
  package let directory: String
  /// What the operator chose.
  package private(set) var settings: NodeSettings
  /// The cluster's first document.
  package private(set) var genesis: Genesis
  /// The cluster's name: the hash of that document.
  package let cluster: ClusterID
  /// The node's key.
  package let nodeKey: NodeKey
  /// The master key; `nil` if the node is not encrypted.
  package let masterKey: MasterKey?
  /// The hash of the operator's token.
  package let operatorTokenDigest: Digest
  /// The ticket with which the node joins; `nil` for a founding voter and once it was admitted.
  package let ticket: Ticket?

  /// The node's name.
  package var node: NodeID { nodeKey.node }
  /// The directory of the databases, from the root.
  package var dataDirectory: String { Files.resolve(settings.dataDirectory, in: directory) }
  /// The PEM file of the API's certificate chain, from the root.
  package var apiCertificateFile: String? {
    settings.apiTLS.map { Files.resolve($0.certificate, in: directory) }
  }
  /// The PEM file of the API's private key, from the root.
  package var apiPrivateKeyFile: String? {
    settings.apiTLS.map { Files.resolve($0.privateKey, in: directory) }
  }

  /// Loads a node's directory and checks that its parts belong together; `seeds` count beside those
  /// of `node.json`, and `host` is where others reach it now, whatever that says.
  package init(
    loading directory: String, seeds: [SeedAddress] = [], reachedAt host: NetworkAddress? = nil
  ) throws {
    let directory = try Files.absolute(directory)
    let path = Files.resolve(NodeSettings.fileName, in: directory)
    var settings = try NodeSettings(contentsOf: path)
    settings.transportSeeds += seeds.filter { !settings.transportSeeds.contains($0) }
    if let host {
      settings.transportAdvertise = host.withPort(settings.transportAdvertise.port)
      settings.apiAdvertise = host.withPort(settings.apiAdvertise.port)
    }
    self.directory = directory
    self.settings = settings
    genesis = try Genesis(contentsOf: Files.resolve(settings.genesisFile, in: directory))
    cluster = genesis.cluster
    let keyFile = Files.resolve(settings.keyFile, in: directory)
    let tokenFile = Files.resolve(settings.operatorTokenFile, in: directory)
    let isAdmitted = Files.exists(Files.resolve(NodeConfiguration.joinedFileName, in: directory))
    let ticketFile =
      isAdmitted ? nil : settings.ticketFile.map { Files.resolve($0, in: directory) }
    try SecretFile.check([keyFile, tokenFile] + [ticketFile].compactMap(\.self))
    masterKey = try NodeEncryption(directory, settings).unlock()
    nodeKey = try NodeKey(contentsOf: keyFile)
    operatorTokenDigest = try OperatorToken.digest(contentsOf: tokenFile)
    ticket = try ticketFile.map { try Ticket(text: try SecretFile.read($0)) }
    if !isAdmitted { try checkMembership(path) }
    try checkTLSFiles(path)
    try checkBackup(path)
  }

  /// Data goes when a node is repaired, and what is to outlive it must not go along.
  private func checkBackup(_ path: String) throws {
    guard let place = settings.backup?.directory,
      "\(Files.resolve(place, in: directory))/".hasPrefix("\(dataDirectory)/")
    else { return }
    throw ConfigurationError(
      source: path, key: "backup.directory", value: place,
      reason:
        "backups inside \(settings.dataDirectory) would be lost with it; choose another directory")
  }

  private func checkMembership(_ path: String) throws {
    if let ticket {
      guard ticket.cluster == cluster else {
        throw ConfigurationError(
          source: path, key: "ticketFile", value: settings.ticketFile ?? "",
          reason: "the join token is for cluster \(ticket.cluster.digest.short), but "
            + "\(settings.genesisFile) is for cluster \(cluster.digest.short)")
      }
    } else if genesis.voter(node) == nil {
      throw ConfigurationError(
        source: path, key: "keyFile", value: settings.keyFile,
        reason: "node \(node.key.short) is not a voter in \(settings.genesisFile); use the right "
          + "key, or join with a join token (node init --join)")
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
  /// Writes the directory of a node whose key exists already at its place.
  ///
  /// `node.json` is written last and as a whole, so that a directory with it is complete. Without
  /// `operatorToken` its file, or that of its hash, exists already too.
  package static func write(
    _ settings: NodeSettings, genesis: Genesis, operatorToken: OperatorToken?,
    ticket: Ticket? = nil, under master: MasterKey? = nil,
    in directory: String
  ) throws {
    var settings = settings
    try Files.create(Files.resolve(settings.genesisFile, in: directory), genesis.json)
    try operatorToken?.create(
      at: Files.resolve(settings.operatorTokenFile, in: directory), under: master)
    if let ticket {
      settings.ticketFile = ticketFileName
      try Files.create(
        Files.resolve(ticketFileName, in: directory),
        SecretFile.contents(ticket.text, under: master), mode: 0o600)
    }
    try Files.replace(Files.resolve(NodeSettings.fileName, in: directory), with: settings.json)
  }
}

extension NodeConfiguration {
  /// The directory of the swarms other than `main`.
  package var swarmsDirectory: String { "\(dataDirectory)/swarms" }
  /// The directory of the swarm that `genesis` is for, which is laid out like the data directory.
  package var swarmDirectory: String {
    genesis.swarm.map { "\(swarmsDirectory)/\($0.directoryName)" } ?? dataDirectory
  }

  /// Returns the configuration of another swarm at this node. Its backups go to a subdirectory.
  package func hosting(_ swarm: SwarmGenesis) -> NodeConfiguration {
    var scoped = self
    scoped.genesis.swarm = swarm
    scoped.settings.backup?.directory += "/\(swarm.directoryName)"
    return scoped
  }

  /// The same for a swarm whose files are here.
  package func hosting(named name: String) throws -> NodeConfiguration {
    if name == Genesis.swarmName { return self }
    for entry in Files.namesIfReadable(in: swarmsDirectory) where entry.dropLast(13) == name {
      if let swarm = try Genesis(contentsOf: "\(swarmsDirectory)/\(entry)/\(Genesis.fileName)")
        .swarm
      {
        return hosting(swarm)
      }
    }
    throw ConfigurationError(source: directory, reason: "this node does not host the swarm \(name)")
  }

  /// Sets the intervals of backups, if the node makes any.
  package mutating func scheduleBackups(everySeconds: Int, fullSeconds: Int) {
    settings.backup?.everySeconds = everySeconds
    settings.backup?.fullSeconds = max(everySeconds, fullSeconds)
  }
}
