internal import AgentAPI
internal import Configuration
internal import HTTPServer
internal import JSONText
internal import Platform
internal import Primitives
internal import QUICTransport
internal import Reactor
internal import Records
internal import ServiceKit
internal import SwarmRuntime
internal import Telemetry

/// An exchange with the members that must finish before a node opens its stores.
protocol StartupTask: AnyObject {
  /// The reason why it has not finished.
  var status: String { get }
  /// Sends the requests that are due. Called every second, and for each new connection.
  func proceed()
  func receive(_ response: [UInt8], from member: PeerKey)
  /// A member has cancelled the request.
  func requestWasRejected(by member: PeerKey)
  /// A member has refused the node's key.
  func keyWasRefused(by member: PeerKey)
  /// Returns the response to a member's request, if it has one.
  func respond(to request: [UInt8], from member: PeerKey) -> [UInt8]?
}

/// The connections of a `StartupTask`, on the node's own ports. Meanwhile it reports what stands
/// in the way in the log and at `/ready`.
final class StartupSession: OutboundOnlyDelegate {
  /// The peers of a session.
  enum Reach {
    /// The known members, which the node dials.
    case contacts
    /// Also whoever dials the node or runs at a seed, such as a member that has joined since.
    case everyone
  }

  /// The last failure with each member.
  var failures: [PeerKey: String] = [:]
  /// The address of each known member that has been connected.
  private(set) var addresses: [PeerKey: SocketAddress] = [:]
  private(set) var dialler: StartupDialler?
  private let configuration: NodeConfiguration
  private let logger: Logger
  private let condition: HealthCondition
  private let reach: Reach
  private let loop: EventLoop
  private let names: [NodeID: String]
  private let startedMilliseconds = SystemClock.wallMilliseconds
  private weak var task: (any StartupTask)?
  private weak var transport: QUICTransport?
  private var pending: [RequestID: PeerKey] = [:]
  /// The addresses to which the path MTU is too small, with the bytes that pass.
  private var narrowPaths: [String: String] = [:]
  private var loggedStatus: (text: String, nanoseconds: UInt64)?
  private var result: Result<Void, any Error>?

  /// Creates a session in which the node reports `condition`.
  init(
    _ configuration: NodeConfiguration, _ logger: Logger, reporting condition: HealthCondition,
    reach: Reach
  ) throws {
    self.configuration = configuration
    self.logger = logger
    self.condition = condition
    self.reach = reach
    loop = try EventLoop()
    names = KnownPeers.names(configuration)
  }

  /// The connected peers, in the order of their keys.
  var connectedPeers: [PeerKey] { dialler?.connections.keys.sorted() ?? [] }
  /// The peers that have yet to respond to a request. Lookup only.
  var awaitedPeers: Set<PeerKey> { Set(pending.values) }

  /// Runs a task under the key of `seed` until it calls `finish`. Throws
  /// `SnapshotDownload.Stopped` after a signal.
  func run(_ task: any StartupTask, as seed: Digest) throws {
    self.task = task
    let own = try NodeStart.transportConfiguration(configuration, seed: loop.now())
    let quic = QUICConfiguration(
      identitySeed: seed.bytes, bindAddresses: own.bindAddresses, jitterSeed: loop.now())
    // The status replaces the transport's warnings, which would repeat with every attempt.
    let transport = try QUICTransport(configuration: quic, loop: loop, delegate: self) {
      [weak self] _, _, fields in
      let values = Dictionary(fields) { $1 }
      if let address = values["address"], let bytes = values["passes"] {
        self?.narrowPaths[address] = bytes
      }
    }
    let http = try HTTPPump(
      loop: loop, configuration: NodeStart.serverConfiguration(configuration, apiConnections: 64)
    ) { [unowned self] in $1.respond(response(to: $0)) }
    let signals = try TerminationSignals.watch(on: loop) { [unowned self] _ in
      finish(.failure(SnapshotDownload.Stopped()))
    }
    defer {
      http.stop()
      loop.deregister(signals)
      dialler = nil
    }
    self.transport = transport
    dialler = StartupDialler(configuration, transport, loop, alwaysDialsSeeds: reach == .everyone)
    tick()
    if result == nil { try loop.run() }
    transport.shutdown { [loop] in loop.stop() }
    try loop.run()
    try (result ?? .failure(SnapshotDownload.Stopped())).get()
  }

  func finish(_ outcome: Result<Void, any Error>) {
    guard result == nil else { return }
    result = outcome
    loop.stop()
  }

  /// Sends a request, if the peer is connected.
  func send(_ request: [UInt8], to peer: PeerKey) {
    guard result == nil, let connection = dialler?.connections[peer],
      case .sent(let id) = transport?.request(request, to: connection)
    else { return }
    pending[id] = peer
  }

  private func tick() {
    guard result == nil, let task else { return }
    logIfDue(task.status)
    task.proceed()
    loop.schedule(at: loop.now() + 1_000_000_000) { [weak self] in self?.tick() }
  }

  // MARK: Status

  private func logIfDue(_ status: String) {
    guard SystemClock.wallMilliseconds >= startedMilliseconds + 3_000 else { return }
    if let last = loggedStatus {
      let pause: UInt64 = last.text == status ? 60_000_000_000 : 5_000_000_000
      guard loop.now() >= last.nanoseconds + pause else { return }
    }
    loggedStatus = (status, loop.now())
    logger.logCondition(condition, status, at: .warning)
  }

