internal import Crypto
internal import Primitives

/// What tells a free text from others: 256 small numbers, which differ little when the texts do.
///
/// Each word adds its weight to one number in each of eight rows, or takes it away; a hash says
/// where. So does the order of the words that count, as one thing. This is the count sketch of
/// Charikar, Chen and Farach-Colton (2002). The square of the distance between two sketches is
/// about eight times the sum of the squares of the weights in which the texts differ:
///
/// | Texts that differ by | Sum |
/// |---|---|
/// | `the`, or `It is` before all others | 1 each |
/// | `Yes` before all others; a clause that comes first | 9, 10 |
/// | the order of words, another word, or a word more | 32 and more |
///
/// Texts say the same if the sum is below 12. That is a distance and no angle: in a long text, too,
/// one other name is another statement. Parts of words are not compared, since they would bring
/// `Niger` near `Nigeria`. Everything here belongs to the rules, see `AnswerFormat`.
package struct TextFeatures: Hashable, Sendable {
  private static let rowCount = 8
  private static let rowLength = 32
  /// Texts whose distance has a smaller square say the same.
  private static let reach: Int32 = 96

  /// The numbers, row by row.
  package let cells: [Int8]

  /// Reads the text of an answer that has a key; `nil` when the key is none of a free text.
  package init?(of text: String, key: AnswerKey) {
    guard let type = key.tag, AnswerFormat(type).kind == .free else { return nil }
    let words = ShortText.words(
      of: AnswerFormat(type).isLenient ? AnswerTags.content(of: text) : text)
    let hash = AnswerKey(truncating: Blake2b.hash([type.rawValue] + words, .answerKey))
    guard hash.tagged(type) == key else { return nil }
    self.init(words: words)
  }

  /// Reads a text in its canonical form.
  private init(words text: [UInt8]) {
    var sums = [Int32](repeating: 0, count: TextFeatures.rowCount * TextFeatures.rowLength)
    let statement = TextStatement(text)
    for word in statement.words { TextFeatures.add(word.hash, word.weight, to: &sums) }
    TextFeatures.add(statement.order, TextWord.full, to: &sums)
    if let moved = statement.moved { TextFeatures.add(moved, TextStatement.move, to: &sums) }
    cells = sums.map { Int8(clamping: $0) }
  }

  /// Whether two texts say the same.
  package func isNear(_ other: TextFeatures) -> Bool { squaredDistance(to: other) != nil }

  /// The square of the distance to a text that says the same; `nil` when it does not.
  func squaredDistance(to other: TextFeatures) -> Int32? {
    var sum: Int32 = 0
    // Most texts differ in the first row.
    for start in stride(from: 0, to: cells.count, by: TextFeatures.rowLength) {
      for place in start..<(start + TextFeatures.rowLength) {
        let difference = Int32(cells[place]) - Int32(other.cells[place])
        // Cannot wrap: 32 squares of at most 255 and what is left of `reach`.
        sum &+= difference &* difference
      }
      if sum >= TextFeatures.reach { return nil }
    }
    return sum
  }

  /// How near a text is that says the same, in millionths: the part of both that they share.
  func nearnessMillionths(to other: TextFeatures) -> UInt32 {
    guard let distance = squaredDistance(to: other) else { return 0 }
    let whole = (cells + other.cells).reduce(Int64(0)) { $0 + Int64($1) * Int64($1) }
    // Words can cancel out, so that next to nothing is shared by what differs little.
    return UInt32(max(1_000_000 - Int64(distance) * 1_000_000 / max(whole, 1), 0))
  }

  // MARK: Hashes

  private static func add(_ hash: UInt64, _ weight: Int32, to sums: inout [Int32]) {
    // The last bits of FNV depend on few of the text's: SplitMix64's finalizer.
    var mixed = (hash ^ hash >> 30) &* 0xbf58_476d_1ce4_e5b9
    mixed = (mixed ^ mixed >> 27) &* 0x94d0_49bb_1331_11eb
    mixed ^= mixed >> 31
    for row in 0..<rowCount {
      sums[row * rowLength + Int(mixed & 31)] += mixed & 32 == 0 ? weight : -weight
      mixed >>= 8
    }
  }
}

// MARK: - Keys

extension TextFeatures {
  /// Whether a key can be that of a free text, as one of 128 others can.
  package static func isOfText(_ key: AnswerKey) -> Bool {
    key.tag.map { AnswerFormat($0).kind } == .free
  }
}
