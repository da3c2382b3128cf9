package import Primitives
package import Telemetry
package import Reactor

/// A connection's identifier, which is never reused.
package struct PeerConnectionID: Hashable, Sendable, CustomStringConvertible {
  let number: UInt64
  /// The number that log lines carry.
  package var description: String { "\(number)" }
}

/// One request on one connection.
package struct RequestID: Hashable, Sendable {
  /// The connection that carries the request.
  package let connection: PeerConnectionID
  let stream: Int64
}

/// The three long-lived channels of a connection, in priority order.
package enum Channel: Hashable, Sendable, CaseIterable {
  /// Frames of the control plane, for which a leader and its followers wait.
  case consensus
  /// Small and urgent frames.
  case control
  /// Bulk frames, which the receiver can hold back.
  case bundles
}

/// This node's role in opening a connection.
package enum ConnectionRole: Hashable, Sendable {
  /// This node dialled.
  case dialler
  /// The other node dialled.
  case acceptor
}

/// The outcome of sending a frame.
package enum SendResult: Hashable, Sendable {
  /// The transport has the frame and will deliver it unless the connection ends.
  case queued
  /// The window is full: hold back until `writable`.
  case full
  /// There is no such connection or request.
  case notConnected
}

/// The outcome of starting a request.
package enum RequestResult: Hashable, Sendable {
  /// The request is in flight.
  case sent(RequestID)
  /// The peer's limit of concurrent requests is reached, or the connection's buffers are full.
  case full
  /// There is no such connection.
  case notConnected
}

/// The reason that a response ended.
package enum ResponseEnd: Hashable, Sendable {
  /// The peer finished it.
  case complete
  /// The peer cancelled it, with an application error code.
  case cancelledByPeer(UInt64)
  /// No frame arrived within the request timeout.
  case timedOut
  /// It exceeded the configured size.
  case tooLarge
  /// The connection ended first.
  case disconnected
}

/// The reason that a connection ended or was never established.
package enum DisconnectReason: Hashable, Sendable, CustomStringConvertible {
  /// The owner closed it.
  case closedHere
  /// The owner aborted it, suspecting that the peer's process or its network path is down.
  case abandoned
  /// The transport shut down.
  case shutDown
  /// The peer closed it, with an application error code and a reason.
  case closedByPeer(code: UInt64, reason: String)
  /// The peer rejected this node's certificate or protocol with a TLS alert.
  case refusedByPeer(alert: UInt64)
  /// This node rejected the peer.
  case refusedHere(String)
  /// The idle timeout expired.
  case idle
  /// The handshake took too long.
  case handshakeTimedOut
  /// The peer sent a stateless reset.
  case reset
  /// Both nodes dialled, and the other connection is kept.
  case duplicate
  /// The same peer made a newer connection.
  case replaced
  /// Another process with the same key is already connected, from this address.
  case keyInUse(at: String)
  /// The peer violated the framing protocol.
  case malformed(String)
  /// The QUIC layer failed: the peer violated the protocol, or memory ran out.
  case protocolFailure(String)
  /// The connection could not even be started.
  case unreachable(String)

  /// One sentence for the log.
  package var description: String {
    switch self {
    case .closedHere: "closed by this node"
    case .abandoned: "aborted by this node"
    case .shutDown: "this node is shutting down"
    case .closedByPeer(let code, let reason): "closed by the peer: code \(code) \(reason)"
    case .refusedByPeer(let alert): "the peer rejected this node: TLS alert \(alert)"
    case .refusedHere(let cause): "rejected by this node: \(cause)"
    case .idle: "idle timeout"
    case .handshakeTimedOut: "the handshake timed out"
    case .reset: "the peer no longer knows the connection"
    case .duplicate: "both nodes dialed, and the other connection was kept"
    case .replaced: "the peer opened a newer connection"
    case .keyInUse(let address): "another process uses the same key, at \(address)"
    case .malformed(let detail): "the peer sent a malformed frame: \(detail)"
    case .protocolFailure(let detail): "QUIC failed: \(detail)"
    case .unreachable(let detail): "could not start: \(detail)"
    }
  }
}

/// Application error codes of CONNECTION_CLOSE, RESET_STREAM and STOP_SENDING.
package enum ApplicationError: UInt64, Sendable {
  /// The owner closed the connection.
  case closed = 0
  /// The node shuts down.
  case shutDown = 1
  /// The other connection of the pair is kept.
  case duplicate = 2
  /// A newer connection replaced this one.
  case replaced = 3
  case malformedFrame = 4
  /// A stream of a kind that does not exist, or one too many of a kind.
  case unknownStream = 5
  case requestCancelled = 6
  /// A response exceeded its size.
  case responseTooLarge = 7
  /// A request timed out.
  case requestTimedOut = 8
  /// Another live process with the same key is connected.
  case keyInUse = 9
}

