internal import JSONText
internal import Platform
internal import Synchronization

/// The state of a request in flight.
final class MCPRequest: Sendable {
  /// The time without data after which a node is considered down. Streams send a keep-alive every
  /// 15 s, and no other request takes much longer.
  private static let idleTimeoutMilliseconds = 60_000

  /// The client's JSON-RPC id.
  let id: JSONValue
  private let cancelled = Atomic(false)
  private let finished = Atomic(false)
  private let lastActivity = Atomic(SystemClock.milliseconds)

  init(id: JSONValue) { self.id = id }

  var isCancelled: Bool { cancelled.load(ordering: .relaxed) }
  var isFinished: Bool { finished.load(ordering: .acquiring) }
  /// Whether the client cancelled the request or the current node timed out.
  var shouldAbort: Bool {
    isCancelled
      || SystemClock.milliseconds - lastActivity.load(ordering: .relaxed)
        > MCPRequest.idleTimeoutMilliseconds
  }

  func cancel() { cancelled.store(true, ordering: .relaxed) }
  func finish() { finished.store(true, ordering: .releasing) }
  /// Restarts the idle timeout, when data arrives or another node is tried.
  func recordActivity() { lastActivity.store(SystemClock.milliseconds, ordering: .relaxed) }
}
