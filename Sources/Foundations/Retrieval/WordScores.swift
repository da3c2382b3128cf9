/// The BM25 score accumulators of a query. They are reused, since allocating one per text would
/// take longer than most queries.
package struct WordScores: Sendable {
  /// The score of each slot; 0 without a common term.
  package private(set) var scores: [UInt32] = []

  /// The slots with a score, each once.
  package private(set) var scoredSlots: [UInt32] = []

  /// Cached term weights before IDF, indexed by `length class << 4 | frequency`; 0 if not computed
  /// yet.
  private var impacts = [UInt32](repeating: 0, count: 4_096)
  /// The average length of the texts, in 16ths.
  private var averageLength = 0

  /// The score of an average-length text that contains every query term once.
  private var idealScore: UInt64 = 0

  package init() {}

  /// Returns a slot's score in millionths of `idealScore`; short texts and repeated terms reach up
  /// to 2.2 times that.
  package func coverage(of slot: Int) -> UInt32 {
    UInt32(UInt64(scores[slot]) * 1_000_000 / max(1, idealScore))
  }

  /// Resets the scores for a new query. `averageLength` is the average length in 16ths.
  mutating func begin(texts: Int, averageLength: Int) {
    for slot in scoredSlots { scores[Int(slot)] = 0 }
    scoredSlots.removeAll(keepingCapacity: true)
    idealScore = 0
    if scores.count < texts {
      // Over-allocates, so that a growing or slightly larger index does not reallocate every time.
      scores = Array(repeating: 0, count: texts + texts / 4)
    }
    guard averageLength != self.averageLength else { return }
    self.averageLength = averageLength
    for index in impacts.indices { impacts[index] = 0 }
  }

  /// Returns the BM25 term weight before IDF for an index of `impacts`; at most 140.
  static func impact(_ index: Int, averageLength: Int) -> UInt32 {
    let length = LengthClass.length(UInt8(index >> 4))
    let count = index & 15
    let impact = 36_045 * count / (256 * count + 77 + 230 * 16 * length / averageLength)
    // BM25 values a term in a very long text as if it were absent (Lv and Zhai, "Lower-bounding
    // term frequency normalization", 2011), so below half of the usual 64 it falls more slowly.
    return UInt32(max(impact, 24 + impact / 4))
  }

  /// Accumulates the scores of one term. A score is at most 256 terms of 29 * 256 * 140.
  mutating func add(_ postings: [UInt32], _ lengths: [UInt8], idf: UInt32) {
    // `impact` of one occurrence at the average length.
    idealScore += UInt64(idf) * 64
    // Unsafe pointers, since this is the hot loop of queries on large indexes.
    scores.withUnsafeMutableBufferPointer { scores in
      impacts.withUnsafeMutableBufferPointer { impacts in
        lengths.withUnsafeBufferPointer { lengths in
          for posting in postings {
            let slot = Int(posting >> 4)
            let index = Int(lengths[slot]) << 4 | Int(posting & 15)
            if impacts[index] == 0 {
              impacts[index] = Self.impact(index, averageLength: averageLength)
            }
            if scores[slot] == 0 { scoredSlots.append(posting >> 4) }
            scores[slot] &+= idf &* impacts[index]
          }
        }
      }
    }
  }
}
