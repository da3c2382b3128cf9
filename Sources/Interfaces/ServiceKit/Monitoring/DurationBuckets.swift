/// How long something took each time, counted in buckets.
package struct DurationBuckets: Hashable, Sendable {
  /// The upper bounds of all buckets but the last, which has none: ascending, in microseconds.
  package let boundsMicroseconds: [UInt64]
  /// How many durations each bucket has that no earlier one has.
  package private(set) var counts: [UInt64]
  /// The sum of all durations.
  package private(set) var sumMicroseconds: UInt64 = 0

  /// Makes empty buckets.
  package init(boundsMicroseconds: [UInt64]) {
    self.boundsMicroseconds = boundsMicroseconds
    counts = Array(repeating: 0, count: boundsMicroseconds.count + 1)
  }

  /// Counts a duration.
  package mutating func count(microseconds: UInt64) {
    let place = boundsMicroseconds.firstIndex { microseconds <= $0 } ?? boundsMicroseconds.count
    counts[place] += 1
    // A counter that is full begins anew, which those who read it know from restarts.
    sumMicroseconds &+= microseconds
  }
}
