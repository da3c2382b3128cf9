/// A dictionary in parts, for millions of entries on a thread that must never stop.
///
/// A hash table that is full moves all it holds into a larger one, which takes a tenth of a second
/// for a million entries. Here each part does so for itself, and they are full at different times.
/// It cannot be walked, so that no result depends on the order of its entries.
///
/// Public for the same reason as `SortedMap`.
public struct SplitDictionary<Key: Hashable & Sendable, Value: Sendable>: Sendable {
  @inlinable static var partBits: Int { 8 }
  /// The size up to which there is one part, so that a key is hashed once.
  @inlinable static var unsplitMax: Int { 4_096 }

  @usableFromInline var parts: [[Key: Value]]

  /// Makes an empty dictionary.
  @inlinable public init() { parts = [[:]] }

  /// The value of a key; assigning `nil` removes it.
  @inlinable public subscript(key: Key) -> Value? {
    get { parts[part(of: key)][key] }
    _modify {
      if parts.count == 1, parts[0].count >= Self.unsplitMax { split() }
      yield &parts[part(of: key)][key]
    }
  }

  /// Removes the value of a key, and returns it.
  @discardableResult
  @inlinable public mutating func removeValue(forKey key: Key) -> Value? {
    parts[part(of: key)].removeValue(forKey: key)
  }

  @inlinable mutating func split() {
    let whole = parts[0]
    parts = Array(repeating: [:], count: 1 << Self.partBits)
    // order: each entry goes to the part of its key.
    for (key, value) in whole { parts[part(of: key)][key] = value }
  }

  /// Tables take their places from the lower bits of another hash.
  @inlinable func part(of key: Key) -> Int {
    if parts.count == 1 { return 0 }
    var hasher = Hasher()
    key.hash(into: &hasher)
    return Int(UInt(bitPattern: hasher.finalize()) >> UInt(UInt.bitWidth - Self.partBits))
  }
}
