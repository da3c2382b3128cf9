/// Unicode normalization to UTF-8, the first step of every canonical form except that of choices.
///
/// The result is in NFKC, without invisible characters; quotes, dashes, punctuation and digits of
/// all scripts are mapped to ASCII; and whitespace is collapsed. Digits that NFKC would merge stay
/// separate: `10²` becomes `10^2`, not `102`; see `LinearText`.
enum PlainText {
  /// The length at which normalized text is truncated. Only hundreds of ligatures can reach it:
  /// answers are limited to a quarter of it, and a Hangul syllable decomposes into three scalars.
  private static let charactersMax = 4_000
  /// Digits of all scripts, except those that NFKC maps to ASCII.
  static let digits = ScalarMap(UnicodeData.digits)

  static func bytes(of text: String) -> [UInt8] {
    if text.utf8.allSatisfy({ $0 < 0x80 }) {
      return collapsingSpaces(text.utf8.lazy.map(UInt32.init))
    }
    let linear = LinearText.scalars(of: visible(text))
    return collapsingSpaces(
      Normalization.normalized(linear, .nfkc, limit: charactersMax).lazy
        .map { $0 < 0x80 ? $0 : plain($0) })
  }

  /// Returns the case-folded text.
  static func folded(_ text: some Sequence<UInt8>) -> [UInt8] {
    var result = Array(text)
    if result.allSatisfy({ $0 < 0x80 }) {
      for index in result.indices where ASCII.isUppercase(result[index]) { result[index] += 32 }
      return result
    }
    var folded: [UInt32] = []
    for scalar in Normalization.folded(
      String(decoding: result, as: UTF8.self).unicodeScalars.map(\.value))
    where scalar != 0x307 || folded.last != 0x69 {
      // Skips a combining dot after an i, wherever it was among other combining marks.
      folded.append(scalar)
    }
    result.removeAll(keepingCapacity: true)
    for scalar in Normalization.normalized(folded, .nfkc) { append(scalar, to: &result) }
    return result
  }

  static func append(_ scalar: UInt32, to result: inout [UInt8]) {
    if scalar < 0x80 {
      result.append(UInt8(scalar))
    } else if let scalar = Unicode.Scalar(scalar) {
      result += UTF8.encode(scalar) ?? UTF8.encodedReplacementCharacter
    }
  }

  // MARK: Steps

  /// Removes invisible characters.
  private static func visible(_ text: String) -> [UInt32] {
    var result: [UInt32] = []
    result.reserveCapacity(text.utf8.count)
    for scalar in text.unicodeScalars where !isInvisible(scalar.value) {
      // `Windows™` is Windows.
      if isTrademarkSign(scalar.value), !result.isEmpty { continue }
      // Lowercasing İ leaves a combining dot behind.
      if scalar.value == 0x307, let last = result.last, last | 0x20 == 0x69 { continue }
      result.append(intended(scalar.value))
    }
    return result
  }

  private static func isTrademarkSign(_ scalar: UInt32) -> Bool {
    scalar == 0xae || scalar == 0x2120 || scalar == 0x2122
  }

  /// Maps a character to its intended meaning where NFKC would not: `´` and `′` to an apostrophe,
  /// `º` to a degree sign, and Turkish İ to I, as other languages write it.
  private static func intended(_ scalar: UInt32) -> UInt32 {
    switch scalar {
    case 0xb4, 0x2032: 0x27
    case 0x2033: 0x22
    case 0xba, 0x2da: 0xb0
    case 0x130: 0x49
    // open set: scalars outside the tables
    default: scalar
    }
  }

  /// Whether a scalar is a `Default_Ignorable_Code_Point`: direction marks, joiners, fillers,
  /// selectors. Tag characters are kept, since they distinguish the flags of England and Scotland.
  private static func isInvisible(_ scalar: UInt32) -> Bool {
    switch scalar {
    case 0xad, 0x34f, 0x61c, 0x115f, 0x1160, 0x17b4, 0x17b5, 0x180b...0x180f, 0x200b...0x200f,
      0x202a...0x202e, 0x2060...0x206f, 0x3164, 0xfe00...0xfe0f, 0xfeff, 0xffa0, 0xfff0...0xfff8,
      0x1bca0...0x1bca3, 0x1d173...0x1d17a, 0xe0100...0xe01ef:
      true
    // open set: scalars outside the tables
    default: false
    }
  }

  /// Maps an NFKC scalar to its ASCII equivalent, if it has one.
  private static func plain(_ scalar: UInt32) -> UInt32 {
    switch scalar {
    case 0x85, 0x1680, 0x2028, 0x2029: 0x20
    case 0x2b9, 0x2bb, 0x2bc, 0x5f3, 0x2018...0x201b, 0x2032, 0x2039, 0x203a: 0x27
    case 0xab, 0xbb, 0x5f4, 0x201c...0x201f, 0x300a...0x300f: 0x22
    case 0x2010...0x2015, 0x2212: 0x2d
    case 0x2044, 0x2215: 0x2f
    case 0x6d4, 0x964, 0x3002: 0x2e
    case 0x66b: 0x2e
    case 0x60c, 0x66c, 0x3001: 0x2c
    case 0x61b: 0x3b
    case 0x61f: 0x3f
    case 0x66a: 0x25
    case 0x2248: 0x7e
    // open set: scalars outside the tables
    default: digits[scalar] ?? scalar
    }
  }

  /// Encodes scalars as UTF-8, collapsing and trimming whitespace.
  private static func collapsingSpaces(_ scalars: some Sequence<UInt32>) -> [UInt8] {
    var result: [UInt8] = []
    result.reserveCapacity(scalars.underestimatedCount)
    var needsSpace = false
    for scalar in scalars {
      if scalar <= 0x20 || scalar == 0x7f {
        needsSpace = !result.isEmpty
        continue
      }
      if needsSpace { result.append(0x20) }
      needsSpace = false
      append(scalar, to: &result)
    }
    return result
  }
}

/// ASCII character classes. Every non-ASCII byte counts as a letter.
enum ASCII {
  static func isDigit(_ byte: UInt8) -> Bool { byte >= 0x30 && byte <= 0x39 }
  static func isUppercase(_ byte: UInt8) -> Bool { byte >= 0x41 && byte <= 0x5a }
  static func isLetter(_ byte: UInt8) -> Bool {
    byte >= 0x80 || isUppercase(byte) || (byte >= 0x61 && byte <= 0x7a)
  }
}
