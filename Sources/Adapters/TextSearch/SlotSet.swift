/// A bit set that selects texts or vectors of an index.
struct SlotSet: Sendable {
  /// One bit per number, 64 per word, least significant first.
  private(set) var bits: [UInt64]

  private(set) var count = 0

  /// Creates an empty set for numbers below `limit`.
  init(limit: Int) { bits = Array(repeating: 0, count: (limit + 63) / 64) }

  /// Creates the set of numbers below `limit` that satisfy the predicate.
  init(limit: Int, where isIncluded: (Int) -> Bool) {
    self.init(limit: limit)
    for index in bits.indices {
      let first = index * 64
      var word: UInt64 = 0
      for number in first..<min(first + 64, limit) where isIncluded(number) {
        word |= 1 << UInt64(number - first)
      }
      bits[index] = word
      count += word.nonzeroBitCount
    }
  }

  /// Adds a number that is not in the set.
  mutating func insert(_ number: Int) {
    bits[number >> 6] |= 1 << UInt64(number & 63)
    count += 1
  }

  func contains(_ number: Int) -> Bool { bits[number >> 6] >> UInt64(number & 63) & 1 == 1 }

  /// Calls `body` with each number in ascending order.
  func forEach(_ body: (Int) -> Void) {
    for (index, word) in bits.enumerated() {
      var remaining = word
      while remaining != 0 {
        body(index * 64 + remaining.trailingZeroBitCount)
        remaining &= remaining - 1
      }
    }
  }
}
