internal import LaneStorage
internal import AdminSocket
internal import AgentAPI
package import AgentService
package import Configuration
internal import ControlStorage
internal import CoreKit
internal import HTTPServer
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
  private let api: AgentAPI
  private let webhooks: WebhookSender
  private let admin: AdminServer?
  /// The services of the swarms, by `SwarmIndex`.
  package let services: [AgentService]
  private var suspended: Set<SwarmIndex> = []
  private let reserve: DiskReserve

  /// Opens a node on this thread, with `main` and the swarms of some other names. These are local
  /// to the node, and no listener leads to their services.
  package convenience init(
    _ configuration: NodeConfiguration, _ logger: Logger, otherSwarms: [String]
  ) throws {
    try self.init(configuration, logger, NodeProcess.places(configuration), otherSwarms)
  }

  init(
    _ configuration: NodeConfiguration, _ logger: Logger, _ places: ClientPlaces,
    _ otherSwarms: [String] = []
  ) throws {
    self.configuration = configuration
    self.logger = logger
    // Refused now, and not when the first archive is due.
    _ = try BackupRun.recipients(configuration)
    // A running node holds this lock also during a repair, when it has released its swarm's.
    let control = Files.resolve("control", in: configuration.dataDirectory)
    if Files.isDirectory(control) { try DirectoryRepair.checkIsFree(control) }
    loop = try EventLoop()
    reserve = try NodeStart.makeReserve(configuration, logger)
    node = try NodeProcess.open(configuration, logger, reserve, otherSwarms, on: loop)
    let settings = configuration.settings
    let isCramped = places.connections < settings.limits.apiConnections
    node.watch.connectionsMax = isCramped ? places.connections : nil
    try node.restoreGuests()
    node.start()
    try NodeProcess.connect(node, logger)
    sockets = try NodeStart.makeSocketServer(places, on: loop)
    services = node.swarms.map { NodeStart.makeService(of: $0, settings, logger) }
    let service = services[0]
    let budget = ByteBudget(limit: max(128 << 20, 8 * settings.limits.requestBodyBytes))
    let api = AgentAPI(service, origins: settings.apiOrigins, sockets: sockets, budget: budget)
    self.api = api
    webhooks = WebhookSender(of: node, for: api.service)
    http = try HTTPPump(
      loop: loop,
      configuration: NodeStart.serverConfiguration(
        configuration, apiConnections: places.connections),
      budget: budget, handler: { request, responder in api.handle(request, responder) })
    admin = node.openAdmin()
    node.onSwarmChange = { [unowned self] in follow($0) }
    node.announceSelf()
  }

  static func places(_ configuration: NodeConfiguration) throws -> ClientPlaces {
    try DescriptorShares.places(
      configuration.settings.limits, descriptorsMax: Descriptors.raiseLimit(),
      isTLS: configuration.apiCertificateFile != nil)
  }

  /// Opens `main`, the control log and the other swarms.
  private static func open(
    _ configuration: NodeConfiguration, _ logger: Logger, _ reserve: DiskReserve,
    _ otherSwarms: [String], on loop: EventLoop
  ) throws -> NodeHost {
    let setups = ([NodeProgram.swarmName] + otherSwarms).map {
      SwarmSetup(configuration, name: $0, logger: logger, reserve: reserve)
    }
    let main = try SwarmStart.open(setups[0]) {
      try SnapshotClient($0, configuration, logger).run()
    }
    weak var started: NodeHost?
    let durable = loop.makeMailbox(limit: 1 << 20) { (sequences: [UInt64]) in
      if let last = sequences.last { started?.markControlDurable(through: last) }
    }
    let failures = loop.makeMailbox(limit: 16) { (reasons: [String]) in
      if let reason = reasons.first { started?.fail(reason) }
    }
    let control = try NodeStart.openControl(
      configuration, logger, reserve, onDurable: { _ = durable.post($0) },
      onFailure: { _ = failures.post($0) })
    // What was stored may have taken long to read.
    loop.refreshClock()
    let now = Moment(of: loop)
    let node = NodeHost(
      configuration: configuration, loop: loop, logger: logger, controlStorage: control.storage,
      core: try NodeMachine(
        NodeStart.controlConfiguration(configuration), recovery: control.recovery,
        main: main.makeMachine(at: now), at: now))
    started = node
    node.reserve = reserve
    for (place, setup) in setups.enumerated() {
      let index = SwarmIndex(UInt8(place))
      let opened = index == .main ? main : try SwarmStart.open(setup) { _ in }
      if index != .main { node.host(try opened.makeMachine(at: now), as: index) }
      let swarm = SwarmHost(
        setup, as: index, of: node, on: loop, waits: index == .main ? node.waits : PendingRequests()
      )
      node.add(swarm)
      try swarm.start(opened)
    }
    return node
  }

  /// Suspends the service of a swarm that was closed, and resumes that of one that was reopened.
  private func follow(_ swarm: SwarmHost) {
    let service = services[Int(swarm.index.value)]
    guard swarm.isOpen == suspended.contains(swarm.index) else { return }
    if swarm.isOpen {
      service.memories = swarm.memoryBackend
      suspended.remove(swarm.index)
      service.resume()
      if swarm.index == .main { webhooks.resume() }
    } else {
      if swarm.index == .main { webhooks.leave() }
      suspended.insert(swarm.index)
      service.suspend()
    }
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
    logger.log(.error, "certificate not reloaded", ["reason": fault])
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

  /// Serves until the loop is stopped, closes everything and returns the exit code.
  package func run() throws -> Int32 {
    logger.log(
      .info, "the node is up",
      [
        "node": configuration.node.key.hexadecimal, "cluster": configuration.cluster.digest.short,
        "quic": "\(node.links.transport.boundAddresses.map(\.description))",
        "api": "\(configuration.settings.apiListen.host):\(http.port)",
      ])
    let reload = configuration.settings.apiTLS.map { _ in { [unowned self] in reloadCertificate() }
    }
    _ = try TerminationSignals.watch(on: loop, reload: reload) {
      [loop, logger, service = node.service] signal in

      logger.log(.info, "shutting down", ["signal": "\(signal)"])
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

    // What still waits for room will not get it, and would keep its thread from ending.
    reserve.end()

    try run(nanoseconds: 2_000_000_000) { [loop] in
      node.links.transport.shutdown { loop.stop() }
    }
    node.service?.leaveLoop()
    sockets.stop()
    let closed = node.swarms.map { swarm in Result { try swarm.stop() } }
    if let fatal = node.fatal {
      if DiskSpace.isFull(configuration.dataDirectory) { throw StartError(fatal) }
      return 1
    }
    try node.closeControl()
    for result in closed { try result.get() }
    logger.log(.info, "the node has stopped")
    return 0
  }

  /// Serves the requests that are under way to their end, for at most two seconds.
  private func drain() throws {
    // A swarm that is reopened from here on must not begin new streams.
    node.onSwarmChange = { _ in }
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
