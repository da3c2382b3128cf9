internal import AdminSocket
internal import AgentAPI
internal import AgentService
package import Configuration
internal import HTTPServer
internal import LaneStorage
internal import NodeCore
internal import Platform
internal import Primitives
internal import QUICTransport
internal import Reactor
internal import Records
internal import ServiceNotices
internal import Telemetry
internal import WebSockets

/// Why a node could not start; the text says what to do.
struct StartError: Error, CustomStringConvertible {
  let description: String

  init(_ description: String) {
    self.description = description
  }
}

/// One node's process: opens what is stored, brings up its doors and runs until it is told to stop.
package enum NodeProgram {
  /// The version of the program.
  package static let version = "0.8.0"
  /// The swarm that every node hosts.
  package static let swarmName = Genesis.swarmName
  /// Findings of the verifier that may wait for the loop.
  static let findingsMax = 1 << 20

  /// Runs a node on this thread, which must be the first of the process.
  ///
  /// Returns the exit code: 0 after a clean stop, 1 when the node could not start or had to stop.
  package static func run(configuration: NodeConfiguration) -> Int32 {
    let service = ServiceManager.take()
    TerminationSignals.block()
    let output = LogOutput()
    let logger = output.logger(level: configuration.settings.logLevel) { service?.hear($0) }
    let memory = HeapTrimmer()
    defer { memory.stop() }
    let status = run(configuration, output, logger, memory, service)
    logger.flush()
    return status
  }

  private static func run(
    _ configuration: NodeConfiguration, _ output: LogOutput, _ logger: Logger,
    _ memory: HeapTrimmer, _ service: ServiceManager?
  ) -> Int32 {
    var isUp = false
    do {
      try Files.checkWritable(configuration.dataDirectory)
      try KeyCheck.run(configuration)
      let descriptorsMax = try Descriptors.raiseLimit()
      let places = try DescriptorShares.places(
        configuration.settings.limits, descriptorsMax: descriptorsMax,
        isTLS: configuration.apiCertificateFile != nil)
      if let ticket = configuration.ticket, !NodeStart.hasJoined(configuration) {
        try Joiner.join(configuration, ticket, logger)
        // Before the mark, since no later start reads the ticket.
        try KnownPeers.addIntroducer(of: ticket, configuration)
        try NodeStart.noteJoined(configuration)
      }
      try NodeRepair.carryOut(configuration, logger)
      let isRejoining = try Rejoin.begin(configuration, logger)
      var state = SnapshotState.none
      guard
        let join = try SnapshotClient.bootstrap(
          configuration, logger, isNeeded: isRejoining, &state)
      else { return 0 }
      if isRejoining { try Rejoin.finish(configuration, logger) }
      let repair = try MemoryStoreWatch.repair(configuration, logger)
      let process = try NodeProcess(configuration, logger, join, &state, places)
      if let repair { process.node.memoryStore.noteDamage(repair) }
      process.equip(output, memory, service)
      isUp = true
      return try process.run()
    } catch {
      // Where the process replaces itself, it is the same service.
      service?.returnVariables()
      return end(after: error, isUp: isUp, configuration, logger)
    }
  }

  /// Restarts the process if that repairs what an error names; otherwise returns the exit code.
  private static func end(
    after error: any Error, isUp: Bool, _ configuration: NodeConfiguration, _ logger: Logger
  ) -> Int32 {
    if error is LaneLeft { return NodeRepair.beginAnew(logger) }
    if [configuration.directory, configuration.dataDirectory].contains(where: DiskSpace.isFull) {
      logger.log(
        .error,
        isUp ? "the node is exiting: its disk is full" : "the node cannot start: its disk is full",
        [
          LogField("directory", configuration.directory),
          LogField("remedy", "free some disk space, then start the node again"),
          LogField("reason", "\(error)"),
        ])
      return 1
    }
    if error is LedgerDamage || error is MemoryDamage { return NodeRepair.beginAnew(logger) }
    if let needed = NodeRepair.needOfSnapshot(error) {
      return NodeRepair.rejoin(needed, configuration, logger)
    }
    if let damage = StorageDamage(error) {
      return NodeRepair.restart(after: damage, configuration, logger)
    }
    logger.log(
      .error, isUp ? "the node did not shut down cleanly" : "the node could not start",
      [LogField("reason", "\(error)")])
    return 1
  }
}

