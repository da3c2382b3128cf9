package import Platform

/// A node's memory budget for requests and responses, across all protocols.
///
/// Work whose size is known or bounded reserves its bytes before it starts. A response is charged
/// until it has been sent. Confined to the thread of the node's loop.
package final class ByteBudget {
  /// Messages up to this size are not counted: the limits on connections bound them, and they are
  /// still served when large ones have used up the budget.
  package static let smallBytes = 16 << 10

  package let limit: Int
  /// The bytes that are reserved or charged.
  package private(set) var used = 0
  /// Called after bytes were released, by observer.
  package var onReleased = ObjectMap<() -> Void>()

  package init(limit: Int = 128 << 20) { self.limit = limit }

  /// Reserves bytes, unless less than `headroom` would be left.
  package func reserve(_ count: Int, headroom: Int = 0) -> Bool {
    guard used + count + headroom <= limit else { return false }
    used += count
    return true
  }

  /// Accounts for bytes that are already allocated, even beyond the limit.
  package func charge(_ count: Int) { used += count }

  /// Releases bytes that were reserved or charged.
  package func release(_ count: Int) {
    precondition(count <= used, "\(count) bytes are released of \(used)")
    used -= count
    if count > 0 { for observer in onReleased.values { observer() } }
  }
}
