/// The protocol state of one WebSocket, confined to the node's loop.
package protocol WebSocketSession: AnyObject {
  /// Handles a complete UTF-8 text message.
  func received(_ text: [UInt8])
  /// Signals that either side has closed the connection; nothing more can be sent.
  func ended()
}

/// The socket of a session, whose I/O runs on another thread.
package protocol MessageSocket: AnyObject {
  /// Sends a text message, in order. Messages to a disconnected client are dropped.
  func send(_ text: [UInt8])
  /// The bytes sent but not yet consumed by the client, as last reported to the node's loop.
  var pendingBytes: Int { get }
  /// Called whenever no bytes are pending any more.
  var onDrained: (() -> Void)? { get set }
  /// Closes the connection after pending messages, with a code of RFC 6455 section 7.4.
  func close(_ code: UInt16, _ reason: String)
}
