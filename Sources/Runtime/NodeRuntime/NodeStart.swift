internal import AgentService
internal import BFTCore
internal import Configuration
internal import ControlCore
internal import ControlStorage
internal import CoreKit
internal import Crypto
internal import Glibc
internal import GossipCore
internal import HTTPServer
internal import LaneStorage
internal import MembershipCore
internal import NodeCore
internal import OperationCore
internal import Platform
internal import Primitives
internal import QUICTransport
internal import Reactor
internal import Records
internal import Telemetry
internal import WebSockets

/// Brings a node from its files to a machine that is ready to run.
enum NodeStart {
  static let clusterKey = "node.cluster"
  private static let epochKey = NodeConfiguration.epochKey
  /// Bundles whose rows are written as one step while the log is replayed.
  private static let replayStep = 256

  /// What storage tells, on threads of its own.
  struct Reports: Sendable {
    /// Every step of lanes and rows up to this one is durable.
    let onDurable: @Sendable (UInt64) -> Void
    /// Every step of the control plane up to this one is durable.
    let onControlDurable: @Sendable (UInt64) -> Void
    /// Every step of votes up to this one is durable.
    let onVotesDurable: @Sendable (UInt64) -> Void
    /// Storage has stopped, and why.
    let onFailure: @Sendable (String) -> Void
    /// A database is damaged.
    let onDamage: @Sendable (StorageDamage) -> Void
    /// Where writes wait when the disk is full.
    let reserve: DiskReserve
  }

  /// What a node's files lead to.
  struct Opened {
    let storage: SwarmStorage
    let controlStorage: ControlStorage
    let finality: FinalityStart.Opened
    let core: NodeMachine
  }

  /// Keeps some room of the disk back, for when it is full.
  static func makeReserve(
    _ configuration: NodeConfiguration, _ logger: Logger
  ) throws -> DiskReserve {
    let directory = configuration.dataDirectory
    try Files.makeDirectory(directory)
    return DiskReserve(directory: directory) { isFull in
      if isFull {
        logger.tell(.diskFull, nil, [LogField("directory", directory)])
      } else {
        logger.tellEnd(of: .diskFull)
      }
    }
  }

  /// Opens storage, restores and replays the tables, and makes the machine. Takes from `joined`
  /// what the databases hold, when they were just made.
  static func open(
    _ configuration: NodeConfiguration, _ logger: Logger, _ joined: inout SnapshotState,
    reports: Reports, on loop: EventLoop
  ) throws -> Opened {
    // Refused now, and not when the first archive is due.
    _ = try BackupRun.recipients(configuration)
    let directory = "\(configuration.dataDirectory)/\(NodeProgram.swarmName)"
    var options = NodeRepair.storageOptions(configuration)
    options.reserve = reports.reserve
    let (storage, recovery) = try SwarmStorage.open(
      directory: directory, tables: LiveTables.storedSchemas,
      options: options, logger: logger,
      onDurable: reports.onDurable,
      onFailure: { reports.onFailure("storage failed: \($0)") }, onDamage: reports.onDamage)
    try checkCluster(configuration, storage)
    let epoch = try epoch(configuration, recovery, storage)
    var restored = SwarmRecovery()
    restored.lanes = recovery.content.lanes
    restored.proofs = recovery.content.proofs
    restored.withheld = recovery.content.withheld
    let ledger = try FinalityStart.beginOpening(
      configuration, logger, joined.ledger.take(), reports.reserve)
    try restore(&restored.tables, from: recovery, joined.tables.take(), logger)
    let control = try openControl(configuration, logger, reports)
    let finality = try FinalityStart.open(
      configuration, logger, ledger, lanes: storage, reports: reports)
    restored.finality = finality.recovery
    // Otherwise what came with later rules would wait, and be missing for a while.
    restored.tables.follow(finality.recovery.rules)
    restored.nextBatch = try replay(&restored.tables, from: recovery, into: storage, logger)
    var swarm = swarmConfiguration(configuration, epoch)
    swarm.finality = finality.configuration
    // What was stored may have taken long to read.
    loop.refreshClock()
    let now = Moment(of: loop)
    let core = try NodeMachine(
      controlConfiguration(configuration), recovery: control.recovery,
      main: SwarmMachine(swarm, recovery: restored, at: now), at: now)
    return Opened(
      storage: storage, controlStorage: control.storage, finality: finality, core: core)
  }

