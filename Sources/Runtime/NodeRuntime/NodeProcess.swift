internal import AdminSocket
internal import AgentAPI
internal import AgentService
package import Configuration
internal import ControlStorage
internal import CoreKit
internal import Encryption
internal import HTTPServer
internal import HandlerKit
internal import LaneStorage
internal import NodeCore
internal import Platform
internal import Primitives
internal import QUICTransport
package import Reactor
internal import Records
internal import ServiceKit
internal import ServiceNotices
internal import SwarmRuntime
package import Telemetry
internal import WebSockets

/// The parts of a running node, in the order in which they stop.
package final class NodeProcess {
  private let configuration: NodeConfiguration
  private let logger: Logger
  /// The loop that the node runs on; stopping it stops the node.
  package let loop: EventLoop
  let node: NodeHost
  private let sockets: SocketServer
  private let http: HTTPPump
  private let admin: AdminServer?
  private let reserve: DiskReserve
  /// The data directory, mounted so that its I/O is watched.
  private let volume: Volume

  /// Opens a node on this thread.
  package convenience init(_ configuration: NodeConfiguration, _ logger: Logger) throws {
    try self.init(configuration, logger, NodeProcess.clientCapacity(configuration))
  }

  init(_ configuration: NodeConfiguration, _ logger: Logger, _ capacity: ClientCapacity) throws {
    self.configuration = configuration
    self.logger = logger
    volume = Volume.mount(at: configuration.dataDirectory)
    // Reject invalid recipients now rather than when the first backup is due.
    _ = try BackupRun.recipients(configuration)
    // A running node holds this lock even during a repair, when it has released its swarm's lock.
    let control = Files.resolve("control", in: configuration.dataDirectory)
    if Files.isDirectory(control) { try DirectoryRepair.checkIsUnlocked(control) }
    let encryption = NodeEncryption(configuration.directory, configuration.settings)
    try configuration.masterKey.map(encryption.prepare)
    try Files.makeDirectory(configuration.dataDirectory)
    try Files.makeDirectory(control)
    try NodeStart.repairControl(configuration, logger)
    loop = try EventLoop()
    reserve = try NodeStart.makeReserve(configuration, logger)
    node = try NodeProcess.open(configuration, logger, reserve, on: loop)
    let settings = configuration.settings
    let isLimited = capacity.connections < settings.limits.apiConnections
    node.healthMonitor.connectionsMax = isLimited ? capacity.connections : nil
    try node.restoreGuests()
    node.start()
    try NodeProcess.connect(node, logger)
    sockets = try NodeStart.makeSocketServer(capacity, on: loop)
    let budget = ByteBudget(limit: max(128 << 20, 8 * settings.limits.requestBodyBytes))
    let spareConnections = min(capacity.connections / 4, 128)
    let waitsMax = capacity.connections - spareConnections
    let origins = OriginPolicy(
      allowlist: settings.apiOrigins,
      advertised: [settings.apiAdvertise.host, settings.transportAdvertise.host])
    node.fleet.makeAPI = { [sockets, unowned node] service in
      service.shared.hasRoomToWait = { [unowned node] in
        node.swarms.reduce(0) { $0 + $1.waits.count(.question) } < waitsMax
      }
      return AgentAPI(service, origins: origins, sockets: sockets, budget: budget)
    }
    let server = try NodeStart.serverConfiguration(
      configuration, apiConnections: capacity.connections)
    http = try HTTPPump(
      loop: loop, configuration: server, budget: budget,
      handler: SwarmRouter(main: node.fleet.main.serve(), swarms: node.fleet).handle
    )
    node.fleet.connections = { [unowned http] in (http.connectionCount, capacity.connections) }
    admin = node.openAdmin()
    node.certificate = server.tls.map { [unowned http] in
      CertificateWatcher($0, of: node, serve: { http.replaceCertificate($0) })
    }
    node.announceSelf()
    node.keyRotator = configuration.masterKey.map {
      KeyRotator(encryption, logger, masterID: $0.id)
    }
  }

  static func clientCapacity(_ configuration: NodeConfiguration) throws -> ClientCapacity {
    try DescriptorBudget.clientCapacity(
      configuration.settings.limits, descriptorsMax: Descriptors.raiseLimit(),
      isTLS: configuration.apiCertificateFile != nil)
  }

  /// Opens `main` and the control log.
  private static func open(
    _ configuration: NodeConfiguration, _ logger: Logger, _ reserve: DiskReserve,
    on loop: EventLoop
  ) throws -> NodeHost {
    let setup = SwarmSetup(configuration, logger: logger, reserve: reserve)
    let main = try SwarmStart.open(setup) {
      try SnapshotClient($0, configuration, logger).run()
    }
    weak var host: NodeHost?
    let durable = loop.makeMailbox(limit: 1 << 20) { (sequences: [UInt64]) in
      if let last = sequences.last { host?.markControlDurable(through: last) }
    }
    let failures = loop.makeMailbox(limit: 16) { (reasons: [String]) in
      if let reason = reasons.first { host?.fail(reason) }
    }
    let control = try NodeStart.openControl(
      configuration, logger, reserve, onDurable: { _ = durable.post($0) },
      onFailure: { _ = failures.post($0) })
    // Recovery may have taken a long time.
    loop.refreshClock()
    let now = Moment(of: loop)
    let node = NodeHost(
      configuration: configuration, loop: loop, logger: logger, controlStorage: control.storage,
      core: try NodeMachine(
        NodeStart.controlConfiguration(configuration), recovery: control.recovery,
        main: main.makeMachine(at: now), at: now))
    host = node
    node.reserve = reserve
    node.swarms = [node.fleet.main.swarm]
    try node.main.start(main)
    return node
  }

  /// Attaches the process-wide objects that outlive the node.
  func attach(_ output: LogOutput, _ service: ServiceNotifier?) {
    node.logOutput = output
    node.service = service
  }

  /// Starts the node's QUIC transport.
  private static func connect(_ node: NodeHost, _ logger: Logger) throws {
    let transport = try QUICTransport(
      configuration: NodeStart.transportConfiguration(
        node.configuration, seed: node.loop.now()),
      loop: node.loop, delegate: node.links, log: TransportLog.sink(logger))
    node.links.attach(transport)
  }

  /// Serves until the loop is stopped, closes everything and returns the exit code.
  package func run() throws -> Int32 {
    logger.log(
      .info, "the node is up",
      [
        "node": configuration.node.key.hexadecimal, "cluster": configuration.cluster.digest.short,
        "quic": "\(node.links.transport.boundAddresses.map(\.description))",
        "api": "\(configuration.settings.apiListen.host):\(http.port)",
      ])
    let reload = node.certificate?.reload
    _ = try TerminationSignals.watch(on: loop, reload: reload) {
      [loop, logger, service = node.service] signal in

      logger.log(.info, "shutting down", ["signal": "\(signal)"])
      service?.reportStopping()
      loop.stop()
    }
    node.attachServiceManager()
    if node.fatal == nil { try loop.run() }
    return try stop()
  }

  /// Stops accepting requests, drains those in flight, notifies peers and closes the databases.
  ///
  /// A failed node skips the drain, because its responses could not be trusted.
  private func stop() throws -> Int32 {
    if node.fatal == nil { try drain() }
    admin?.stop()
    http.stop()

    // Fail the writes that wait for disk space, or their threads would never exit.
    reserve.end()

    try run(nanoseconds: 2_000_000_000) { [loop] in
      node.links.transport.shutdown { loop.stop() }
    }
    node.service?.leaveLoop()
    sockets.stop()
    node.keyRotator?.stop()
    let closeResult = Result { try node.fleet.stop() }
    if let fatal = node.fatal {
      if DiskSpace.isFull(configuration.dataDirectory) { throw StartError(fatal) }
      return 1
    }
    try node.closeControl()
    try closeResult.get()
    logger.log(.info, "the node has stopped")
    return 0
  }

  /// Finishes the in-flight requests, for at most two seconds.
  private func drain() throws {
    http.quiesce()
    sockets.quiesce()
    node.fleet.quiesce()
    // A leader transfers leadership first, which spares the others an election timeout.
    node.step(.control(.leaving))
    node.onTurnEnd = { [unowned self] in
      guard node.swarms.allSatisfy({ $0.waits.count(.level) == 0 }),
        node.fleet.forwarder.openResponses.isEmpty
      else { return }
      // Only after the pending responses.
      sockets.closeAll()
      if http.isIdle && sockets.isIdle && node.hasHandedOffLeadership { loop.stop() }
    }
    try run(nanoseconds: 2_000_000_000) {}
    node.onTurnEnd = nil
    sockets.closeAll()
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