/// The parts of a running node, in the order in which they stop.
private final class NodeProcess {
  private let configuration: NodeConfiguration
  private let logger: Logger
  private let loop: EventLoop
  let node: NodeHost
  private let sockets: SocketServer
  private let http: HTTPPump
  private let api: AgentAPI
  private let webhooks: WebhookSender
  private let admin: AdminServer?
  private let damage = DamageSlot()
  private let reserve: DiskReserve

  init(
    _ configuration: NodeConfiguration, _ logger: Logger, _ join: SnapshotJoin,
    _ state: inout SnapshotState, _ places: ClientPlaces
  ) throws {
    self.configuration = configuration
    self.logger = logger
    let loop = try EventLoop()
    self.loop = loop
    let slot = NodeSlot()
    let durable = NodeProcess.latest(on: loop) { slot.node?.main.markDurable(through: $0) }
    let failures = loop.makeMailbox(limit: 16) { (reasons: [String]) in
      if let reason = reasons.first { slot.node?.fail(reason) }
    }
    let control = NodeProcess.latest(on: loop) { slot.node?.markControlDurable(through: $0) }
    let votes = NodeProcess.latest(on: loop) { slot.node?.main.markVotesDurable(through: $0) }
    reserve = try NodeStart.makeReserve(configuration, logger)
    let doors = NodeStart.Reports(
      onDurable: { _ = durable.post($0) }, onControlDurable: { _ = control.post($0) },
      onVotesDurable: { _ = votes.post($0) },
      onFailure: { _ = failures.post($0) }, onDamage: damage.report(on: loop, to: slot),
      reserve: reserve)
    logger.tell(.restoring)
    let started = try NodeStart.open(configuration, logger, &state, reports: doors, on: loop)
    node = NodeHost(
      configuration: configuration, loop: loop, logger: logger,
      controlStorage: started.controlStorage, core: started.core)
    let main = SwarmHost(
      .main, of: node, storage: started.storage, finality: FinalityParts(started.finality, join))
    node.add(main)
    slot.node = node
    let settings = configuration.settings
    let isCramped = places.connections < settings.limits.apiConnections
    node.watch.connectionsMax = isCramped ? places.connections : nil
    node.reserve = reserve
    try node.restoreGuests()
    node.start()
    main.startVerifier()
    main.startFinality()
    try NodeProcess.connect(node, logger)
    sockets = try NodeStart.makeSocketServer(places, on: loop)
    let service = NodeStart.makeService(of: main, settings, logger)
    let budget = ByteBudget(limit: max(128 << 20, 8 * settings.limits.requestBodyBytes))
    let api = AgentAPI(service, origins: settings.apiOrigins, sockets: sockets, budget: budget)
    self.api = api
    webhooks = WebhookSender(of: node, for: api.service)
    http = try HTTPPump(
      loop: loop,
      configuration: NodeStart.serverConfiguration(
        configuration, apiConnections: places.connections),
      budget: budget, handler: { request, responder in api.handle(request, responder) })
    (admin, node.backup) = (node.openAdmin(), BackupScheduler(of: node))
    try node.openMemories(for: api.service, reserve: reserve)
    node.announceSelf()
    main.beginRescue()
  }

  /// Reads the API's certificate and key again. A pair that is unusable changes nothing.
  private func reloadCertificate() {
    var fault = "the files are malformed, or the key does not match the certificate"
    do {
      if let pair = try NodeStart.certificate(configuration), http.replaceCertificate(pair) {
        return logger.log(.info, "certificate reloaded")
      }
    } catch {
      fault = "\(error)"
    }
    logger.log(.error, "certificate not reloaded", [LogField("reason", fault)])
  }

  /// Lets the node reach what outlives it.
  func equip(_ output: LogOutput, _ memory: HeapTrimmer, _ service: ServiceManager?) {
    node.logOutput = output
    node.memory = memory
    node.service = service
  }

