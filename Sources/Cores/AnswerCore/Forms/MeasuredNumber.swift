/// The canonical form of numeric answers: the bare number, in the question's unit.
enum MeasuredNumber {
  /// Parses a number in common notations: `about 1.4 billion`, `$5`, `6.02 × 10^23`, `2 1/2`,
  /// `twelve`.
  static func bytes(of text: String, in form: AnswerFormat) throws(AnswerFault) -> [UInt8] {
    let bare = WrittenAmount.withoutHedge(BareText.bytes(of: PlainText.bytes(of: text)))
    guard var amount = WrittenAmount(BareText.bytes(of: bare)) else { throw .notNumber }
    guard case .number(let literal) = amount.reading else { throw .ambiguousNumber }
    let isRounded = form.toleranceMillionths > 0
    let fraction = amount.consumeFraction(of: literal)
    let exponent = fraction == nil ? amount.consumeExponent() ?? amount.consumePowerOfTen() ?? 0 : 0
    let power = try exponent + conversion(of: amount, to: form.unit)
    guard
      var exact = fraction.map({ ExactNumber($0, power: power, isRounded: isRounded) })
        ?? ExactNumber(literal, power: power)
    else { throw .notNumber }
    if isRounded { exact = exact.rounded(toMillionths: form.toleranceMillionths) }
    guard form.kind != .integer || exact.isInteger else { throw .notInteger }
    return exact.text
  }

  /// Returns the power of ten that converts the answer's unit to the question's, which is the
  /// default. Either may include a magnitude: `5 million` is 5 in `million people`.
  private static func conversion(
    of amount: WrittenAmount, to unit: String
  ) throws(AnswerFault) -> Int {
    if amount.rest.isEmpty && amount.currency == nil { return 0 }
    var (amount, expected) = (amount, PlainText.bytes(of: unit)[...])
    let power = amount.consumeMagnitude() - WrittenAmount.consumeMagnitude(&expected)
    let (suffix, currency) = (amount.rest, amount.currency)
    if currency == nil && (suffix.isEmpty || suffix.elementsEqual(expected)) { return power }
    guard isUnit(suffix) else { throw .notNumber }
    if let expectedUnit = MeasureUnit(expected) {
      let exponent = MeasureUnit(suffix, or: currency)?.power(in: expectedUnit)
      if let exponent { return power + exponent }
    } else if currency == nil && PlainText.folded(suffix) == PlainText.folded(expected) {
      // Unknown units are compared case-insensitively.
      return power
    }
    throw .otherUnit(than: unit)
  }

  /// Whether the text after a number can be a unit. Otherwise it is an unparsed part of the number:
  /// `5 to 10`, `one hundred and five`.
  private static func isUnit(_ text: ArraySlice<UInt8>) -> Bool {
    guard let first = text.first else { return true }
    let word = BareText.rest(of: text, after: "and ") ?? text
    let hasNumber = zip(text, text.dropFirst()).contains { $0 == 0x20 && ASCII.isDigit($1) }
    return (ASCII.isLetter(first) || first == 0x24 || first == 0x25) && !hasNumber
      && NumberWords.parse(word) == nil
  }
}
