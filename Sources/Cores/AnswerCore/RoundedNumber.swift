internal import Primitives

/// A decimal number with 15 significant digits and the arithmetic that estimates need. It uses only
/// integers, so every node computes the same result.
package struct RoundedNumber: Hashable, Comparable, Sendable {
  /// Significant digits.
  static let digitCount = 15
  private static let mantissas: Range<Int64> = 100_000_000_000_000..<1_000_000_000_000_000
  /// Exponents are clamped to this range.
  private static let exponents = -2_048...2_047

  /// Zero, or a magnitude in `mantissas`.
  private let mantissa: Int64
  private let exponent: Int

  /// Rounds `digits × 10^power`, with ties away from zero.
  package init(_ digits: Int128, power: Int = 0) {
    var (magnitude, power) = (abs(digits), power)
    while magnitude >= RoundedNumber.mantissas.upperBound {
      let isLast = magnitude < 10 * Int128(RoundedNumber.mantissas.upperBound)
      (magnitude, power) = ((magnitude + (isLast ? 5 : 0)) / 10, power + 1)
    }
    while magnitude > 0, magnitude < RoundedNumber.mantissas.lowerBound {
      (magnitude, power) = (magnitude * 10, power - 1)
    }
    mantissa = Int64(digits < 0 ? -magnitude : magnitude)
    let bounds = RoundedNumber.exponents
    exponent = magnitude == 0 ? 0 : min(max(power, bounds.lowerBound), bounds.upperBound)
  }

  init(_ exact: ExactNumber) {
    let rounded = exact.rounded(toDigits: RoundedNumber.digitCount)
    let digits = rounded.digits.reduce(Int128(0)) { $0 * 10 + Int128($1) }
    self.init(rounded.isNegative ? -digits : digits, power: rounded.power)
  }

  /// Decodes `bits`; `nil` for an invalid bit pattern.
  package init?(bits: UInt64) {
    let mantissa = Int64(bitPattern: bits) >> 12
    guard mantissa == 0 || RoundedNumber.mantissas.contains(abs(mantissa)) else { return nil }
    self.init(Int128(mantissa), power: Int(Int64(bitPattern: bits << 52) >> 52))
  }

  /// The mantissa in the upper 52 bits and the exponent in the lower 12, both signed.
  package var bits: UInt64 {
    UInt64(bitPattern: mantissa << 12) | UInt64(truncatingIfNeeded: exponent) & 0xfff
  }

  /// Whether another number is a multiple of this one, up to a sign and a power of ten.
  func mayScale(to other: RoundedNumber) -> Bool {
    guard mantissa != 0 else { return false }
    var digits = mantissa
    while digits.isMultiple(of: 10) { digits /= 10 }
    return other.mantissa.isMultiple(of: digits)
  }

  /// The JSON representation: plain digits unless the number is very large or very small.
  package var text: String {
    let digits = String(mantissa.magnitude).utf8.map { $0 - 0x30 }
    let exact = ExactNumber(mantissa < 0, digits, exponent)
    let isPlain = (-9...21).contains(exponent + RoundedNumber.digitCount)
    return String(decoding: isPlain ? exact.text : exact.scientificText, as: UTF8.self)
  }

  /// Compares numerically.
  package static func < (left: RoundedNumber, right: RoundedNumber) -> Bool {
    let aligned = left.aligned(with: right)
    return aligned.ours < aligned.theirs
  }

  /// A hundredth of the number.
  var asFraction: RoundedNumber { RoundedNumber(Int128(mantissa), power: exponent - 2) }

  /// The weighted mean. The weights must be positive, and their sum below 2^63.
  package static func mean(of samples: [(number: RoundedNumber, weight: Int64)]) -> RoundedNumber {
    let terms = samples.filter { $0.number.mantissa != 0 }
    guard let power = terms.map(\.number.exponent).max() else { return RoundedNumber(0) }
    let sum = terms.reduce(Int128(0)) { sum, term in
      let shift = min(power - term.number.exponent, 19)
      return sum + (0..<shift).reduce(Int128(term.number.mantissa) * 1_000) { digits, _ in
        digits / 10
      } * Int128(term.weight)
    }
    return RoundedNumber(sum / Int128(samples.reduce(0) { $0 + $1.weight }), power: power - 3)
  }

  /// The number halfway to another.
  package func midpoint(to other: RoundedNumber) -> RoundedNumber {
    let (ours, theirs, power) = aligned(with: other)
    return RoundedNumber((ours + theirs) * 5, power: power - 1)
  }

  /// The distance to another number as a fraction of the larger magnitude, in 1/65,536; at most 1.
  package func relativeError(from other: RoundedNumber) -> UInt32 {
    let (ours, theirs, _) = aligned(with: other)
    let larger = max(abs(ours), abs(theirs), 1)
    return UInt32(min(abs(ours - theirs) << 16 / larger, 1 << 16))
  }

  /// Scales both numbers to a common power of ten. The exponent difference is capped at 17.
  private func aligned(with other: RoundedNumber) -> (ours: Int128, theirs: Int128, power: Int) {
    if mantissa == 0 || other.mantissa == 0 {
      return (Int128(mantissa), Int128(other.mantissa), exponent + other.exponent)
    }
    let shift = min(abs(exponent - other.exponent), 17)
    let scale = (0..<shift).reduce(Int128(1)) { scale, _ in scale * 10 }
    return exponent >= other.exponent
      ? (Int128(mantissa) * scale, Int128(other.mantissa), exponent - shift)
      : (Int128(mantissa), Int128(other.mantissa) * scale, other.exponent - shift)
  }
}

/// The answer keys of lenient numeric questions. They embed the number, so that estimates and
/// errors can be computed from keys alone, including for votes and evicted answers.
///
/// ```
/// `RoundedNumber.bits` 8 | hash of the canonical form 5 | hash of the unit, or 0, 2 | type 1
/// ```
enum NumberKey {
  private static let unitMask: UInt64 = 0xff_ff00

  /// The unit of a percentage.
  static let percent: UInt32? = MeasureUnit(Array("%".utf8)[...]).map { $0.hash % 0xffff + 1 }

  static func key(of number: LenientNumber, hash: UInt64, type: AnswerFormat.TypeCode) -> AnswerKey
  {
    let unit = number.unit.map { UInt64($0.hash % 0xffff + 1) } ?? 0
    return AnswerKey(high: RoundedNumber(number.value).bits, low: hash & ~unitMask | unit << 8)
      .tagged(type)
  }

  /// The key of the same number without a unit, and the unit's hash if it has one.
  static func parts(of key: AnswerKey) -> (bare: AnswerKey, unit: UInt32?) {
    let unit = UInt32((key.low & unitMask) >> 8)
    return (AnswerKey(high: key.high, low: key.low & ~unitMask), unit == 0 ? nil : unit)
  }
}

extension AnswerFormat {
  /// Whether answers are numbers that are aggregated into an estimate.
  package var isEstimated: Bool { isLenient && kind.isNumber }

  /// Returns the number embedded in `key`; `nil` unless this format `isEstimated` and the key has
  /// its tag.
  package func number(of key: AnswerKey) -> RoundedNumber? {
    isEstimated && key.tag == keyTag ? key.number : nil
  }
}

extension AnswerKey {
  /// The number in the key of an answer to a question whose form `isEstimated`.
  package var number: RoundedNumber? {
    tag.map(AnswerFormat.init)?.isEstimated == true ? RoundedNumber(bits: high) : nil
  }

  /// The hash of the unit that a numeric answer specifies although its question has none.
  package var unit: UInt32? { NumberKey.parts(of: self).unit }
}
