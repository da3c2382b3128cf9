/// The number in an answer to a lenient question for numbers, in the question's unit.
///
/// Beyond `MeasuredNumber` it reads `x = 42`, `42 apples` and `There are 42 apples.`, keeps `1/3`
/// exact, and converts between units that differ by more than a power of ten.
struct LenientNumber {
  /// The number; rounded to `RoundedNumber.digitCount` digits if it has no end.
  let value: ExactNumber
  /// Its canonical key.
  let canonical: [UInt8]
  /// The known unit that was said although the question has none.
  private(set) var unit: MeasureUnit?

  /// Reads an answer.
  init(_ text: String, in form: AnswerFormat) throws(AnswerFault) {
    let bare = BareText.bytes(of: LenientNumber.withoutNegativeSpace(PlainText.bytes(of: text)))
    do {
      try self.init(amount: LenientNumber.withoutVariable(bare), in: form)
    } catch {
      guard error != .notWhole, error != .manyNumbers,
        let amount = WordScanner.soleAmount(in: bare)
      else { throw error }
      try self.init(amount: amount, in: form)
    }
  }

  private init(amount text: ArraySlice<UInt8>, in form: AnswerFormat) throws(AnswerFault) {
    guard var amount = WrittenAmount(BareText.bytes(of: WrittenAmount.withoutHedge(text))) else {
      throw .noNumber
    }
    let written = try LenientNumber.number(of: amount, in: form)
    let fraction = amount.takeFraction(of: written)
    let tens = fraction == nil ? amount.takePower() ?? amount.takePowerOfTen() ?? 0 : 0
    let (ratio, unit) = try LenientNumber.conversion(of: amount, to: form.unit)
    let numerator = fraction.map {
      WrittenNumber(isNegative: $0.isNegative, whole: Array(String($0.above).utf8), fraction: [])
    }
    guard let said = ExactNumber(numerator ?? written, power: tens + ratio.power) else {
      throw .noNumber
    }
    let converted = said.scaled(by: ratio.above, over: ratio.below)
    let (number, isDivided) = converted.number.scaled(by: 1, over: fraction?.below ?? 1)
    let isEndless = form.toleranceMillionths == 0 && !(converted.isExact && isDivided)
    if form.toleranceMillionths > 0 {
      value = number.rounded(toMillionths: form.toleranceMillionths)
    } else {
      value = isEndless ? number.rounded(toDigits: RoundedNumber.digitCount) : number
    }
    guard form.kind != .integer || value.isWhole && !isEndless else { throw .notWhole }
    let exact = isEndless && ratio == UnitRatio() ? fraction.flatMap(LenientNumber.text) : nil
    canonical = exact ?? value.text
    self.unit = unit
  }

  /// TeX sets `70,\!000` to close the gap behind the comma.
  private static func withoutNegativeSpace(_ text: [UInt8]) -> [UInt8] {
    var result: [UInt8] = []
    for byte in text {
      if byte == 0x21, result.last == 0x5c { result.removeLast() } else { result.append(byte) }
    }
    return result
  }

  /// The text after `x =`.
  private static func withoutVariable(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    let name = text.prefix { ASCII.isLetter($0) || $0 == 0x5f }
    let rest = BareText.trimmed(text[name.endIndex...])
    guard !name.isEmpty, rest.first == 0x3d || rest.first == 0x7e else { return text }
    return BareText.trimmed(rest.dropFirst())
  }

  /// The number as it is written. Where fractions are asked for, `2.500` and `2,5` have one.
  private static func number(
    of amount: WrittenAmount, in form: AnswerFormat
  ) throws(AnswerFault) -> WrittenNumber {
    if case .number(let number) = amount.reading { return number }
    let parts = amount.written.drop { $0 == 0x2d }.split { !ASCII.isDigit($0) }
    guard form.kind == .decimal, parts.count == 2 else { throw .manyNumbers }
    return WrittenNumber(
      isNegative: amount.written.first == 0x2d, whole: Array(parts[0]), fraction: Array(parts[1]))
  }

  /// A fraction in its lowest terms; `nil` when that could not be read again.
  private static func text(of fraction: Fraction) -> [UInt8]? {
    var (divisor, rest) = (fraction.above, fraction.below)
    while rest > 0 { (divisor, rest) = (rest, divisor % rest) }
    guard fraction.above / divisor < 1_000_000 else { return nil }
    let sign = fraction.isNegative ? "-" : ""
    return Array("\(sign)\(fraction.above / divisor)/\(fraction.below / divisor)".utf8)
  }

  /// The conversion factor to the question's unit, and its own unit if the question has none.
  private static func conversion(
    of amount: WrittenAmount, to unit: String
  ) throws(AnswerFault) -> (ratio: UnitRatio, unit: MeasureUnit?) {
    if amount.rest.isEmpty && amount.currency == nil { return (UnitRatio(), nil) }
    let isApart = amount.isApart
    var (amount, asked) = (amount, PlainText.bytes(of: unit)[...])
    let magnitude = UnitRatio(power: amount.takeMagnitude() - WrittenAmount.takeMagnitude(&asked))
    let (said, currency) = (amount.rest, amount.currency)
    if currency == nil && (said.isEmpty || said.elementsEqual(asked)) { return (magnitude, nil) }
    let known = MeasureUnit(said, or: currency)
    guard known != nil || currency == nil && isApart && WordScanner.isNoun(said) else {
      throw .noNumber
    }
    if asked.isEmpty {
      // `2 pi` is a product.
      guard known?.isPi != true else { throw .noNumber }
      return (magnitude, known)
    }
    if let wanted = MeasureUnit(asked) {
      guard var ratio = known?.ratio(to: wanted) else { throw .otherUnit(than: unit) }
      ratio.power += magnitude.power
      return (ratio, nil)
    }
    let stems = [said, asked].map { AnswerWord.stem(of: PlainText.folded($0)[...]) }
    guard currency == nil, stems[0] == stems[1] else { throw .otherUnit(than: unit) }
    return (magnitude, nil)
  }
}
