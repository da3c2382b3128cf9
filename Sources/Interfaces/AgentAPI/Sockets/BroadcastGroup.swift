package import WebSockets

/// A group of sockets that receive the same messages, each encoded once.
///
/// A slow reader is dropped from the group after a message that has a cursor, and can resume from
/// it.
package protocol BroadcastGroup: AnyObject {
  /// Broadcasts a message; returns false to pause the sender until `onReady` is called.
  func send(_ text: [UInt8], cursor: String?) -> Bool
  /// Called when the group accepts messages again.
  var onReady: (() -> Void)? { get set }
  /// Called when a lagging socket is dropped, with its member ID and the cursor of the last message
  /// sent to it. The socket's `onDrained` is called once its client has read that message.
  var onLagging: ((_ member: UInt64, _ cursor: String) -> Void)? { get set }
  /// Adds a socket under a unique ID. It receives all subsequent messages.
  func add(_ connection: any MessageSocket, member: UInt64)
  /// Removes a socket.
  func remove(_ connection: any MessageSocket)
  /// Removes all sockets.
  func end()
}

extension WebSocket: MessageSocket {}

extension WebSocketGroup: BroadcastGroup {
  package func add(_ connection: any MessageSocket, member: UInt64) {
    if let socket = connection as? WebSocket { add(socket, member: member) }
  }

  package func remove(_ connection: any MessageSocket) {
    if let socket = connection as? WebSocket { remove(socket) }
  }
}
