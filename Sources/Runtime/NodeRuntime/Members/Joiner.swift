internal import AgentAPI
internal import Configuration
internal import ControlCore
internal import Crypto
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
internal import Wire

/// The first state of a node that is not a member yet. It requests admission from all known members
/// until the join token expires, and reports what stands in the way in its log and at `/ready`.
///
/// It listens on the node's ports, with its own transport, which has the guest key.
final class Joiner: OutboundOnlyDelegate {
  private let configuration: NodeConfiguration
  private let token: JoinToken
  private let logger: Logger
  private let loop: EventLoop
  private let names: [NodeID: String]
  private let startedMilliseconds = SystemClock.wallMilliseconds
  private var dialler: StartupDialler?
  private var pending: (id: RequestID, member: PeerKey)?
  private var attemptCount = 0
  /// Whether the issuer runs a release before 0.9, which knows only the request `join`.
  private var isIssuerOutdated = false
  /// The last failure with each member.
  private var failures: [PeerKey: String] = [:]
  /// The addresses to which the path MTU is too small, with the bytes that pass.
  private var narrowPaths: [String: String] = [:]
  private var loggedStatus: (text: String, nanoseconds: UInt64)?
  private var result: Result<AccessPolicy?, any Error>?

  init(_ configuration: NodeConfiguration, _ token: JoinToken, _ logger: Logger) throws {
    (self.configuration, self.token, self.logger) = (configuration, token, logger)
    (loop, names) = (try EventLoop(), KnownPeers.names(configuration))
  }

  /// Runs until the node is admitted, and returns the access policy that it must enforce. Throws
  /// `SnapshotDownload.Stopped` after a signal.
  func join() throws -> AccessPolicy? {
    let refusal = Files.resolve(NodeConfiguration.refusedFileName, in: configuration.directory)
    try Files.removeIfPresent(refusal)
    var policy = configuration.accessPolicy
    do {
      try token.checkExpiry(atMilliseconds: startedMilliseconds)
      if let offered = try run(), offered.cluster == configuration.cluster,
        offered.supersedes(policy, pinnedKey: configuration.operatorKey)
      {
        policy = offered
      }
    } catch let error where !(error is SnapshotDownload.Stopped) {
      // For `node join`, which cannot read the log of a service.
      try Files.replace(refusal, with: Array("\(error)\n".utf8))
      throw error
    }
    // Before the marker, since no later start reads the join token.
    try policy?.store(in: configuration.directory)
    if !token.isInvitation { try KnownPeers.addIntroducer(of: token, configuration) }
    try NodeStart.markJoined(configuration)
    return policy
  }

  private func run() throws -> AccessPolicy? {
    let own = try NodeStart.transportConfiguration(configuration, seed: loop.now())
    let quic = QUICConfiguration(
      identitySeed: token.guestSeed.bytes, bindAddresses: own.bindAddresses, jitterSeed: loop.now())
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
    dialler = StartupDialler(configuration, transport, loop)
    tick(transport)
    try loop.run()
    transport.shutdown { [loop] in loop.stop() }
    try loop.run()
    return try (result ?? .failure(SnapshotDownload.Stopped())).get()
  }

  private func finish(_ outcome: Result<AccessPolicy?, any Error>) {
    guard result == nil else { return }
    result = outcome
    loop.stop()
  }

  private func refuse(_ reason: String, by member: PeerKey) {
    finish(.failure(StartError("\(label(member)) did not admit this node: \(reason)")))
  }

  private func tick(_ transport: QUICTransport) {
    guard result == nil else { return }
    let (status, now) = (status, SystemClock.wallMilliseconds)
    guard now < token.expiresMilliseconds else {
      return finish(
        .failure(StartError("the invitation has expired before this node was admitted: \(status)")))
    }
    if now >= startedMilliseconds + 3_000,
      loggedStatus.map({
        loop.now() >= $0.nanoseconds + ($0.text == status ? 60_000_000_000 : 5_000_000_000)
      }) ?? true
    {
      loggedStatus = (status, loop.now())
      logger.log(.warning, "this node is not admitted yet", ["reason": status])
    }
    request(transport)
    loop.schedule(at: loop.now() + 1_000_000_000) { [weak self, weak transport] in
      if let transport { self?.tick(transport) }
    }
  }

