/// The number in an answer to a lenient numeric question, in the question's unit.
///
/// Unlike `MeasuredNumber`, it also parses `x = 42`, `42 apples` and `There are 42 apples.`, keeps
/// `1/3` exact, and converts between units that differ by more than a power of ten. A bare form
/// takes only a number, with a unit if that converts to the question's.
struct LenientNumber {
  /// The number; rounded to `RoundedNumber.digitCount` digits if it is non-terminating.
  let value: ExactNumber
  /// The canonical form.
  let canonical: [UInt8]
  /// The known unit that the answer states, if the question has none.
  private(set) var unit: MeasureUnit?
  /// Whether the number was picked from other words.
  private(set) var isInSentence = false
  /// Whether a word that is no known unit follows the number.
  private(set) var hasNoun = false

  /// Parses an answer.
  init(_ text: String, in form: AnswerFormat) throws(AnswerFault) {
    let bare = BareText.bytes(of: LenientNumber.withoutNegativeSpace(PlainText.bytes(of: text)))
    guard !form.isBare else {
      try self.init(alone: bare, in: form)
      return
    }
    do {
      try self.init(amount: LenientNumber.withoutVariable(bare), in: form)
    } catch {
      guard error != .notInteger, error != .ambiguousNumber,
        let amount = WordScanner.soleAmount(in: bare, isStrict: form.readsWholeAnswer)
      else { throw error }
      try self.init(amount: amount, in: form)
      isInSentence = true
    }
  }

  private init(alone text: ArraySlice<UInt8>, in form: AnswerFormat) throws(AnswerFault) {
    guard WrittenAmount.withoutHedge(text).count == text.count else { throw .qualified }
    do {
      try self.init(amount: text, in: form)
    } catch {
      let hasWords = text.contains(0x20) && text.contains(where: ASCII.isDigit)
      throw error == .notNumber && hasWords ? .qualified : error
    }
  }

  private init(amount text: ArraySlice<UInt8>, in form: AnswerFormat) throws(AnswerFault) {
    guard var amount = WrittenAmount(BareText.bytes(of: WrittenAmount.withoutHedge(text))) else {
      throw .notNumber
    }
    let literal = try LenientNumber.number(of: amount, in: form)
    let fraction = amount.consumeFraction(of: literal)
    let exponent = fraction == nil ? amount.consumeExponent() ?? amount.consumePowerOfTen() ?? 0 : 0
    let (ratio, unit) = try LenientNumber.conversion(of: amount, in: form)
    let numerator = fraction.map {
      WrittenNumber(
        isNegative: $0.isNegative, integer: Array(String($0.numerator).utf8), fraction: [])
    }
    guard let parsed = ExactNumber(numerator ?? literal, power: exponent + ratio.power) else {
      throw .notNumber
    }
    let converted = parsed.scaled(by: ratio.numerator, over: ratio.denominator)
    let (number, dividesExactly) = converted.number.scaled(by: 1, over: fraction?.denominator ?? 1)
    let isRepeating = form.toleranceMillionths == 0 && !(converted.isExact && dividesExactly)
    if form.toleranceMillionths > 0 {
      value = number.rounded(toMillionths: form.toleranceMillionths)
    } else {
      value = isRepeating ? number.rounded(toDigits: RoundedNumber.digitCount) : number
    }
    guard form.kind != .integer || value.isInteger && !isRepeating else { throw .notInteger }
    let exact = isRepeating && ratio == UnitRatio() ? fraction.flatMap(LenientNumber.text) : nil
    canonical = exact ?? value.text
    self.unit = unit
    _ = amount.consumeMagnitude()
    hasNoun = unit == nil && !amount.rest.isEmpty
  }

  /// Removes TeX negative spaces, which close the gap after the comma in `70,\!000`.
  private static func withoutNegativeSpace(_ text: [UInt8]) -> [UInt8] {
    var result: [UInt8] = []
    for byte in text {
      if byte == 0x21, result.last == 0x5c { result.removeLast() } else { result.append(byte) }
    }
    return result
  }

  /// Strips a leading `x =`.
  private static func withoutVariable(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    let name = text.prefix { ASCII.isLetter($0) || $0 == 0x5f }
    let rest = BareText.trimmed(text[name.endIndex...])
    guard !name.isEmpty, rest.first == 0x3d || rest.first == 0x7e else { return text }
    return BareText.trimmed(rest.dropFirst())
  }

  /// Returns the written number. For decimal questions, `2.500` is read as a decimal, and so is
  /// `2,5` unless the form is bare.
  private static func number(
    of amount: WrittenAmount, in form: AnswerFormat
  ) throws(AnswerFault) -> WrittenNumber {
    if case .number(let number) = amount.reading { return number }
    let parts = amount.literal.drop { $0 == 0x2d }.split { !ASCII.isDigit($0) }
    let mayBeList = form.isBare && amount.literal.contains(0x2c)
    guard form.kind == .decimal, parts.count == 2, !mayBeList else { throw .ambiguousNumber }
    return WrittenNumber(
      isNegative: amount.literal.first == 0x2d, integer: Array(parts[0]), fraction: Array(parts[1]))
  }

  /// Formats a fraction in lowest terms; `nil` if the result could not be parsed again.
  private static func text(of fraction: Fraction) -> [UInt8]? {
    var (divisor, remainder) = (fraction.numerator, fraction.denominator)
    while remainder > 0 { (divisor, remainder) = (remainder, divisor % remainder) }
    guard fraction.numerator / divisor < 1_000_000 else { return nil }
    let sign = fraction.isNegative ? "-" : ""
    return Array("\(sign)\(fraction.numerator / divisor)/\(fraction.denominator / divisor)".utf8)
  }

  /// Returns the conversion factor to the question's unit, and the answer's unit if the question
  /// has none.
  private static func conversion(
    of amount: WrittenAmount, in form: AnswerFormat
  ) throws(AnswerFault) -> (ratio: UnitRatio, unit: MeasureUnit?) {
    if amount.rest.isEmpty && amount.currency == nil { return (UnitRatio(), nil) }
    let (hasSpace, unit) = (amount.hasSpace, form.unit)
    var (amount, expected) = (amount, PlainText.bytes(of: unit)[...])
    let magnitude = UnitRatio(
      power: amount.consumeMagnitude() - WrittenAmount.consumeMagnitude(&expected))
    let (suffix, currency) = (amount.rest, amount.currency)
    if currency == nil && (suffix.isEmpty || suffix.elementsEqual(expected)) {
      return (magnitude, nil)
    }
    let statedUnit = MeasureUnit(suffix, or: currency)
    guard
      statedUnit != nil
        || currency == nil && hasSpace
          && WordScanner.isNoun(suffix, isStrict: form.readsWholeAnswer)
    else {
      throw .notNumber
    }
    if expected.isEmpty {
      if form.isBare { throw statedUnit == nil ? .qualified : .otherUnit(than: unit) }
      // `2 pi` is a product.
      guard statedUnit?.isPi != true else { throw .notNumber }
      return (magnitude, statedUnit)
    }
    if let expectedUnit = MeasureUnit(expected) {
      guard var ratio = statedUnit?.ratio(to: expectedUnit) else { throw .otherUnit(than: unit) }
      ratio.power += magnitude.power
      return (ratio, nil)
    }
    let stems = [suffix, expected].map { AnswerWord.stem(of: PlainText.folded($0)[...]) }
    guard currency == nil, stems[0] == stems[1] else { throw .otherUnit(than: unit) }
    return (magnitude, nil)
  }
}
