internal import Primitives
import CPlatform
import CQUIC
import Reactor

/// One QUIC connection: the library's object and the streams above it. A connection is *announced*
/// once the transport's owner has been notified of it.
///
/// ```
/// handshaking --confirmed--> announced --close, error, silence--> ended
///      \---------refused, timed out, error------------------------/
/// ```
///
/// The library calls back into this object while it reads, writes or handles a timer. Callbacks
/// only record: events for the owner are queued in the transport and delivered after the library
/// has returned, and closing is deferred, so no callback can free what the library still uses. All
/// pointers handed to the library point to allocated memory, never to stored properties, because a
/// callback may touch any property while the library runs.
final class Connection {
  unowned let transport: QUICTransport
  let id: PeerConnectionID
  let role: ConnectionRole
  let socket: UDPSocket
  /// The local address that the peer dialled; `nil` for an outbound connection, where the kernel
  /// chooses it.
  var source: cplatform_address?
  /// The key that a dialled peer must present.
  let expectedKey: PeerKey?
  /// The key that the peer presented.
  var key: PeerKey?
  /// The process incarnation that the peer presented.
  var incarnation: UInt64 = 0
  var address: SocketAddress
  /// The library's object; `nil` only before `start` and after `release`.
  var raw: OpaquePointer?
  var timer: TimerToken?

  var handshakeCompleted = false
  var handshakeConfirmed = false
  /// The transport has counted the handshake as confirmed.
  var isConfirmed = false
  var isAnnounced = false
  var hasEnded = false
  var isDirty = false
  /// Whether the connection is dirty only because packets arrived.
  var hasOnlyReceived = false
  /// Bytes received since the last flush.
  var ackPendingBytes = 0
  /// Whether those bytes include stream data.
  var hasAckPendingData = false
  /// Bytes sent since the last pacer update.
  var unpacedBytes = 0
  /// The deadline of the delayed ACK; `nil` if none is pending.
  var ackDeadline: UInt64?
  /// A connection from another incarnation of the same peer, waiting while this one is probed for
  /// liveness.
  var contender: Connection?
  /// Whether the peer's earlier incarnation has failed to respond.
  var isOnlyIncarnation = false
  /// The fault injected into this connection's packets.
  var fault: PeerFault?
  /// The time until which relayed packets count as late packets of a removed relay route, and do
  /// not create a new route.
  var staysDirectUntil: UInt64 = 0
  /// The start time of the handshake.
  let startedAt: UInt64
  var announcedAt: UInt64 = 0
  /// Whether a packet has been received from the peer.
  private(set) var hasReceived = false
  var packetSize: PacketSize
  /// Whether the network has reported a path MTU below QUIC's minimum.
  var isPathMTUTooSmall = false
  /// The send time of the first datagram since the peer's last packet; `.max` if there is none.
  var unresponsiveSince = UInt64.max
  /// The earliest time for the next datagram to an unresponsive peer.
  var nextProbeAt: UInt64 = 0
  /// The time at which the peer last acknowledged stream data or sent part of a response.
  var progressedAt: UInt64 = 0
  /// The earliest time to skip the retransmission backoff again.
  var nextSkipAt: UInt64 = 0
  /// The peer is dialled again without delay when this connection ends.
  var redialsImmediately = false
  /// The earliest time to notify the owner again that the peer's host refuses packets.
  var nextRefusalAt: UInt64 = 0
  /// The peer has sent a stateless reset.
  var wasReset = false
  /// The reason that this node rejected the peer's certificate.
  var refusal: String?
  /// A protocol violation found in a callback, handled once the library has returned.
  var violation: (code: ApplicationError, detail: String)?

