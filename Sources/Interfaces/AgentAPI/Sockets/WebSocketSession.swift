/// One conversation over a WebSocket, as a handler leads it on the node's loop.
package protocol WebSocketSession: AnyObject {
  /// Takes a text message, whole and in UTF-8.
  func received(_ text: [UInt8])
  /// The connection has ended, whoever ended it; nothing more can be sent.
  func ended()
}

/// The other end of a conversation, which reads and writes on a thread of its own.
package protocol SocketLine: AnyObject {
  /// Sends a text message after all earlier ones. What is sent to a client that has left is
  /// dropped.
  func send(_ text: [UInt8])
  /// Bytes that were sent and not yet taken by the client, as far as the node's loop has heard.
  var pendingBytes: Int { get }
  /// Called whenever the client has taken everything.
  var onDrained: (() -> Void)? { get set }
  /// Ends the connection behind what was sent, with a code of RFC 6455 section 7.4.
  func close(_ code: UInt16, _ reason: String)
}
