package import HTTPServer

/// A streaming response body that events are written to.
package protocol EventSink: AnyObject {
  /// Whether writes still reach the client.
  var isOpen: Bool { get }
  /// Bytes written but not yet handed to the connection.
  var pendingBytes: Int { get }
  /// Called once when the stream has ended.
  var onClosed: ((HTTPStream.End) -> Void)? { get set }
  /// Called whenever everything written has been handed to the connection.
  var onDrained: (() -> Void)? { get set }
  /// Queues bytes; returns `false` when the stream is closed or this write ends it as too slow.
  @discardableResult
  func write(_ bytes: [UInt8]) -> Bool
  /// Ends the body after the pending bytes.
  func close()
  /// Ends the body at once, because its reader is too slow.
  func abandon()
}

extension HTTPStream: EventSink {}

/// The sink of a stream whose client has been sent elsewhere.
final class ClosedSink: EventSink {
  let isOpen = false
  let pendingBytes = 0
  var onDrained: (() -> Void)?

  var onClosed: ((HTTPStream.End) -> Void)? {
    get { nil }
    set { newValue?(.clientLeft) }
  }

  func write(_ bytes: [UInt8]) -> Bool { false }
  func close() {}
  func abandon() {}
}