  /// Lets peers reach a node.
  private static func connect(_ node: NodeHost, _ logger: Logger) throws {
    let transport = try QUICTransport(
      configuration: NodeStart.transportConfiguration(
        node.configuration, seed: node.loop.now()),
      loop: node.loop, delegate: node.links, log: TransportLog.sink(logger))
    node.links.attach(transport)
  }

  /// Takes sequence numbers of a storage thread, of which only the latest counts.
  private static func latest(
    on loop: EventLoop, _ take: @escaping (UInt64) -> Void
  ) -> Mailbox<UInt64> {
    loop.makeMailbox(limit: 1 << 20) { sequences in
      if let last = sequences.last { take(last) }
    }
  }

  func run() throws -> Int32 {
    logger.log(
      .info, "the node is up",
      [
        LogField("node", configuration.node.key.hexadecimal),
        LogField("cluster", configuration.cluster.digest.short),
        LogField("quic", "\(node.links.transport.boundAddresses.map(\.description))"),
        LogField("api", "\(configuration.settings.apiListen.host):\(http.port)"),
      ])
    let reload = configuration.settings.apiTLS.map { _ in { [unowned self] in reloadCertificate() }
    }
    _ = try TerminationSignals.watch(on: loop, reload: reload) {
      [loop, logger, damage, service = node.service] signal in
      damage.isLeftForLater = true
      logger.log(.info, "shutting down", [LogField("signal", "\(signal)")])
      service?.end()
      loop.stop()
    }
    node.informService()
    if node.fatal == nil { try loop.run() }
    return try stop()
  }

  /// Takes no more requests, answers those under way, tells peers, and closes the databases.
  ///
  /// A node that has failed answers nothing more: it cannot stand for what it would say.
  private func stop() throws -> Int32 {
    if node.fatal == nil { try drain() }
    admin?.stop()
    http.stop()
    webhooks.stop()
    node.backup?.stop()
    // What still waits for room will not get it, and would keep its thread from ending.
    reserve.end()
    node.memories?.stop()
    try run(nanoseconds: 2_000_000_000) { [loop] in
      node.links.transport.shutdown { loop.stop() }
    }
    node.service?.leaveLoop()
    sockets.stop()
    node.main.verifier.stop()
    node.main.verifierThread?.join()
    try node.main.closeFinality()
    if let found = damage.first ?? node.main.restart as? StorageDamage {
      let found = closed(after: found)
      // Who was told to end does so; the marker makes the next start repair.
      guard damage.isLeftForLater else { throw found }
      return NodeRepair.note(found, configuration, logger) ? 0 : 1
    }
    if let reason = node.main.restart {
      try close()
      guard damage.isLeftForLater else { throw reason }
      return 0
    }
    if node.fatal != nil { return 1 }
    try close()
    logger.log(.info, "the node has stopped")
    return 0
  }

  private func close() throws {
    try node.closeControl()
    try node.main.storage.close()
  }

  /// Closes what can still be closed; what cannot is repaired or recovered at the next start.
  private func closed(after damage: StorageDamage) -> StorageDamage {
    do {
      try close()
    } catch {
      logger.log(.warning, "storage did not close", [LogField("reason", "\(error)")])
    }
    return damage
  }

  /// Serves the requests that are under way to their end, for at most two seconds.
  private func drain() throws {
    http.quiesce()
    sockets.quiesce()
    webhooks.leave()
    api.endStreams()
    // Whoever leads hands its office over first: the others need not find out by waiting.
    node.step(.control(.leaving))
    node.onTurnEnd = { [unowned self] in
      guard node.waits.count(.level) == 0 else { return }
      // Behind the answers that were owed.
      sockets.endAll()
      if http.isIdle && sockets.isIdle && node.hasLeft { loop.stop() }
    }
    try run(nanoseconds: 2_000_000_000) {}
    node.onTurnEnd = nil
    sockets.endAll()
  }

  /// Runs the loop until it is stopped, for at most the time given.
  private func run(nanoseconds: UInt64, _ start: () -> Void) throws {
    let limit = loop.schedule(at: loop.refreshClock() + nanoseconds) { [loop] in loop.stop() }
    start()
    loop.requestTurnEnd()
    try loop.run()
    loop.cancel(limit)
  }
}

/// Lets mailboxes that are made before the node find it.
final class NodeSlot {
  weak var node: NodeHost?
}
