/// What one client may cost, and how long it may take.
package struct SocketLimits: Sendable {
  /// Sockets that may be open.
  package var socketsMax = 16_384
  /// Bytes of a message from a client; a longer one ends the conversation with 1009.
  package var messageBytesMax = 64 << 10
  /// Bytes that wait for a client before it is behind: it leaves its crowds, and is not listened to
  /// until it has read on.
  package var queuedBytesMax = 64 << 10
  /// Bytes that wait for a client at the very most: more than the replies to all the calls that
  /// it may have under way.
  package var backlogBytesMax = 64 << 20
  /// Bytes of messages of one client that the owner has not dealt with; then it is not read from.
  package var unheardBytesMax = 64 << 10
  /// The same of all clients together.
  package var unheardBytesMaxOfAll = 16 << 20
  /// How long a client may be silent before it is asked for a sign of life; after twice that time
  /// it is given up.
  package var silenceMilliseconds: UInt64 = 20_000
  /// How long a client may leave lying what was sent to it.
  package var stallMilliseconds: UInt64 = 30_000
  /// How long a client may take to its first message.
  package var firstTextMilliseconds: UInt64 = 10_000
  /// How long a client may take to end a conversation that was ended here.
  package var closingMilliseconds: UInt64 = 5_000

  /// Sockets that get a broadcast before others have their turn.
  static let sliceCount = 256
  /// Bytes that the kernel buffers for a client: much less than it would by itself.
  static let kernelBytes: Int32 = 32 << 10
  /// What a message costs beside its bytes.
  static let textBytes = 64

  package init() {}
}

/// Codes with which conversations end beside those of RFC 6455 section 7.4.
package enum CloseCode {
  /// The node stops.
  package static let goingAway: UInt16 = 1001
  /// The client reads too slowly.
  package static let slow: UInt16 = 4008
}

/// Why a socket is no more.
package enum SocketEnd: String, CaseIterable, Sendable {
  /// The client left.
  case left
  /// The client read too slowly.
  case slow
  /// The client said nothing, for too long.
  case silent
  /// The client broke the protocol.
  case broken
  /// Its owner closed it.
  case closed
}
