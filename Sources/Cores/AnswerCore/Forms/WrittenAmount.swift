/// A number as written, with its currency prefix and the remaining text: `€5`, `5 km`, `-$5`,
/// `12A`, `minus two`.
struct WrittenAmount {
  /// The currency before the number.
  let currency: MeasureUnit?
  /// The parsed number.
  let reading: WrittenNumber.Reading
  /// The number's original digits and separators.
  let literal: [UInt8]
  let isSpelledOut: Bool
  /// The unconsumed text.
  private(set) var rest: ArraySlice<UInt8>
  /// Whether a space precedes `rest`.
  private(set) var hasSpace: Bool

  /// Parses the amount at the start of a text; `nil` if there is none.
  init?(_ text: ArraySlice<UInt8>) {
    let isNumberPart = { (byte: UInt8) in ASCII.isDigit(byte) || ".+-".utf8.contains(byte) }
    let unsigned =
      BareText.rest(of: text, after: "minus ") ?? BareText.rest(of: text, after: "negative ")
    // `-$5` is `$-5`; `- $5` may be a list item.
    let second = text.dropFirst().first
    let isMinusFirst =
      unsigned != nil || text.first == 0x2d && second != 0x20 && second.map(isNumberPart) == false
    let body = unsigned ?? (isMinusFirst ? text.dropFirst() : text)
    let word = NumberWords.parse(body)
    let sign: ArraySlice<UInt8> = word == nil ? body.prefix { !isNumberPart($0) } : []
    let number = body.dropFirst(sign.count)
    guard !number.isEmpty else { return nil }
    isSpelledOut = word != nil
    currency = sign.isEmpty ? nil : MeasureUnit(currency: BareText.trimmed(sign))
    let found =
      word.map { (reading: .number($0.number), rest: $0.rest) } ?? WrittenNumber.parse(number)
    guard sign.isEmpty == (currency == nil), !isMinusFirst || number.first != 0x2d,
      let (found, end) = found
    else { return nil }
    switch found {
    case .ambiguous: reading = .ambiguous
    case .number(var value):
      value.isNegative = value.isNegative || isMinusFirst
      reading = .number(value)
    }
    let digits = number[..<end.startIndex].drop { $0 == 0x2b }
    literal = (isMinusFirst ? [0x2d] : []) + digits
    rest = BareText.trimmed(end)
    hasSpace = end.first == 0x20
  }

  /// Strips a leading hedge such as `about`.
  static func withoutHedge(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    for hedge in hedges {
      if let rest = BareText.rest(of: text, after: hedge) { return BareText.trimmed(rest) }
    }
    return text
  }

  private static let hedges: [StaticString] = [
    "about ", "approximately ", "approx. ", "approx ", "around ", "roughly ", "circa ", "ca. ",
    "ca ", "~",
  ]

  // MARK: Suffixes

  /// Consumes an operator and the number after it, as in `10-20` and `7:30`.
  mutating func consumeNumber() -> (sign: UInt8, reading: WrittenNumber.Reading, written: [UInt8])?
  {
    let isTimes = rest.starts(with: "\u{d7}".utf8)
    let next = rest.dropFirst(isTimes ? 2 : 1)
    guard !hasSpace, let sign = rest.first, isTimes || "-:/xX*+^=".utf8.contains(sign),
      next.first.map(ASCII.isDigit) == true, let (found, end) = WrittenNumber.parse(next),
      // `2^2 300` is not 2^2300.
      sign != 0x5e || !next[..<end.startIndex].contains(0x20)
    else { return nil }
    defer { advance(end) }
    return (isTimes || sign == 0x58 ? 0x78 : sign, found, Array(next[..<end.startIndex]))
  }

  /// Consumes the rest of a fraction after its leading integer: `/2`, or ` 1/2`.
  mutating func consumeFraction(of whole: WrittenNumber) -> Fraction? {
    var next = rest
    guard let fraction = Fraction(whole, hasSpace: hasSpace, &next) else { return nil }
    advance(next)
    return fraction
  }

