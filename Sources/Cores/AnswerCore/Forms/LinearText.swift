/// Rewrites superscripts, subscripts, circled numbers and vulgar fractions in linear notation, so
/// that the digits of two numbers never merge.
///
/// | Text | Linear form |
/// |---|---|
/// | `10²`, `2ⁿ⁺¹` | `10^2`, `2^(n+1)` |
/// | `1010₂`, `aₙ₊₁`, `CO₂` | `1010_2`, `a_(n+1)`, `CO2` |
/// | `2²3`, `log₂8`, `½3` | `2^2·3`, `log2·8`, `1/2·3` |
/// | `2½`, `42①`, `①42` | `2 1/2`, `42 1`, `1)42` |
enum LinearText {
  /// The typographic position of a character.
  private enum Level { case baseline, raised, lowered, fraction, circled }

  /// Ordinal and title suffixes, which get no `^`: `1ˢᵗ` is `1st`.
  private static let suffixes = [
    "ˢᵗ", "ⁿᵈ", "ʳᵈ", "ᵗʰ", "ᵉ", "ᵉʳ", "ʳᵉ", "ᵒ", "ᵐᵉ", "ˡˡᵉ",
  ].map { $0.unicodeScalars.map(\.value) }

  /// Inserts the operators and separators; NFKC later converts the characters themselves.
  static func scalars(of text: [UInt32]) -> [UInt32] {
    guard text.contains(where: { level(of: $0) != .baseline }) else { return text }
    var result: [UInt32] = []
    result.reserveCapacity(text.count * 2)
    var rest = text[...]
    var previous = Level.baseline
    while let first = rest.first {
      let level = level(of: first)
      let isRun = level == .raised || level == .lowered
      let run = isRun ? rest.prefix { self.level(of: $0) == level } : rest.prefix(1)
      rest = rest.dropFirst(run.count)
      let followsDigit = result.last.map(isDigit) == true
      switch level {
      case .baseline where isDigit(first) && followsDigit && previous != .baseline:
        result.append(0xb7)
      case .baseline: break
      case .raised where isNumerator(run, rest):
        if followsDigit { result.append(0x20) }
      case .raised: if !suffixes.contains(Array(run)) { result.append(0x5e) }
      case .lowered where previous == .baseline && isPlainSubscript(run, after: result.last): break
      case .lowered: result.append(0x5f)
      case .fraction, .circled: if followsDigit { result.append(0x20) }
      }
      let isMarked = isRun && (result.last == 0x5e || result.last == 0x5f)
      let isAtom = !isMarked || self.isAtom(Array(run), before: rest.first)
      result += isAtom ? Array(run) : [0x28] + run + [0x29]
      let next = level == .circled ? rest.first { !isSpace($0) } : nil
      if next.map(isBaselineDigit) == true { result.append(0x29) }
      previous = level
    }
    return result
  }

  /// Whether an exponent or subscript needs no parentheses: one character, an integer, or an ionic
  /// charge at the end of a word.
  static func isAtom(_ part: [UInt32], before next: UInt32?) -> Bool {
    var number = part[...]
    if let first = number.first, isSign(first) {
      number.removeFirst()
    } else if let previous = number.last, isSign(previous), next.map(continuesWord) != true {
      number.removeLast()
    }
    let hasBrackets =
      part.first.map(isOpening) == true && part.last.map(isClosing) == true
      && part.count(where: isOpening) == 1
    return part.count == 1 || hasBrackets || (!number.isEmpty && number.allSatisfy(isDigit))
  }

  // MARK: Character classes

  private static func level(of scalar: UInt32) -> Level {
    switch scalar {
    case 0..<0xb2: .baseline
    case 0xb2, 0xb3, 0xb9, 0x2b0...0x2b8, 0x2e0...0x2e4, 0x1d2c...0x1d2e, 0x1d30...0x1d3a,
      0x1d3c...0x1d4d, 0x1d4f...0x1d61, 0x1d9b...0x1dbf, 0x2070, 0x2071, 0x2074...0x207f:
      .raised
    case 0x1d62...0x1d6a, 0x2080...0x208e, 0x2090...0x209c, 0x2c7c: .lowered
    case 0xbc...0xbe, 0x2150...0x215f, 0x2189: .fraction
    case 0x2460...0x2473, 0x2488...0x249b, 0x24ea, 0x3251...0x325f, 0x32b1...0x32bf: .circled
    // open set: scalars outside the tables
    default: .baseline
    }
  }

  /// Whether superscript digits are the numerator of a fraction such as `¹⁄₂`.
  private static func isNumerator(_ run: ArraySlice<UInt32>, _ rest: ArraySlice<UInt32>) -> Bool {
    guard let slash = rest.first, slash == 0x2f || slash == 0x2044 || slash == 0x2215 else {
      return false
    }
    return rest.dropFirst().first.map(level) == .lowered && run.allSatisfy(isDigit)
  }

  /// Whether subscript digits need no `_`, as in `CO₂`, `(OH)₂` and `¹⁄₂`.
  private static func isPlainSubscript(_ run: ArraySlice<UInt32>, after previous: UInt32?) -> Bool {
    guard let previous, run.allSatisfy(isDigit) else { return false }
    return previous == 0x29 || previous == 0x5d || previous == 0x2f
      || (isAlphanumeric(previous) && !isDigit(previous))
  }

  /// Whether a character is or ends in a digit, at any level.
  private static func isDigit(_ scalar: UInt32) -> Bool {
    switch scalar {
    case 0x30...0x39, 0xb2, 0xb3, 0xb9, 0x2070, 0x2074...0x2079, 0x2080...0x2089: true
    case 0..<0xb2, 0x215f: false
    // open set: scalars outside the tables
    default:
      level(of: scalar) == .fraction || level(of: scalar) == .circled || isBaselineDigit(scalar)
    }
  }

  /// Whether a character is a baseline digit, in any script or style.
  private static func isBaselineDigit(_ scalar: UInt32) -> Bool {
    (0x30...0x39).contains(scalar) || (0xff10...0xff19).contains(scalar)
      || (0x1d7ce...0x1d7ff).contains(scalar) || (0x1fbf0...0x1fbf9).contains(scalar)
      || PlainText.digits[scalar] != nil
  }

  /// Whether a character is a letter or digit; every non-ASCII character counts.
  private static func isAlphanumeric(_ scalar: UInt32) -> Bool {
    scalar >= 0x80 || ASCII.isLetter(UInt8(scalar)) || ASCII.isDigit(UInt8(scalar))
  }

  private static func continuesWord(_ scalar: UInt32) -> Bool {
    scalar < 0x80 ? isAlphanumeric(scalar) : level(of: scalar) != .baseline
  }

  private static func isSpace(_ scalar: UInt32) -> Bool {
    scalar <= 0x20 || scalar == 0xa0 || scalar == 0x3000 || (0x2000...0x200a).contains(scalar)
  }

  private static func isSign(_ scalar: UInt32) -> Bool {
    [0x2b, 0x2d, 0x2212, 0x207a, 0x207b, 0x208a, 0x208b].contains(scalar)
  }

  private static func isOpening(_ scalar: UInt32) -> Bool {
    scalar == 0x28 || scalar == 0x207d || scalar == 0x208d
  }

  private static func isClosing(_ scalar: UInt32) -> Bool {
    scalar == 0x29 || scalar == 0x207e || scalar == 0x208e
  }
}