  /// Opens the control log. A founder begins in life 0, once: a mark beside its key says that it
  /// did, so that one whose data is gone comes back as somebody who has promised nothing. Where the
  /// cluster goes on with the state of another one, the log was begun with the rest of the data.
  private static func openControl(
    _ configuration: NodeConfiguration, _ logger: Logger, _ reports: Reports
  ) throws -> ControlStorage.Opened {
    let mark = Files.resolve(NodeConfiguration.foundedFileName, in: configuration.directory)
    let isFounder = configuration.genesis.voter(configuration.node) != nil
    let isFirst = isFounder && !Files.exists(mark) && configuration.genesis.base == nil
    var options = ControlStorageOptions()
    options.reserve = reports.reserve
    let opened = try ControlStorage.open(
      directory: "\(configuration.dataDirectory)/control",
      newLife: isFirst ? 0 : max(1, Entropy.digest().words.0), options: options,
      logger: logger,
      onDurable: reports.onControlDurable,
      onFailure: { reports.onFailure("Raft storage failed: \($0)") })
    if opened.isNew && isFounder && !isFirst {
      logger.log(
        .warning,
        "the Raft log is missing; rejoining as a learner with a new incarnation")
    }
    if !Files.exists(mark) { try Files.create(mark, Array("yes\n".utf8)) }
    return opened
  }

  private static func controlConfiguration(
    _ configuration: NodeConfiguration
  ) -> ControlPlaneConfiguration {
    ControlPlaneConfiguration(
      node: configuration.node, cluster: configuration.cluster,
      founders: configuration.genesis.voters.map(\.node), attributes: attributes(configuration),
      seed: Entropy.digest().words.0)
  }

  private static func swarmConfiguration(
    _ configuration: NodeConfiguration, _ epoch: Identifier<LaneEpoch>
  ) -> SwarmConfiguration {
    var swarm = SwarmConfiguration(
      key: configuration.nodeKey.signingKey, epoch: epoch, cluster: configuration.cluster,
      swarm: SwarmID(named: NodeProgram.swarmName, in: configuration.cluster),
      seed: Entropy.digest().words.0)
    swarm.gossipLimits.parkedBytesMax = configuration.settings.limits.parkedBytes
    swarm.pruning = SwarmHost.pruning(configuration.settings)
    // Where members may not be away for long, who lacks something has to find out soon.
    swarm.reachPeriod = .seconds(
      UInt64(min(max(configuration.settings.absenceSeconds / 10, 1), 10)))
    swarm.waitersMax = configuration.settings.limits.pendingWrites
    return swarm
  }

  /// What the node says of itself to other members.
  private static func attributes(_ configuration: NodeConfiguration) -> MemberAttributes {
    let settings = configuration.settings
    let role: MembershipCore.MemberRole =
      configuration.genesis.voter(configuration.node) != nil ? .voter : .learner
    guard
      let attributes = MemberAttributes(
        address: settings.transportAdvertise.description,
        apiAddress: settings.apiURL,
        region: settings.region, zone: settings.zone,
        role: settings.isEdge ? .edge : role, protocolVersion: knownRules)
    else { preconditionFailure("an address or place exceeds its limit") }
    return attributes
  }

  /// The rules that the node says it knows. `SWARMORACLE_RULES` lowers them, so that tests can run
  /// an upgrade with one program.
  private static var knownRules: UInt16 {
    guard let text = getenv("SWARMORACLE_RULES"), let rules = UInt16(String(cString: text)) else {
      return ProtocolVersion.known
    }
    return min(max(rules, ProtocolVersion.released), ProtocolVersion.known)
  }

  /// A data directory belongs to one cluster for ever.
  private static func checkCluster(
    _ configuration: NodeConfiguration, _ storage: SwarmStorage
  ) throws {
    let own = configuration.cluster.digest.bytes
    if let stored = try storage.meta(clusterKey) {
      guard stored == own else {
        throw StartError(
          "the data directory \(configuration.dataDirectory) belongs to cluster "
            + "\(Hexadecimal.text(stored).prefix(8)), not to \(configuration.cluster.digest.short)")
      }
    } else {
      try storage.setMeta(clusterKey, own)
    }
  }

  /// The life of this database: made with it, so that a node that lost it gets a new lane.
  private static func epoch(
    _ configuration: NodeConfiguration, _ recovery: Recovery, _ storage: SwarmStorage
  ) throws -> Identifier<LaneEpoch> {
    if let bytes = try storage.meta(epochKey) {
      guard let epoch = Identifier<LaneEpoch>(bytes) else {
        throw StartError("the stored epoch has \(bytes.count) bytes; restore the data directory")
      }
      return epoch
    }
    let epoch = Entropy.identifier(LaneEpoch.self)
    try storage.setMeta(epochKey, epoch.bytes)
    return epoch
  }

  /// Reads the rows, unless the tables that they lead to are at hand.
  static func restore(
    _ tables: inout LiveTables, from recovery: Recovery, _ known: consuming LiveTables? = nil,
    _ logger: Logger = .silent
  ) throws {
    if let known, known.rowSet.bytes == recovery.content.rowSet {
      tables = known
      return
    }
    tables = try NodeRepair.findingDamagedRows {
      try LiveTables(
        restoring: ReportedRows(reader: recovery.reader, logger: logger),
        rowSet: recovery.content.rowSet)
    }
  }

