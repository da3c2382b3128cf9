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

/// A client that requests admission from the introducer (the node that issued the join token),
/// using the token's temporary guest key, before the node starts.
///
/// It runs its own transport and event loop, to keep the guest key separate from the node's key.
final class Joiner: OutboundOnlyDelegate {
  private let joinToken: JoinToken
  private let request: JoinRequest
  private let logger: Logger
  private let loop: EventLoop
  private var requestID: RequestID?
  private var isAdmitted = false
  private var lastReason = "no response"

  private init(_ configuration: NodeConfiguration, _ joinToken: JoinToken, _ logger: Logger) throws
  {
    self.joinToken = joinToken
    self.logger = logger
    let settings = configuration.settings
    request = JoinRequest(
      cluster: joinToken.cluster, guest: NodeID(key: joinToken.guestKey.publicKey),
      transportAddress: settings.transportAdvertise.description,
      apiAddress: settings.apiURL,
      signedWith: configuration.nodeKey.signingKey)
    loop = try EventLoop()
  }

  /// Requests admission, and waits at most 30 seconds for the response.
  static func join(_ configuration: NodeConfiguration, _ joinToken: JoinToken, _ logger: Logger)
    throws
  {
    try joinToken.checkExpiry(atMilliseconds: SystemClock.wallMilliseconds)
    let joiner = try Joiner(configuration, joinToken, logger)
    try joiner.run()
    guard joiner.isAdmitted else {
      throw StartError(
        "node \(joinToken.introducer.key.short) at \(joinToken.address) did not admit this node: "
          + joiner.lastReason)
    }
    logger.log(.info, "admitted", ["by": joinToken.introducer.key.hexadecimal])
  }

  private func run() throws {
    let wildcard = joinToken.address.isIPv6 ? "[::]:0" : "0.0.0.0:0"
    guard let bind = SocketAddress(wildcard),
      let target = SocketAddress(joinToken.address.description)
    else { throw StartError("cannot connect to the address in the join token") }
    let quic = QUICConfiguration(
      identitySeed: joinToken.guestSeed.bytes, bindAddresses: [bind], jitterSeed: loop.now())
    let transport = try QUICTransport(
      configuration: quic, loop: loop, delegate: self, log: TransportLog.sink(logger))
    loop.schedule(at: loop.now() + 30_000_000_000) { [loop] in loop.stop() }
    transport.connect(to: target, expecting: joinToken.introducer.key)
    try loop.run()
    transport.shutdown { [loop] in loop.stop() }
    try loop.run()
  }

  func transport(
    _ transport: QUICTransport, shouldAccept key: PeerKey, role: ConnectionRole
  ) -> Bool {
    key.bytes == joinToken.introducer.key.bytes && role == .dialler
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
    // Once a request was sent, the end of its response sets the reason; any later disconnect was
    // initiated by this node.
    if !isAdmitted && requestID == nil { lastReason = reason.description }
  }

  func transport(
    _ transport: QUICTransport, failedToConnect key: PeerKey, address: SocketAddress,
    reason: DisconnectReason
  ) {
    lastReason = reason.description
    // Retrying with a rejected key cannot succeed.
    if case .refusedByPeer = reason {
      lastReason += "; the join token is unknown there or has expired"
      loop.stop()
    }
  }
}