  /// Asks the connected members in turn.
  private func request(_ transport: QUICTransport) {
    let connections = (dialler?.connections ?? [:]).sorted { $0.key < $1.key }
    guard pending == nil, result == nil, !connections.isEmpty else { return }
    let (member, connection) = connections[attemptCount % connections.count]
    attemptCount += 1
    let request = JoinRequest(
      cluster: token.cluster, guest: NodeID(key: token.guestKey.publicKey),
      transportAddress: configuration.settings.transportAdvertise.description,
      apiAddress: configuration.settings.apiURL, signedWith: configuration.nodeKey.signingKey
    ).encoded
    let frame =
      isIssuerOutdated
      ? [RequestKind.join.rawValue] + request
      : [RequestKind.enroll.rawValue] + request
        + Enrollment(of: configuration.node, by: token.guestKey).encoded
    if case .sent(let id) = transport.request(frame, to: connection) { pending = (id, member) }
  }

  // MARK: Status

  private func label(_ member: PeerKey) -> String {
    names[NodeID(key: member)] ?? "node \(member.short)"
  }

  /// The members' refusals if any is connected, and otherwise why none is.
  private var status: String {
    guard let dialler else { return "starting" }
    let connected = dialler.contacts.filter { dialler.connections[$0.key] != nil }
    var groups: [(reason: String, members: [String])] = []
    for contact in connected.isEmpty ? dialler.contacts : connected {
      let isUnresolved = contact.addresses.allSatisfy { dialler.resolved[$0]?.isEmpty == true }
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
    let condition = ConditionReport(.notAdmitted, status, sinceMilliseconds: startedMilliseconds)
    return AgentAPI.response(
      of: APIProblem(notReady: [condition], atMilliseconds: SystemClock.wallMilliseconds))
  }

  private func explanation(of reason: DisconnectReason, at address: SocketAddress) -> String {
    let listen = configuration.settings.transportListen
    let mtu = QUICConfiguration.packetBytesMin + address.headerBytes
    if let bytes = narrowPaths.removeValue(forKey: address.description).flatMap(Int.init) {
      return "the path MTU is \(bytes + address.headerBytes) bytes; raise it to at least \(mtu)"
    }
    if case .refusedByPeer = reason { return "the join token is unknown there or has expired" }
    if listen.allSatisfy(\.isLoopback), NetworkAddress(address.description)?.isLoopback == false {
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
  { role == .dialler && dialler?.index(of: key) != nil }

  func transport(
    _ transport: QUICTransport, connected id: PeerConnectionID, key: PeerKey,
    address: SocketAddress, role: ConnectionRole
  ) {
    dialler?.connected(key, id)
    failures[key] = nil
    request(transport)
  }

  func transport(
    _ transport: QUICTransport, disconnected id: PeerConnectionID, key: PeerKey,
    reason: DisconnectReason
  ) {
    if dialler?.disconnected(key, id) == true { failures[key] = reason.description }
  }

  func transport(
    _ transport: QUICTransport, failedToConnect key: PeerKey, address: SocketAddress,
    reason: DisconnectReason
  ) {
    let text = explanation(of: reason, at: address)
    failures[key] = text
    dialler?.failed(key, at: address)
    // Any other member may only be lagging.
    if case .refusedByPeer = reason, key == token.introducer.key { refuse(text, by: key) }
  }

  func transport(_ transport: QUICTransport, receivedResponse frame: [UInt8], id: RequestID) {
    guard let member = pending?.member, id == pending?.id else { return }
    // The kind of malformation does not help the operator.
    switch (try? AdmissionReply(decoding: frame)) ?? .deferred("its response was malformed") {
    case .admitted(let policy):
      logger.log(.info, "admitted", ["by": member.hexadecimal])
      finish(.success(policy))
    case .deferred(let reason): failures[member] = reason
    case .refused(let reason): refuse(reason, by: member)
    }
  }

  func transport(_ transport: QUICTransport, responseEnded id: RequestID, reason: ResponseEnd) {
    guard id == pending?.id, let member = pending.take()?.member, reason != .complete else {
      return
    }
    failures[member] = "its response was lost (\(reason))"
    guard case .cancelledByPeer = reason, member == token.introducer.key else { return }
    if isIssuerOutdated {
      return refuse(
        "it rejected the request; see its log for the reason, such as a join token that "
          + "another node has used",
        by: member)
    }
    isIssuerOutdated = true
    request(transport)
  }
}