  var streams: [Int64: Stream] = [:]
  var consensusOut: Stream?
  var controlOut: Stream?
  var bundlesOut: Stream?
  /// The channels that the peer has opened.
  var channelsIn: Set<Channel> = []
  /// Streams that returned `.full` and owe the owner a writable event.
  var fullStreams: [Stream] = []
  /// Request streams that may have data to send, served round-robin.
  var requestRotation: [Stream] = []
  var requestsOutOpen = 0
  /// Streams to reset once the library has returned.
  var pendingResets: [(stream: Int64, code: ApplicationError)] = []
  /// Stream credit to return to the peer, one for each of its streams that closed.
  var bidirectionalCredit = 0
  var bufferedBytes = 0
  var datagrams: [[UInt8]] = []
  /// Bulk waits while this is set.
  var isUrgentOnly = false
  /// Events that occurred before the connection was announced.
  var earlyEvents: [TransportEvent] = []

  var bundlesPaused = false
  /// Flow-control credit held back while paused, and its stream.
  var withheldCredit: UInt64 = 0
  var bundlesInStream: Int64?

  /// The connection IDs that route packets here.
  var identifiers: [ConnectionIdentifier] = []

  init(
    transport: QUICTransport, id: PeerConnectionID, role: ConnectionRole, socket: UDPSocket,
    address: SocketAddress, expectedKey: PeerKey?
  ) {
    self.transport = transport
    self.id = id
    self.role = role
    self.socket = socket
    self.address = address
    self.expectedKey = expectedKey
    startedAt = transport.loop.now()
    packetSize = PacketSize(timeout: transport.configuration.blackHoleTimeout)
    fault = transport.fault(of: self)
  }

  deinit {
    precondition(raw == nil, "connection \(id) was dropped with its library object")
  }

  /// The library's object of a connection that has one.
  var library: OpaquePointer {
    guard let raw else { preconditionFailure("connection \(id) has no library object") }
    return raw
  }

  /// Whether this node dialled an address without knowing the peer's key.
  var isDiscovery: Bool { role == .dialler && expectedKey == nil }

  var owner: UnsafeMutableRawPointer { Unmanaged.passUnretained(self).toOpaque() }

  /// Frees the library's object, and with it the last pointers into the send buffers.
  func release() {
    if let raw { cquic_connection_free(raw) }
    raw = nil
    streams = [:]
    consensusOut = nil
    controlOut = nil
    bundlesOut = nil
    requestRotation = []
    fullStreams = []
  }

  /// Queues an event, or keeps it until the connection is announced.
  func emit(_ event: TransportEvent) {
    if isAnnounced {
      transport.emit(event)
    } else {
      earlyEvents.append(event)
    }
  }

  // MARK: Handshake

  /// Authenticates the peer during the TLS handshake.
  func verify(keyBytes: UnsafePointer<UInt8>?, incarnation: UInt64, problem: Int32) -> Bool {
    guard let keyBytes else {
      refuse(Connection.text(ofProblem: problem))
      return false
    }
    let keyBuffer = UnsafeBufferPointer(start: keyBytes, count: PeerKey.byteCount)
    guard let presentedKey = PeerKey(keyBuffer) else { return false }
    key = presentedKey
    fault = transport.fault(of: self)
    self.incarnation = incarnation
    if presentedKey == transport.key {
      refuse("the peer presented this node's own key")
      if incarnation == transport.incarnation, role == .dialler {
        transport.ownAddresses.insert(address)
      }
    } else if let expectedKey, expectedKey != presentedKey {
      refuse("expected a different key: \(expectedKey)")
    } else if isDiscovery, transport.connection(to: presentedKey) != nil {
      refuse("the peer is already connected")
    } else if !transport.ownerAccepts(presentedKey, role: role) {
      refuse("the key is unknown")
    }
    return refusal == nil
  }

  private func refuse(_ reason: String) {
    refusal = reason
  }

  private static func text(ofProblem problem: Int32) -> String {
    switch problem {
    case CQUIC_CERTIFICATE_MISSING: "no certificate was presented"
    case CQUIC_CERTIFICATE_NOT_ED25519: "the certificate has no Ed25519 key"
    case CQUIC_PROTOCOL_MISMATCH: "a different application protocol was negotiated"
    default: preconditionFailure("certificate problem \(problem) is unknown")
    }
  }