/// Receives a transport's log lines: level, event, fields.
package typealias QUICLogger = (LogLevel, String, [(String, String)]) -> Void

/// A connection's statistics, for operators.
package struct ConnectionStatistics: Sendable {
  package var key: PeerKey
  /// The peer's current address.
  package var address: SocketAddress
  package var role: ConnectionRole
  package var smoothedRoundTripNanoseconds: UInt64
  package var minimumRoundTripNanoseconds: UInt64
  /// Bytes sent and not yet acknowledged or lost.
  package var bytesInFlight: UInt64
  package var congestionWindowBytes: UInt64
  /// Bytes of frames waiting or unacknowledged.
  package var bufferedBytes: Int
  /// The time since the first datagram after the peer's last packet; 0 if there is none.
  package var unresponsiveNanoseconds: UInt64
}

/// A transport's callbacks to its owner, always on the loop's thread.
///
/// `shouldAccept` and `isShared` run inside the handshake and must only return their decision; all
/// others may call the transport freely.
package protocol QUICTransportDelegate: AnyObject {
  /// Returns whether to accept a peer's key. A dialled peer has already presented the expected one.
  func transport(
    _ transport: QUICTransport, shouldAccept key: PeerKey, role: ConnectionRole
  ) -> Bool
  /// Returns whether several processes may use a key at once. Each inbound connection with such a
  /// key is announced, and none replaces another.
  func transport(_ transport: QUICTransport, isShared key: PeerKey) -> Bool
  /// A connection is confirmed by both sides.
  func transport(
    _ transport: QUICTransport, connected id: PeerConnectionID, key: PeerKey,
    address: SocketAddress, role: ConnectionRole)
  /// A connection that was announced has ended; frames not yet acknowledged may be lost.
  func transport(
    _ transport: QUICTransport, disconnected id: PeerConnectionID, key: PeerKey,
    reason: DisconnectReason)
  /// A peer's host reported its port as unreachable, so its process has probably exited.
  ///
  /// An on-path attacker can forge this ICMP message, so it is only a hint to probe the peer, and
  /// the connection is unaffected. Called at most once per peer and
  /// ``QUICConfiguration/refusalInterval``.
  func transport(_ transport: QUICTransport, refusedBy id: PeerConnectionID, key: PeerKey)
  /// One attempt to reach a peer failed; another follows until `forget`.
  func transport(
    _ transport: QUICTransport, failedToConnect key: PeerKey, address: SocketAddress,
    reason: DisconnectReason)
  /// A frame arrived, in the order of its channel.
  func transport(
    _ transport: QUICTransport, received frame: [UInt8], on channel: Channel,
    from id: PeerConnectionID)
  /// A channel that returned `.full` has drained below half of its window.
  func transport(_ transport: QUICTransport, writable id: PeerConnectionID, channel: Channel)
  /// A datagram arrived.
  func transport(
    _ transport: QUICTransport, receivedDatagram datagram: [UInt8], from id: PeerConnectionID)
  /// A request arrived; reply with `respond`.
  func transport(_ transport: QUICTransport, receivedRequest frame: [UInt8], id: RequestID)
  /// A response that returned `.full` has drained below half of its window.
  func transport(_ transport: QUICTransport, responseWritable id: RequestID)
  /// The peer cancelled a request before its response was complete.
  func transport(_ transport: QUICTransport, requestCancelled id: RequestID)
  /// One frame of a response arrived.
  func transport(_ transport: QUICTransport, receivedResponse frame: [UInt8], id: RequestID)
  /// A response ended; nothing follows.
  func transport(_ transport: QUICTransport, responseEnded id: RequestID, reason: ResponseEnd)
}

extension QUICTransportDelegate {
  /// Shares no key.
  package func transport(_ transport: QUICTransport, isShared key: PeerKey) -> Bool { false }

  /// Ignores the hint.
  package func transport(
    _ transport: QUICTransport, refusedBy id: PeerConnectionID, key: PeerKey
  ) {}
}

/// A node's raw Ed25519 public key (RFC 8032), which identifies it to peers.
package typealias PeerKey = Digest

/// The treatment of a request while its peer is silent, which means that it has acknowledged
/// nothing for several round trips.
package enum SilencePolicy: Sendable {
  /// The request waits for its timeout.
  case wait
  /// The request is not sent, or times out at once. For requests that another peer can serve.
  case fail
}
