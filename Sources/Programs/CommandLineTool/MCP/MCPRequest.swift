internal import JSONText
internal import Platform
internal import Synchronization

/// A request that a node is to answer.
final class MCPRequest: Sendable {
  /// Milliseconds without a sign of life after which a node counts as gone. Streams show one every
  /// 15 s, and nothing else takes much longer.
  private static let silenceMax = 60_000

  /// The client's name for it.
  let id: JSONValue
  private let cancelled = Atomic(false)
  private let over = Atomic(false)
  private let heard = Atomic(SystemClock.milliseconds)

  init(id: JSONValue) { self.id = id }

  /// Whether the client wants no answer any more.
  var isCancelled: Bool { cancelled.load(ordering: .relaxed) }
  /// Whether nothing more is done for it.
  var isOver: Bool { over.load(ordering: .acquiring) }
  /// Whether it is of no use to wait longer for the node that was asked.
  var isGivenUp: Bool {
    isCancelled
      || SystemClock.milliseconds - heard.load(ordering: .relaxed) > MCPRequest.silenceMax
  }

  func cancel() { cancelled.store(true, ordering: .relaxed) }
  func finish() { over.store(true, ordering: .releasing) }
  /// Notes a sign of life, or that another node is asked.
  func hear() { heard.store(SystemClock.milliseconds, ordering: .relaxed) }
}