  /// Consumes `^6` after a 10, and returns the power of ten that scales the 10.
  mutating func consumePowerOfTen() -> Int? {
    var next = rest.dropFirst()
    guard literal.elementsEqual("10".utf8), !hasSpace, rest.first == 0x5e,
      let power = WrittenAmount.consumeInteger(&next)
    else { return nil }
    advance(next)
    return power - 1
  }

  /// Consumes `e6` or `× 10^6`, if present, and returns the exponent.
  mutating func consumeExponent() -> Int? {
    var next = rest
    if !hasSpace, let letter = next.first, letter | 0x20 == 0x65 {
      next.removeFirst()
      // `7E12C` is not scientific notation.
      guard let power = WrittenAmount.consumeInteger(&next), next.first.map(ASCII.isLetter) != true
      else { return nil }
      advance(next)
      return power
    }
    guard let times = WrittenAmount.times.first(where: { next.starts(with: $0) }) else {
      return nil
    }
    next = BareText.trimmed(next.dropFirst(times.count))
    guard let power = WrittenAmount.consumeBaseTenPower(&next) else { return nil }
    advance(next)
    return power
  }

  private static let times = ["x", "*", "\u{d7}", "\u{b7}", "\u{22c5}"].map { Array($0.utf8) }

  /// Consumes a magnitude such as `million` or `hundred thousand`, if present, and returns its
  /// power of ten. Money may also have an abbreviation, as in `$5M`.
  mutating func consumeMagnitude() -> Int {
    if currency != nil {
      let word = rest.prefix(while: ASCII.isLetter)
      if let zeros = WrittenAmount.magnitudeSuffixes[PlainText.folded(word)]?.count {
        advance(rest.dropFirst(word.count))
        return zeros
      }
    }
    var next = rest
    let power = WrittenAmount.consumeMagnitude(&next)
    if power > 0 { advance(next) }
    return power
  }

  private static let magnitudeSuffixes = WordTable(
    """
    000 k
    000000 m mn mm
    000000000 b bn
    000000000000 t tn
    """)

  private mutating func advance(_ end: ArraySlice<UInt8>) {
    hasSpace = end.first == 0x20
    rest = BareText.trimmed(end)
  }

  /// Consumes a leading `10^6` and returns the exponent.
  private static func consumeBaseTenPower(_ text: inout ArraySlice<UInt8>) -> Int? {
    guard text.starts(with: "10^".utf8) else { return nil }
    var rest = text.dropFirst(3)
    guard let power = consumeInteger(&rest) else { return nil }
    text = rest
    return power
  }

  private static func consumeInteger(_ text: inout ArraySlice<UInt8>) -> Int? {
    var rest = text
    let isNegative = rest.first == 0x2d
    if isNegative || rest.first == 0x2b { rest.removeFirst() }
    let digits = rest.prefix(while: ASCII.isDigit)
    guard !digits.isEmpty else { return nil }
    text = rest.dropFirst(digits.count)
    // Five digits suffice, since longer exponents are out of range anyway.
    let number = digits.prefix(5).reduce(0) { $0 * 10 + Int($1 - 0x30) }
    return isNegative ? -number : number
  }

  /// Consumes a leading `million` or `hundred thousand` and returns its power of ten.
  static func consumeMagnitude(_ text: inout ArraySlice<UInt8>) -> Int {
    var power = 0
    text = BareText.trimmed(text)
    while let (word, exponent) = magnitudes.first(where: { word, _ in
      BareText.rest(of: text, after: word).map { $0.isEmpty || $0.first == 0x20 } == true
    }) {
      text = BareText.trimmed(text.dropFirst(word.utf8CodeUnitCount))
      power += exponent
    }
    return power
  }

  private static let magnitudes: [(StaticString, Int)] = [
    ("hundred", 2), ("thousand", 3), ("lakh", 5), ("million", 6), ("crore", 7), ("billion", 9),
    ("trillion", 12),
  ]
}