  private func record(_ failure: String, for peer: PeerKey) {
    if dialler?.index(of: peer) != nil { failures[peer] = failure }
  }

  func label(_ member: PeerKey) -> String { names[NodeID(key: member)] ?? "node \(member.short)" }

  /// The members' refusals if any is connected, and otherwise why none is.
  var obstacles: String {
    guard let dialler else { return "starting" }
    let connected = dialler.contacts.filter { dialler.connections[$0.key] != nil }
    var groups: [(reason: String, members: [String])] = []
    for contact in connected.isEmpty ? dialler.contacts : connected {
      let lookups = contact.addresses.map { dialler.resolved[$0] }
      let isUnresolved = lookups.allSatisfy { $0?.isEmpty == true }
      let unresolved = "no address of the family of transport.listen is known; check DNS"
      guard let reason = failures[contact.key] ?? (isUnresolved ? unresolved : nil) else {
        continue
      }
      let member = label(contact.key) + (contact.addresses.first.map { " at \($0)" } ?? "")
      if let index = groups.firstIndex(where: { $0.reason == reason }) {
        groups[index].members.append(member)
      } else {
        groups.append((reason, [member]))
      }
    }
    return groups.isEmpty
      ? "contacting the members"
      : groups.prefix(4).map { "\($0.members.prefix(4).joined(separator: ", ")): \($0.reason)" }
        .joined(separator: "; ")
  }

  private func response(to request: HTTPRequest) -> HTTPResponse {
    if request.segments == ["health"] {
      return .json(
        (["status": "alive", "version": .string(NodeProgram.version)] as JSONValue).compact)
    }
    let report = ConditionReport(condition, task?.status, sinceMilliseconds: startedMilliseconds)
    return AgentAPI.response(
      of: APIProblem(notReady: [report], atMilliseconds: SystemClock.wallMilliseconds))
  }

  private func explanation(of reason: DisconnectReason, at address: SocketAddress) -> String {
    let listen = configuration.settings.transportListen
    let mtu = QUICConfiguration.packetBytesMin + address.headerBytes
    if let bytes = narrowPaths.removeValue(forKey: address.description).flatMap(Int.init) {
      return "the path MTU is \(bytes + address.headerBytes) bytes; raise it to at least \(mtu)"
    }
    if case .refusedByPeer = reason { return "the join token is unknown there or has expired" }
    let isPeerRemote = NetworkAddress(address.description)?.isLoopback == false
    if listen.allSatisfy(\.isLoopback), isPeerRemote {
      return
        "unreachable from the loopback address \(listen[0]), which peers cannot reach "
        + "either; set transport.listen and transport.advertise in node.json"
    }
    switch reason {
    case .handshakeTimedOut:
      return
        "no UDP reply; check that it runs, that firewalls pass UDP in both directions, and "
        + "that the path MTU is at least \(mtu) bytes"
    case .unreachable(let detail): return "UDP port unreachable: \(detail)"
    default: return reason.description
    }
  }

  // MARK: The transport

  func transport(_ transport: QUICTransport, shouldAccept key: PeerKey, role: ConnectionRole)
    -> Bool
  {
    switch reach {
    case .contacts: role == .dialler && dialler?.index(of: key) != nil
    case .everyone: key != configuration.node.key
    }
  }

  func transport(
    _ transport: QUICTransport, connected id: PeerConnectionID, key: PeerKey,
    address: SocketAddress, role: ConnectionRole
  ) {
    dialler?.connected(key, id)
    if dialler?.index(of: key) != nil { addresses[key] = address }
    failures[key] = nil
    if result == nil { task?.proceed() }
  }

  func transport(
    _ transport: QUICTransport, disconnected id: PeerConnectionID, key: PeerKey,
    reason: DisconnectReason
  ) {
    if dialler?.disconnected(key, id) ?? false { record(reason.description, for: key) }
  }

  func transport(
    _ transport: QUICTransport, failedToConnect key: PeerKey, address: SocketAddress,
    reason: DisconnectReason
  ) {
    failures[key] = explanation(of: reason, at: address)
    dialler?.failed(key, at: address)
    if case .refusedByPeer = reason { task?.keyWasRefused(by: key) }
  }

  func transport(_ transport: QUICTransport, receivedRequest frame: [UInt8], id: RequestID) {
    guard let key = transport.statistics(id.connection)?.key,
      let response = task?.respond(to: frame, from: key)
    else { return transport.cancel(id) }
    _ = transport.respond(to: id, frame: response, last: true)
  }

  func transport(_ transport: QUICTransport, receivedResponse frame: [UInt8], id: RequestID) {
    if let member = pending.removeValue(forKey: id) { task?.receive(frame, from: member) }
  }

  func transport(_ transport: QUICTransport, responseEnded id: RequestID, reason: ResponseEnd) {
    guard let member = pending.removeValue(forKey: id) else { return }
    record("its response was lost (\(reason))", for: member)
    if case .cancelledByPeer = reason { task?.requestWasRejected(by: member) }
  }
}
