package import WebSockets

/// Lines that are sent the same, each text made once.
///
/// Whoever reads too slowly leaves it behind a text with a mark, and can go on from there.
package protocol BroadcastGroup: AnyObject {
  /// Sends a text to everybody; false when that is enough until `onReady` is called.
  func send(_ text: [UInt8], mark: String?) -> Bool
  /// Called when there is room for more again.
  var onReady: (() -> Void)? { get set }
  /// Called when a line has left because it is behind, with its seat and the mark of the last text
  /// that it was sent. The line's `onDrained` is called once its client has read that.
  var onBehind: ((_ seat: UInt64, _ mark: String) -> Void)? { get set }
  /// Takes a line in: it gets what is sent from now on. No two seats have one number.
  func admit(_ line: any SocketLine, seat: UInt64)
  /// Lets a line go.
  func dismiss(_ line: any SocketLine)
  /// Lets everybody go.
  func end()
}

extension WebSocket: SocketLine {}

extension WebSocketGroup: BroadcastGroup {
  package func admit(_ line: any SocketLine, seat: UInt64) {
    if let socket = line as? WebSocket { add(socket, member: seat) }
  }

  package func dismiss(_ line: any SocketLine) {
    if let socket = line as? WebSocket { remove(socket) }
  }
}
