/// A number written as a fraction: `1/2`, `2 1/2`.
struct Fraction {
  let isNegative: Bool
  /// Up to 10^18.
  let above: UInt64
  /// From 1 to 999,999.
  let below: UInt64

  /// Reads the fraction that a whole number begins; `nil` when none comes next.
  init?(_ whole: WrittenNumber, isApart: Bool, _ rest: inout ArraySlice<UInt8>) {
    var next = rest
    let parts = isApart ? WrittenNumber.takeDigits(&next) : []
    guard whole.fraction.isEmpty, whole.whole.count <= 6, isApart != parts.isEmpty,
      next.popFirst() == 0x2f, case let last = WrittenNumber.takeDigits(&next),
      (1...6).contains(last.count), parts.count <= 6, Fraction.number(last) > 0
    else { return nil }
    isNegative = whole.isNegative
    below = Fraction.number(last)
    let first = Fraction.number(whole.whole[...])
    above = isApart ? first * below + Fraction.number(parts) : first
    rest = next
  }

  private static func number(_ digits: ArraySlice<UInt8>) -> UInt64 {
    digits.reduce(0) { $0 * 10 + UInt64($1 - 0x30) }
  }
}

extension ExactNumber {
  /// More than any fraction that ends has, and than rounding looks at.
  private static let places = 24

  /// Takes a fraction times a power of ten; `nil` when it has no end, unless it `isRounded` anyway.
  init?(_ fraction: Fraction, power: Int, isRounded: Bool) {
    var rest: UInt64 = 0
    let dividend = String(fraction.above).utf8 + Array(repeating: 0x30, count: ExactNumber.places)
    var digits = dividend.map { digit in
      rest = rest * 10 + UInt64(digit - 0x30)
      defer { rest %= fraction.below }
      return UInt8(rest / fraction.below) + 0x30
    }
    guard rest == 0 || isRounded else { return nil }
    // What is left is less than any place that counts, but more than nothing.
    digits.append(rest == 0 ? 0x30 : 0x31)
    self.init(
      WrittenNumber(isNegative: fraction.isNegative, whole: digits, fraction: []),
      power: power - ExactNumber.places - 1)
  }
}
