/// Text that is lowercased, stripped of accents and split into words.
///
/// Any character other than a letter or digit separates words. Scripts without spaces, such as
/// Chinese, Japanese and Thai, yield runs of characters instead. `LetterTable` classifies the
/// characters, so the result is the same on every node, regardless of its standard library.
package struct FoldedText: Sendable {
  /// A contiguous sequence of letters and digits.
  package struct Word: Sendable {
    /// Its range in the text's `bytes`.
    package let bytes: Range<Int>
    /// Whether it is in a script without spaces, and so may be a whole sentence.
    package let isRun: Bool
    /// Its indexes in `parts`, if it is written in camelCase.
    package var parts = 0..<0
    /// A hash of its accented Latin letters; 0 without any.
    var accents: UInt32 = 0
  }

  /// The folded letters and digits in UTF-8; words follow each other without a gap.
  package private(set) var bytes: [UInt8] = []

  package private(set) var words: [Word] = []

  /// The parts of all words in camelCase: `parse`, `http` and `date` of `parseHTTPDate`.
  package private(set) var parts: [Word] = []

  /// Whether it has a letter that only Vietnamese uses, where accents distinguish words.
  private(set) var isVietnamese = false

  /// The start offsets of the current word and of its last part.
  private var start = 0
  private var partStart = 0
  private var isRun = false
  private var accents: UInt32 = 0

  /// Folds and tokenizes a string. O(n).
  package init(_ text: String) {
    let source = Array(text.utf8)
    bytes.reserveCapacity(source.count)
    words.reserveCapacity(source.count / 5 + 1)
    var offset = 0
    while offset < source.count {
      let byte = source[offset]
      if byte < 0x80 {
        if bytes.count > start, Self.beginsPart(source, offset) { endPart() }
        offset += 1
        let letter = LetterTable.ascii[Int(byte)]
        if letter == 0 { endWord() } else { append(letter) }
      } else {
        let scalar = Self.scalar(source, &offset)
        process(LetterTable.letter(scalar))
        recordAccent(of: scalar)
      }
    }
    endWord()
  }

  private mutating func append(_ letter: UInt8) {
    if isRun { endWord() }
    bytes.append(letter)
  }

  private mutating func process(_ letter: LetterTable.Letter) {
    switch letter {
    case .separator: endWord()
    case .mark: return
    case .spaced(let scalar):
      if isRun { endWord() }
      append(scalar: scalar)
    case .unspaced(let scalar):
      if !isRun { endWord() }
      isRun = true
      append(scalar: scalar)
    }
  }

  /// Adds the lowercase form of a letter of the Vietnamese alphabet to the word's `accents`.
  private mutating func recordAccent(of scalar: UInt32) {
    let lowercase: UInt32
    switch scalar {
    case 0xc0...0xd5, 0xd9...0xdd, 0xe0...0xf5, 0xf9...0xfd: lowercase = scalar | 0x20
    case 0x102...0x129, 0x168...0x169: lowercase = scalar | 1
    case 0x1a0...0x1a1, 0x1ea0...0x1ef9: (lowercase, isVietnamese) = (scalar | 1, true)
    case 0x1af...0x1b0: (lowercase, isVietnamese) = (0x1b0, true)
    default: return
    }
    accents = accents &* 31 &+ lowercase
  }

  private mutating func endWord() {
    if partStart > start { endPart() }
    if bytes.count > start {
      let wordParts = (words.last?.parts.upperBound ?? 0)..<parts.count
      words.append(
        Word(bytes: start..<bytes.count, isRun: isRun, parts: wordParts, accents: accents))
    }
    (start, partStart) = (bytes.count, bytes.count)
    (isRun, accents) = (false, 0)
  }

  private mutating func endPart() {
    parts.append(Word(bytes: partStart..<bytes.count, isRun: false))
    partStart = bytes.count
  }

  /// Whether an uppercase letter follows a lowercase one, or starts a word after an acronym. The
  /// latter requires two following lowercase letters, since `URLs` is one word.
  private static func beginsPart(_ source: [UInt8], _ offset: Int) -> Bool {
    func isUppercase(_ offset: Int) -> Bool { (0x41...0x5a).contains(source[offset]) }
    func isLowercase(_ offset: Int) -> Bool {
      offset < source.count && (0x61...0x7a).contains(source[offset])
    }
    guard isUppercase(offset) else { return false }
    if isLowercase(offset - 1) { return true }
    return isUppercase(offset - 1) && isLowercase(offset + 1) && isLowercase(offset + 2)
  }

  private mutating func append(scalar: UInt32) {
    if scalar < 0x80 {
      bytes.append(UInt8(scalar))
    } else if scalar < 0x800 {
      bytes.append(UInt8(0xc0 | scalar >> 6))
      bytes.append(UInt8(0x80 | scalar & 0x3f))
    } else {
      if scalar < 0x1_0000 {
        bytes.append(UInt8(0xe0 | scalar >> 12))
      } else {
        bytes.append(UInt8(0xf0 | scalar >> 18))
        bytes.append(UInt8(0x80 | scalar >> 12 & 0x3f))
      }
      bytes.append(UInt8(0x80 | scalar >> 6 & 0x3f))
      bytes.append(UInt8(0x80 | scalar & 0x3f))
    }
  }

  /// Decodes the scalar at `offset` and advances past it. Strings are valid UTF-8.
  private static func scalar(_ source: [UInt8], _ offset: inout Int) -> UInt32 {
    let first = UInt32(source[offset])
    let count = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4
    var scalar = first & (0x7f >> UInt32(count))
    for next in offset + 1..<offset + count { scalar = scalar << 6 | UInt32(source[next] & 0x3f) }
    offset += count
    return scalar
  }
}
