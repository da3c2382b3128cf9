internal import ServiceKit

/// Durations by what tells them apart, which comes with requests: there is a limit to how many
/// histograms that makes.
struct DurationTable<Key: Hashable> {
  /// A histogram for each key, in the order in which they came.
  private(set) var entries: [(key: Key, durations: DurationBuckets)] = []
  private let boundsMicroseconds: [UInt64]
  private let keysMax: Int
  // For lookup alone.
  private var places: [Key: Int] = [:]

  /// Makes a table for `keysMax` keys.
  init(boundsMicroseconds: [UInt64], keysMax: Int) {
    self.boundsMicroseconds = boundsMicroseconds
    self.keysMax = keysMax
  }

  /// Counts a duration. When there is no room for another key it counts for `others`, of which
  /// there may be few.
  mutating func count(microseconds: UInt64, for key: Key, or others: Key) {
    let key = places[key] != nil || places.count < keysMax ? key : others
    let place = places[key] ?? entries.count
    if place == entries.count {
      places[key] = place
      entries.append((key, DurationBuckets(boundsMicroseconds: boundsMicroseconds)))
    }
    entries[place].durations.count(microseconds: microseconds)
  }
}
