internal import SwarmRuntime
internal import Platform
internal import Configuration
internal import Crypto
internal import Primitives
internal import QUICTransport
internal import Reactor
internal import Records
internal import Telemetry
internal import Wire

/// Connects to the introducer with the ticket's guest key, before the node starts.
///
/// It runs a transport and a loop of its own, so that the guest key never meets the node's.
final class Joiner: VisitingDelegate {
  private let ticket: JoinToken
  private let request: JoinRequest
  private let logger: Logger
  private let loop: EventLoop
  private var requestID: RequestID?
  private var isAdmitted = false
  private var lastReason = "no response"

  private init(_ configuration: NodeConfiguration, _ ticket: JoinToken, _ logger: Logger) throws {
    self.ticket = ticket
    self.logger = logger
    let settings = configuration.settings
    request = JoinRequest(
      cluster: ticket.cluster, guest: NodeID(key: ticket.guestKey.publicKey),
      transportAddress: settings.transportAdvertise.description,
      apiAddress: settings.apiURL,
      signedWith: configuration.nodeKey.signingKey)
    loop = try EventLoop()
  }

  /// Asks to be admitted and waits for the answer, for at most 30 seconds.
  static func join(_ configuration: NodeConfiguration, _ ticket: JoinToken, _ logger: Logger) throws {
    try ticket.checkExpiry(atMilliseconds: SystemClock.wallMilliseconds)
    let joiner = try Joiner(configuration, ticket, logger)
    try joiner.run()
    guard joiner.isAdmitted else {
      throw StartError(
        "node \(ticket.introducer.key.short) at \(ticket.address) did not admit this node: "
          + joiner.lastReason)
    }
    logger.log(.info, "admitted", ["by": ticket.introducer.key.hexadecimal])
  }

  private func run() throws {
    let any = ticket.address.isIPv6 ? "[::]:0" : "0.0.0.0:0"
    guard let bind = SocketAddress(any), let target = SocketAddress(ticket.address.description)
    else { throw StartError("cannot connect to the address in the join token") }
    let quic = QUICConfiguration(
      identitySeed: ticket.guestSeed.bytes, bindAddresses: [bind], jitterSeed: loop.now())
    let transport = try QUICTransport(
      configuration: quic, loop: loop, delegate: self, log: TransportLog.sink(logger))
    loop.schedule(at: loop.now() + 30_000_000_000) { [loop] in loop.stop() }
    transport.connect(to: target, expecting: ticket.introducer.key)
    try loop.run()
    transport.shutdown { [loop] in loop.stop() }
    try loop.run()
  }

  func transport(
    _ transport: QUICTransport, shouldAccept key: PeerKey, role: ConnectionRole
  ) -> Bool {
    key.bytes == ticket.introducer.key.bytes && role == .dialler
  }

  func transport(
    _ transport: QUICTransport, connected id: PeerConnectionID, key: PeerKey,
    address: SocketAddress, role: ConnectionRole
  ) {
    let frame = [RequestKind.join.rawValue] + request.encoded
    if case .sent(let sent) = transport.request(frame, to: id) { requestID = sent }
  }

  func transport(_ transport: QUICTransport, receivedResponse frame: [UInt8], id: RequestID) {
    if id == requestID && frame == [1] { isAdmitted = true }
  }

  func transport(_ transport: QUICTransport, responseEnded id: RequestID, reason: ResponseEnd) {
    switch reason {
    case .complete:
      lastReason = "its response was malformed"
    case .cancelledByPeer:
      lastReason =
        """
        it rejected the request; see its log for the reason, such as a join token that another \
        node has used
        """
    case .timedOut, .tooLarge, .disconnected:
      lastReason = "its response was lost (\(reason)); start again with the same join token"
    }
    loop.stop()
  }

  func transport(
    _ transport: QUICTransport, disconnected id: PeerConnectionID, key: PeerKey,
    reason: DisconnectReason
  ) {
    // The end of the request has said why; what follows is this side hanging up.
    if !isAdmitted && requestID == nil { lastReason = reason.description }
  }

  func transport(
    _ transport: QUICTransport, failedToConnect key: PeerKey, address: SocketAddress,
    reason: DisconnectReason
  ) {
    lastReason = reason.description
    // Nothing that this side can do makes a refused key welcome.
    if case .refusedByPeer = reason {
      lastReason += "; the join token is unknown there or has expired"
      loop.stop()
    }
  }
}
