/// A sharded dictionary for millions of entries on a thread that must not stall.
///
/// Rehashing a million entries takes about 100 ms. Here each shard rehashes separately, at a
/// different time. There is no iteration, so no result can depend on hash order.
///
/// Public for the same reason as `SortedMap`.
public struct ShardedDictionary<Key: Hashable & Sendable, Value: Sendable>: Sendable {
  @inlinable static var shardBits: Int { 8 }
  /// The size up to which there is one shard, so that a key is hashed once.
  @inlinable static var unshardedMax: Int { 4_096 }

  @usableFromInline var shards: [[Key: Value]]

  /// Makes an empty dictionary.
  @inlinable public init() { shards = [[:]] }

  /// The value of a key; assigning `nil` removes it.
  @inlinable public subscript(key: Key) -> Value? {
    get { shards[shard(of: key)][key] }
    _modify {
      if shards.count == 1, shards[0].count >= Self.unshardedMax { split() }
      yield &shards[shard(of: key)][key]
    }
  }

  /// Removes the value of a key, and returns it.
  @discardableResult
  @inlinable public mutating func removeValue(forKey key: Key) -> Value? {
    shards[shard(of: key)].removeValue(forKey: key)
  }

  @inlinable mutating func split() {
    let entries = shards[0]
    shards = Array(repeating: [:], count: 1 << Self.shardBits)
    // order: each entry goes to the shard of its key.
    for (key, value) in entries { shards[shard(of: key)][key] = value }
  }

  /// Uses the high bits; each shard picks buckets by the low bits of a different hash.
  @inlinable func shard(of key: Key) -> Int {
    if shards.count == 1 { return 0 }
    var hasher = Hasher()
    key.hash(into: &hasher)
    return Int(UInt(bitPattern: hasher.finalize()) >> UInt(UInt.bitWidth - Self.shardBits))
  }
}
