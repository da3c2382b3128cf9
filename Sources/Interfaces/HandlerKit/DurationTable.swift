internal import ServiceKit

/// Duration histograms by key. Keys come from requests, so their number is bounded.
struct DurationTable<Key: Hashable> {
  /// One histogram per key, in insertion order.
  private(set) var entries: [(key: Key, durations: DurationBuckets)] = []
  private let boundsMicroseconds: [UInt64]
  private let keysMax: Int
  // Used only for lookup.
  private var indexByKey: [Key: Int] = [:]

  init(boundsMicroseconds: [UInt64], keysMax: Int) {
    self.boundsMicroseconds = boundsMicroseconds
    self.keysMax = keysMax
  }

  /// Records a duration. If the table is full, a new key counts under `fallback`, which must have
  /// few distinct values.
  mutating func count(microseconds: UInt64, for key: Key, or fallback: Key) {
    let key = indexByKey[key] != nil || indexByKey.count < keysMax ? key : fallback
    let index = indexByKey[key] ?? entries.count
    if index == entries.count {
      indexByKey[key] = index
      entries.append((key, DurationBuckets(boundsMicroseconds: boundsMicroseconds)))
    }
    entries[index].durations.count(microseconds: microseconds)
  }
}
