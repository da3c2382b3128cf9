/// A number written as a fraction: `1/2`, `2 1/2`.
struct Fraction {
  let isNegative: Bool
  /// Up to 10^18.
  let numerator: UInt64
  /// From 1 to 999,999.
  let denominator: UInt64

  /// Parses the rest of a fraction after its leading integer; `nil` if none follows.
  init?(_ whole: WrittenNumber, hasSpace: Bool, _ rest: inout ArraySlice<UInt8>) {
    var next = rest
    let numeratorDigits = hasSpace ? WrittenNumber.consumeDigits(&next) : []
    guard whole.fraction.isEmpty, whole.integer.count <= 6, hasSpace != numeratorDigits.isEmpty,
      next.popFirst() == 0x2f, case let denominatorDigits = WrittenNumber.consumeDigits(&next),
      (1...6).contains(denominatorDigits.count), numeratorDigits.count <= 6,
      Fraction.number(denominatorDigits) > 0
    else { return nil }
    isNegative = whole.isNegative
    denominator = Fraction.number(denominatorDigits)
    let first = Fraction.number(whole.integer[...])
    numerator = hasSpace ? first * denominator + Fraction.number(numeratorDigits) : first
    rest = next
  }

  private static func number(_ digits: ArraySlice<UInt8>) -> UInt64 {
    digits.reduce(0) { $0 * 10 + UInt64($1 - 0x30) }
  }
}

extension ExactNumber {
  /// More decimal places than any terminating fraction has, or than rounding inspects.
  private static let decimalPlaces = 24

  /// Creates `fraction` × 10^`power`; `nil` if it is non-terminating, unless `isRounded` is set.
  init?(_ fraction: Fraction, power: Int, isRounded: Bool) {
    var rest: UInt64 = 0
    let dividend =
      String(fraction.numerator).utf8 + Array(repeating: 0x30, count: ExactNumber.decimalPlaces)
    var digits = dividend.map { digit in
      rest = rest * 10 + UInt64(digit - 0x30)
      defer { rest %= fraction.denominator }
      return UInt8(rest / fraction.denominator) + 0x30
    }
    guard rest == 0 || isRounded else { return nil }
    // A sticky digit records a nonzero remainder.
    digits.append(rest == 0 ? 0x30 : 0x31)
    self.init(
      WrittenNumber(isNegative: fraction.isNegative, integer: digits, fraction: []),
      power: power - ExactNumber.decimalPlaces - 1)
  }
}
