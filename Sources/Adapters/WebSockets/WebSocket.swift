/// The owner's handle to a WebSocket, confined to its loop; the socket is on the I/O thread.
package final class WebSocket {
  let id: UInt64
  private weak var server: SocketServer?
  private let onClosed: () -> Void
  private var isClosing = false

  /// Called with each complete UTF-8 text message.
  package var onText: (([UInt8]) -> Void)?
  /// Called once when the connection has been closed by either side.
  package var onEnded: (() -> Void)?
  /// Called whenever the output queue drains, including after removal from a group for lagging.
  package var onDrained: (() -> Void)?
  /// Bytes queued for this client that the I/O thread has not yet reported as written.
  package private(set) var pendingBytes = 0

  init(_ id: UInt64, of server: SocketServer, onClosed: @escaping () -> Void) {
    self.id = id
    self.server = server
    self.onClosed = onClosed
  }

  /// Queues a text message, in order; does nothing once the socket is closing.
  package func send(_ text: [UInt8]) {
    guard !isClosing, let server else { return }
    let frame = Frame.text(text)
    pendingBytes += frame.count
    server.submit(.send(id, frame))
  }

  /// Closes the connection after its pending output, with a code from RFC 6455 section 7.4.
  package func close(_ code: UInt16, _ reason: String) {
    guard !isClosing else { return }
    isClosing = true
    server?.submit(.close(id, code: code, reason: reason))
  }

  func receive(_ text: [UInt8]) {
    if !isClosing { onText?(text) }
  }

  func handleDrained(_ count: Int) {
    pendingBytes -= count
    if pendingBytes == 0, !isClosing { onDrained?() }
  }

  func handleEnded() {
    isClosing = true
    let callback = onEnded
    onText = nil
    onDrained = nil
    onEnded = nil
    callback?()
    onClosed()
  }
}

/// A broadcast group: sockets that receive the same messages, each encoded once.
///
/// Every member receives messages in order. A slow client is removed after a message with a cursor,
/// so that the owner can resume from there at the client's pace.
package final class WebSocketGroup {
  /// The limit on broadcasts in flight; later ones wait at the producer, which can coalesce them.
  private static let inFlightMax = 2

  let id: UInt64
  private weak var server: SocketServer?
  private var inFlight = 0

  /// Called when capacity is available again after `send` returned false.
  package var onReady: (() -> Void)?
  /// Called when a lagging member is removed, with the cursor of the last message sent to it.
  /// `WebSocket.onDrained` follows.
  package var onLagging: ((_ member: UInt64, _ cursor: String) -> Void)?

  init(_ id: UInt64, of server: SocketServer) {
    self.id = id
    self.server = server
  }

  /// Broadcasts a text message; returns false if the caller should wait for `onReady`.
  package func send(_ text: [UInt8], cursor: String?) -> Bool {
    guard let server else { return true }
    inFlight += 1
    server.submit(.broadcast(SocketBroadcast(group: id, frame: Frame.text(text), cursor: cursor)))
    return inFlight < WebSocketGroup.inFlightMax
  }

  /// Adds a socket, which receives all later broadcasts. The owner chooses the member number and
  /// must not reuse it.
  package func add(_ socket: WebSocket, member: UInt64) {
    server?.submit(.join(socket.id, group: id, member: member))
  }

  /// Removes a socket from the group.
  package func remove(_ socket: WebSocket) {
    server?.submit(.leave(socket.id, group: id))
  }

  /// Removes all members and ends the group.
  package func end() {
    server?.end(self)
  }

  func handleSent() {
    inFlight -= 1
    if inFlight == WebSocketGroup.inFlightMax - 1 { onReady?() }
  }
}
