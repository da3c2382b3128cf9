/// What the terms of a question say about each text. Kept from question to question, since making
/// room for all texts would take longer than most answers.
package struct WordScores: Sendable {
  /// The score of each slot; 0 without a common term.
  package private(set) var scores: [UInt32] = []

  /// The slots with a score, each once.
  package private(set) var scored: [UInt32] = []

  /// What a term is worth for each unit of its rarity, by the class of the text's length times 16
  /// and how often it stands there; 0 where nobody has asked yet.
  private var impacts = [UInt32](repeating: 0, count: 4_096)
  /// The average length of the texts, in 16ths.
  private var average = 0

  /// The score of a text of average length that has every term of the question once.
  private var ideal: UInt64 = 0

  package init() {}

  /// The score of a slot in millionths of the ideal; short texts and repetitions reach up to 2.2.
  package func coverage(of slot: Int) -> UInt32 {
    UInt32(UInt64(scores[slot]) * 1_000_000 / max(1, ideal))
  }

  /// Forgets the last question. `average` is the average length in 16ths.
  mutating func begin(texts: Int, average: Int) {
    for slot in scored { scores[Int(slot)] = 0 }
    scored.removeAll(keepingCapacity: true)
    ideal = 0
    if scores.count < texts {
      // Another index may be larger; one that grows is not to be followed step by step.
      scores = Array(repeating: 0, count: texts + texts / 4)
    }
    guard average != self.average else { return }
    self.average = average
    for place in impacts.indices { impacts[place] = 0 }
  }

  /// At most 140.
  static func impact(_ place: Int, average: Int) -> UInt32 {
    let (length, count) = (LengthClass.length(UInt8(place >> 4)), place & 15)
    let impact = 36_045 * count / (256 * count + 77 + 230 * 16 * length / average)
    // BM25 values a term in a very long text as if it were absent (Lv and Zhai, "Lower-bounding
    // term frequency normalization", 2011), so below half of the usual 64 it falls more slowly.
    return UInt32(max(impact, 24 + impact / 4))
  }

  /// Adds what one term is worth. A score is at most 256 terms of 29 * 256 * 140.
  mutating func add(_ postings: [UInt32], _ lengths: [UInt8], rarity: UInt32) {
    // `impact` of one occurrence at the average length.
    ideal += UInt64(rarity) * 64
    // Pointers, since this is where questions of many texts spend their time.
    scores.withUnsafeMutableBufferPointer { scores in
      impacts.withUnsafeMutableBufferPointer { impacts in
        lengths.withUnsafeBufferPointer { lengths in
          for posting in postings {
            let slot = Int(posting >> 4)
            let place = Int(lengths[slot]) << 4 | Int(posting & 15)
            if impacts[place] == 0 { impacts[place] = Self.impact(place, average: average) }
            if scores[slot] == 0 { scored.append(posting >> 4) }
            scores[slot] &+= rarity &* impacts[place]
          }
        }
      }
    }
  }
}
