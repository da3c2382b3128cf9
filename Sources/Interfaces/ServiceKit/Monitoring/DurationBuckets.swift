/// A histogram of durations.
package struct DurationBuckets: Hashable, Sendable {
  /// The upper bounds of all buckets but the last, which has none: ascending, in microseconds.
  package let boundsMicroseconds: [UInt64]
  /// The observations per bucket, not cumulative.
  package private(set) var counts: [UInt64]
  /// The sum of all durations.
  package private(set) var sumMicroseconds: UInt64 = 0

  package init(boundsMicroseconds: [UInt64]) {
    self.boundsMicroseconds = boundsMicroseconds
    counts = Array(repeating: 0, count: boundsMicroseconds.count + 1)
  }

  /// Records a duration.
  package mutating func count(microseconds: UInt64) {
    let index = boundsMicroseconds.firstIndex { microseconds <= $0 } ?? boundsMicroseconds.count
    counts[index] += 1
    // The sum wraps on overflow, which scrapers treat as a counter reset.
    sumMicroseconds &+= microseconds
  }
}
