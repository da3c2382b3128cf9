/// The canonical form of answers to questions for numbers: the number alone, in the question's
/// unit.
enum MeasuredNumber {
  /// Reads a number with whatever is usually said with it: `about 1.4 billion`, `$5`, `6.02 ×
  /// 10^23`, `2 1/2`, `twelve`.
  static func bytes(of text: String, in form: AnswerFormat) throws(AnswerFault) -> [UInt8] {
    let bare = WrittenAmount.withoutHedge(BareText.bytes(of: PlainText.bytes(of: text)))
    guard var amount = WrittenAmount(BareText.bytes(of: bare)) else { throw .noNumber }
    guard case .number(let written) = amount.reading else { throw .manyNumbers }
    let isRounded = form.toleranceMillionths > 0
    let fraction = amount.takeFraction(of: written)
    let tens = fraction == nil ? amount.takePower() ?? amount.takePowerOfTen() ?? 0 : 0
    let power = try tens + conversion(of: amount, to: form.unit)
    guard
      var exact = fraction.map({ ExactNumber($0, power: power, isRounded: isRounded) })
        ?? ExactNumber(written, power: power)
    else { throw .noNumber }
    if isRounded { exact = exact.rounded(toMillionths: form.toleranceMillionths) }
    guard form.kind != .integer || exact.isWhole else { throw .notWhole }
    return exact.text
  }

  /// The power of ten between what is said behind a number and the question's unit, in which a
  /// number alone is. A magnitude is a part of either: `5 million` is 5 in `million people`.
  private static func conversion(
    of amount: WrittenAmount, to unit: String
  ) throws(AnswerFault) -> Int {
    if amount.rest.isEmpty && amount.currency == nil { return 0 }
    var (amount, asked) = (amount, PlainText.bytes(of: unit)[...])
    let power = amount.takeMagnitude() - WrittenAmount.takeMagnitude(&asked)
    let (said, currency) = (amount.rest, amount.currency)
    if currency == nil && (said.isEmpty || said.elementsEqual(asked)) { return power }
    guard isUnit(said) else { throw .noNumber }
    if let wanted = MeasureUnit(asked) {
      let tens = MeasureUnit(said, or: currency)?.power(in: wanted)
      if let tens { return power + tens }
    } else if currency == nil && PlainText.folded(said) == PlainText.folded(asked) {
      // Nothing is known of this unit that another case would change.
      return power
    }
    throw .otherUnit(than: unit)
  }

  /// Whether what stands behind a number can be a unit. Else it belongs to the number, which was
  /// not understood: `5 to 10`, `one hundred and five`.
  private static func isUnit(_ text: ArraySlice<UInt8>) -> Bool {
    guard let first = text.first else { return true }
    let word = BareText.rest(of: text, after: "and ") ?? text
    let hasNumber = zip(text, text.dropFirst()).contains { $0 == 0x20 && ASCII.isDigit($1) }
    return (ASCII.isLetter(first) || first == 0x24 || first == 0x25) && !hasNumber
      && NumberWords.read(word) == nil
  }
}
