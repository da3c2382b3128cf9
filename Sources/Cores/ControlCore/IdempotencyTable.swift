internal import Primitives

/// The results of recent operations, by idempotency key. `ControlState` controls their retention.
///
/// Refusals are stored too. Each key has exactly one result, so a client that was rejected through
/// one node cannot see its first attempt, sent through another, take effect later.
struct IdempotencyTable: Sendable {
  struct Entry: Sendable {
    /// The hash of the operation.
    let operation: Digest
    let result: ControlResult
    /// The log index at which it was applied; 0 unless the state `retainsIdempotencyKeys`.
    let index: UInt64
    /// The entry's key in `order`.
    let ordinal: UInt64
  }

  private(set) var entries = ChunkedMap<Identifier<ControlIdempotency>, Entry>()
  /// The keys in arrival order.
  private(set) var order = ChunkedMap<UInt64, Identifier<ControlIdempotency>>()

  subscript(key: Identifier<ControlIdempotency>) -> Entry? { entries[key] }

  /// Inserts a key, which must be new.
  mutating func insert(
    _ key: Identifier<ControlIdempotency>, operation: Digest, result: ControlResult, index: UInt64
  ) {
    let ordinal = order.last.map { $0.key + 1 } ?? 0
    let position = entries.search(key)
    entries.insert(
      key, Entry(operation: operation, result: result, index: index, ordinal: ordinal),
      at: position)
    order.append(ordinal, key)
  }

  /// Evicts the oldest keys until at most `count` remain.
  mutating func trim(to count: Int) {
    while order.count > count { evictOldest() }
  }

  mutating func evictOldest() {
    if let oldest = order.popFirst() { entries.removeValue(forKey: oldest.value) }
  }
}
