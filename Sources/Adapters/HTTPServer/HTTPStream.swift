import CMicroHTTPD

/// A streaming response body, such as server-sent events.
///
/// Confined to the server's thread. While nothing is pending, the connection is suspended and a
/// disconnect goes unnoticed until the next write, so idle streams need a heartbeat (a comment line
/// every 15 s for server-sent events).
package final class HTTPStream {
  /// The reason that a stream ended.
  package enum End: Equatable, Sendable {
    /// `close()` was called and everything was sent.
    case finished
    /// The client disconnected or its connection failed.
    case clientLeft
    /// The client read too slowly for `HTTPServerConfiguration.streamBytesMax`.
    case tooSlow
    /// The server stopped.
    case serverStopped
  }

  /// A request to the stream's connection.
  package enum Signal {
    case suspend, resume, abort
  }

  private enum State {
    case open
    case closing
    case aborted
    case ended
  }

  /// Called once when the stream has ended, on the server's thread; do not stop the server in it.
  package var onClosed: ((End) -> Void)?

  /// Called on the server's thread whenever the pending output is drained, so that the owner can
  /// write more.
  package var onDrained: (() -> Void)?

  private let bytesMax: Int
  private var state = State.open
  private var pending: [UInt8] = []
  private var sentCount = 0
  /// Whether the connection waits for `resume`.
  private var isSuspended = false
  private var connection: ((Signal) -> Void)?

  package init(bytesMax: Int, connection: ((Signal) -> Void)?) {
    self.bytesMax = bytesMax
    self.connection = connection
  }

  /// Returns a stream that has already ended.
  static func ended() -> HTTPStream {
    let stream = HTTPStream(bytesMax: 0, connection: nil)
    stream.state = .ended
    return stream
  }

  /// Whether writes still reach the connection.
  package var isOpen: Bool { state == .open }

  /// Bytes written but not yet handed to the connection.
  package var pendingBytes: Int { pending.count - sentCount }

  /// Queues bytes; returns `false` when the stream is closed or this write ends it as too slow.
  @discardableResult
  package func write(_ bytes: [UInt8]) -> Bool {
    guard state == .open else { return false }
    guard pendingBytes + bytes.count <= bytesMax else {
      abandon()
      return false
    }
    pending.append(contentsOf: bytes)
    resume()
    return true
  }

  /// Ends the stream at once as too slow.
  package func abandon() {
    guard state == .open || state == .closing else { return }
    state = .aborted
    pending = []
    sentCount = 0
    connection?(.abort)
    resume()
  }

  /// Ends the body after what has been written.
  package func close() {
    guard state == .open else { return }
    state = .closing
    resume()
  }

  // MARK: The server's side

  /// Wakes the suspended connection; without effect when it is not suspended.
  func resume() {
    guard isSuspended, let connection else { return }
    isSuspended = false
    connection(.resume)
  }

  /// Copies pending bytes out, suspends the connection when there are none, or ends the body with a
  /// negative result.
  package func read(into buffer: UnsafeMutableRawBufferPointer) -> Int {
    if pendingBytes == 0 && state == .open { onDrained?() }
    if pendingBytes > 0 {
      let count = min(pendingBytes, buffer.count)
      pending.withUnsafeBytes { bytes in
        buffer.copyMemory(
          from: UnsafeRawBufferPointer(rebasing: bytes[sentCount..<sentCount + count]))
      }
      sentCount += count
      if sentCount == pending.count {
        pending.removeAll(keepingCapacity: true)
        sentCount = 0
      } else if sentCount > bytesMax / 2 {
        pending.removeFirst(sentCount)
        sentCount = 0
      }
      return count
    }
    switch state {
    case .open:
      guard let connection else { return cmhd_end_with_error() }
      isSuspended = true
      connection(.suspend)
      return 0
    case .closing: return cmhd_end_of_stream()
    case .aborted, .ended: return cmhd_end_with_error()
    }
  }

  /// Marks the stream as ended and returns the reason.
  package func end(isCompleted: Bool, isShutdown: Bool) -> End {
    let end: End =
      switch state {
      case .aborted: .tooSlow
      case .closing where isCompleted: .finished
      case .open, .closing, .ended: isShutdown ? .serverStopped : .clientLeft
      }
    state = .ended
    connection = nil
    isSuspended = false
    return end
  }

  /// Reports the end to the owner, once.
  package func report(_ end: End) {
    let callback = onClosed
    onClosed = nil
    onDrained = nil
    callback?(end)
  }
}