  /// Applies the bundles that the rows do not reflect yet; returns the number of the next batch.
  private static func replay(
    _ tables: inout LiveTables, from recovery: Recovery, into storage: SwarmStorage,
    _ logger: Logger
  ) throws -> UInt64 {
    var applied = recovery.content.applied
    var batch = StorageBatch(sequence: 1)
    // Rows that have no sums beside them yet get them now, so that the next start is a short one.
    var pending = tables.hasUnwrittenSums ? 1 : 0
    var total = 0
    func write(_ tables: inout LiveTables) throws {
      guard pending > 0 else { return }
      tables.complete(&batch)
      while storage.submitReplay(batch, applied: applied) == .busy { try storage.flush() }
      logger.report(.advanced)
      batch = StorageBatch(sequence: batch.sequence + 1)
      pending = 0
    }
    try recovery.forEachUnappliedBundle { bundle in
      try NodeRepair.findingDamagedRows {
        try tables.apply(bundle, into: &batch.rows, reading: recovery.reader)
      }
      applied.advance(bundle.header.lane, to: bundle.header.number)
      pending += 1
      total += 1
      if pending == replayStep { try write(&tables) }
    }
    try write(&tables)
    try storage.flush()
    if total > 0 {
      logger.log(.info, "replayed bundles into the tables", [LogField("bundles", "\(total)")])
    }
    return batch.sequence
  }

  // MARK: Doors

  static func transportConfiguration(
    _ configuration: NodeConfiguration, seed: UInt64, responseBytesMax: Int? = nil
  ) throws -> QUICConfiguration {
    let addresses = try configuration.settings.transportListen.map { address in
      guard let socketAddress = SocketAddress(address.description) else {
        throw StartError("cannot listen on \(address)")
      }
      return socketAddress
    }
    var quic = QUICConfiguration(
      identitySeed: configuration.nodeKey.signingKey.seed.bytes, bindAddresses: addresses,
      jitterSeed: seed)
    // What the largest pull may bring: an honest answer stops there, or after one bundle.
    quic.responseBytesMax = responseBytesMax ?? GossipLimits().pullBytesMax + BundleLimits.bytesMax
    quic.frameBytesMax = max(quic.frameBytesMax, FinalityMessage.bytesMax + 1)
    quic.packetBytes = configuration.settings.transportPacketBytes ?? quic.packetBytes
    quic.connectionsMax = configuration.settings.limits.peerConnections
    quic.handshakesMax = min(quic.handshakesMax, quic.connectionsMax)
    quic.handshakesBeforeRetry = min(quic.handshakesBeforeRetry, quic.handshakesMax)
    return quic
  }

  /// Who serves WebSockets, on a thread of their own.
  static func makeSocketServer(_ places: ClientPlaces, on loop: EventLoop) throws -> SocketServer {
    var limits = SocketLimits()
    limits.socketsMax = places.sockets
    return try SocketServer(loop: loop, limits: limits)
  }

  static func serverConfiguration(
    _ configuration: NodeConfiguration, apiConnections: Int
  ) throws -> HTTPServerConfiguration {
    var server = HTTPServerConfiguration()
    server.address = configuration.settings.apiListen.host
    server.port = configuration.settings.apiListen.port
    server.connectionsMax = apiConnections
    server.bodyBytesMax = configuration.settings.limits.requestBodyBytes
    server.parkedMax = apiConnections
    // All events of one revision go out together: the end of a lease with every key it may have.
    server.streamBytesMax = 8 << 20
    server.tls = try certificate(configuration)
    return server
  }

  /// Reads the API's certificate and key; `nil` without TLS.
  static func certificate(_ configuration: NodeConfiguration) throws -> HTTPServerCertificate? {
    guard let certificate = configuration.apiCertificateFile,
      let privateKey = configuration.apiPrivateKeyFile
    else { return nil }
    return HTTPServerCertificate(
      certificatePEM: try Files.readText(certificate), privateKeyPEM: try Files.readText(privateKey)
    )
  }

  /// Makes the service with what `node.json` says of it.
  static func makeService(
    of swarm: SwarmHost, _ settings: NodeSettings, _ logger: Logger
  ) -> AgentService {
    let service = AgentService(backend: swarm, finality: swarm)
    service.isReadOnly = settings.isReadOnly
    if settings.access.closesRegistration { service.accessFloor.insert(.registration) }
    if settings.access.closesReads { service.accessFloor.insert(.reads) }
    service.onOperatorAction = {
      logger.audit([
        LogField("operation", $0.operation), LogField("subject", $0.subject),
        LogField("body", $0.body), LogField("outcome", $0.outcome),
      ])
    }
    return service
  }

  // MARK: Joining

  /// Whether this directory's node was admitted before: a ticket serves once.
  static func hasJoined(_ configuration: NodeConfiguration) -> Bool {
    Files.exists(
      Files.resolve(NodeConfiguration.joinedFileName, in: configuration.directory))
  }

  static func noteJoined(_ configuration: NodeConfiguration) throws {
    try Files.create(
      Files.resolve(NodeConfiguration.joinedFileName, in: configuration.directory),
      Array("yes\n".utf8))
  }
}