  /// Opens this side's channels; false when the peer does not allow them.
  func openChannels() -> Bool {
    for channel in Channel.allCases {
      let number = cquic_connection_open_unidirectional(library)
      guard number >= 0 else { return false }
      let stream = Stream(id: number, kind: .channelOut(channel))
      stream.append(bytes: [Stream.firstByte(of: channel)])
      bufferedBytes += 1
      streams[number] = stream
      switch channel {
      case .consensus: consensusOut = stream
      case .control: controlOut = stream
      case .bundles: bundlesOut = stream
      }
    }
    return true
  }

  /// The stream of one of this side's channels.
  func outgoing(_ channel: Channel) -> Stream? {
    switch channel {
    case .consensus: consensusOut
    case .control: controlOut
    case .bundles: bundlesOut
    }
  }

  // MARK: Path monitoring

  /// Records the arrival of an authenticated packet.
  func recordPacket(at now: UInt64) {
    hasReceived = true
    unresponsiveSince = .max
    guard packetSize.isRaised else { return }
    packetSize.recordPacket(at: now)
    for stream in streams.values where stream.isUnacknowledged {
      guard packetSize.isStuck(since: stream.progressedAt) else { continue }
      transport.lowerPacketSize(self, to: QUICConfiguration.packetBytesMin)
      return
    }
  }

  // MARK: After the library has returned

  /// Makes the library calls that callbacks deferred.
  func runDeferred() {
    for item in pendingResets {
      cquic_connection_abandon(library, item.stream, item.code.rawValue)
    }
    pendingResets.removeAll(keepingCapacity: true)
    if bidirectionalCredit > 0 {
      cquic_connection_extend_bidirectional_streams(library, bidirectionalCredit)
      bidirectionalCredit = 0
    }
  }

  /// Returns the credit of bundles received while paused.
  func resumeBundles() {
    bundlesPaused = false
    guard withheldCredit > 0, let stream = bundlesInStream else { return }
    cquic_connection_extend_stream(library, stream, withheldCredit)
    withheldCredit = 0
  }

  /// The deadline for confirming the handshake. The library's own timeout ends at local completion,
  /// which the peer may not have seen.
  var handshakeDeadline: UInt64 {
    guard !isConfirmed else { return .max }
    let hasNoResponse = role == .dialler && !hasReceived
    let configuration = transport.configuration
    let timeout = hasNoResponse ? configuration.dialTimeout : .max
    return startedAt &+ min(timeout, configuration.handshakeTimeout)
  }

  /// The earliest deadline of our requests.
  var requestDeadline: UInt64 {
    guard requestsOutOpen > 0 else { return .max }
    let silence = silenceDeadline
    var earliest = UInt64.max
    for stream in streams.values where stream.kind == .requestOut && !stream.hasEnded {
      earliest = min(earliest, deadline(of: stream, silence: silence))
    }
    return earliest
  }

  private func deadline(of request: Stream, silence: UInt64) -> UInt64 {
    switch request.silencePolicy {
    case .wait: request.deadline
    case .fail: min(request.deadline, silence)
    }
  }

  /// Fails the outbound requests that have timed out.
  func expireRequests(at now: UInt64) {
    guard requestsOutOpen > 0 else { return }
    let silence = silenceDeadline
    let expired = streams.values.filter {
      $0.kind == .requestOut && !$0.hasEnded && deadline(of: $0, silence: silence) <= now
    }
    for stream in expired.sorted(by: { $0.id < $1.id }) {
      endRequest(stream, .timedOut, code: .requestTimedOut)
    }
  }

  /// Reports the end of an outbound request, and resets its stream if `code` is given.
  func endRequest(_ stream: Stream, _ end: ResponseEnd, code: ApplicationError?) {
    guard !stream.hasEnded else { return }
    stream.hasEnded = true
    emit(.responseEnded(RequestID(connection: id, stream: stream.id), end))
    if let code { pendingResets.append((stream.id, code)) }
  }
}
