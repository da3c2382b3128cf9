/// Resource limits and timeouts for WebSocket clients.
package struct SocketLimits: Sendable {
  /// The maximum number of open sockets.
  package var socketsMax = 16_384
  /// The maximum size of a client message; a larger one closes the connection with 1009.
  package var messageBytesMax = 64 << 10
  /// The high watermark of a client's output. Above it the client is lagging: it leaves its
  /// broadcast groups, and reads pause until it catches up.
  package var queuedBytesMax = 64 << 10
  /// The hard limit on a client's output; larger than the responses to all the calls that it may
  /// have in flight.
  package var backlogBytesMax = 64 << 20
  /// The limit on one client's input that the owner has not processed; at the limit, reads pause.
  package var unprocessedBytesMax = 64 << 10
  /// The limit on unprocessed input across all clients.
  package var totalUnprocessedBytesMax = 16 << 20
  /// The idle time before a client is pinged; after twice as long it is disconnected.
  package var idleMilliseconds: UInt64 = 20_000
  /// The timeout for a client that does not read its pending output.
  package var stallMilliseconds: UInt64 = 30_000
  /// The timeout for a client's first message.
  package var firstMessageMilliseconds: UInt64 = 10_000
  /// The timeout of a close handshake started by the server.
  package var closingMilliseconds: UInt64 = 5_000

  /// The number of broadcast deliveries per loop iteration.
  static let socketsPerSlice = 256
  /// `SO_SNDBUF` per client, far below the kernel's default.
  static let sendBufferBytes: Int32 = 32 << 10
  /// The accounting overhead per message.
  static let messageOverheadBytes = 64

  package init() {}
}

/// WebSocket close codes (RFC 6455 section 7.4).
package enum CloseCode {
  /// The node is shutting down.
  package static let goingAway: UInt16 = 1001
  /// The client reads too slowly.
  package static let slow: UInt16 = 4008
}

/// The reason that a socket closed.
package enum SocketCloseReason: String, CaseIterable, Sendable {
  /// The client disconnected.
  case left
  /// The client read too slowly.
  case slow
  /// The client was idle for too long.
  case silent
  /// The client violated the protocol.
  case broken
  /// Its owner closed it.
  case closed
}
