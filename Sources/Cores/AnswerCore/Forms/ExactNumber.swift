/// An arbitrary-precision decimal: its digits times a power of ten.
struct ExactNumber: Equatable {
  /// The range of plausible exponents.
  private static let powers = -400...400

  private(set) var isNegative: Bool
  /// The significant digits, without leading or trailing zeros; empty for zero.
  private(set) var digits: [UInt8]
  private(set) var power: Int

  /// Creates `literal` × 10^`power`; `nil` if the exponent is out of range.
  init?(_ literal: WrittenNumber, power: Int) {
    guard ExactNumber.powers.contains(power) else { return nil }
    self.init(
      literal.isNegative, (literal.integer + literal.fraction).map { $0 - 0x30 },
      power - literal.fraction.count)
  }

  /// Creates a number from digit values 0 to 9 and a power of ten.
  init(_ isNegative: Bool, _ digits: [UInt8], _ power: Int) {
    var significant = digits.drop { $0 == 0 }
    self.power = power
    while significant.last == 0 {
      significant.removeLast()
      self.power += 1
    }
    self.digits = Array(significant)
    if significant.isEmpty { self.power = 0 }
    self.isNegative = isNegative && !significant.isEmpty
  }

  var isInteger: Bool { power >= 0 }

  /// Multiplies by `factor` and divides by `divisor`, both from 1 to 10^17. A non-terminating
  /// quotient is truncated 64 digits after the product's last digit.
  func scaled(by factor: UInt64, over divisor: UInt64) -> (number: ExactNumber, isExact: Bool) {
    // A divisor has fewer than 64 factors of 2 or 5.
    let places = divisor == 1 ? 0 : 64
    var remainder: UInt64 = 0
    let dividend = ExactNumber.product(digits, factor) + Array(repeating: 0, count: places)
    let quotient = dividend.map { digit in
      remainder = remainder * 10 + UInt64(digit)
      defer { remainder %= divisor }
      return UInt8(remainder / divisor)
    }
    return (ExactNumber(isNegative, quotient, power - places), remainder == 0)
  }

  /// Rounds to `count` significant digits, half away from zero.
  func rounded(toDigits count: Int) -> ExactNumber {
    guard digits.count > count else { return self }
    var kept = Array(digits.prefix(count))
    if digits[count] >= 5 { ExactNumber.increment(&kept) }
    return ExactNumber(isNegative, kept, power + digits.count - count)
  }

  /// Rounds to a multiple of `step` millionths, half away from zero.
  ///
  /// Long division, digit by digit: `step` is at most 10^15, so a remainder with its next digit
  /// fits 64 bits.
  func rounded(toMillionths step: UInt64) -> ExactNumber {
    precondition((1...1_000_000_000_000_000).contains(step), "a step of \(step) millionths")
    // The number in millionths, and the first truncated digit.
    var dividend = digits
    var firstDropped: UInt8 = 0
    if power + 6 >= 0 {
      dividend += Array(repeating: 0, count: power + 6)
    } else {
      let kept = digits.count + power + 6
      firstDropped = kept >= 0 ? digits[kept] : 0
      dividend = Array(digits.prefix(max(kept, 0)))
    }
    var remainder: UInt64 = 0
    var quotient = dividend.map { digit in
      remainder = remainder * 10 + UInt64(digit)
      defer { remainder %= step }
      return UInt8(remainder / step)
    }
    if remainder * 2 + (firstDropped >= 5 ? 1 : 0) >= step { ExactNumber.increment(&quotient) }
    return ExactNumber(isNegative, ExactNumber.product(quotient, step), -6)
  }

  private static func increment(_ digits: inout [UInt8]) {
    for index in digits.indices.reversed() {
      if digits[index] < 9 {
        digits[index] += 1
        return
      }
      digits[index] = 0
    }
    digits.insert(1, at: 0)
  }

  private static func product(_ digits: [UInt8], _ factor: UInt64) -> [UInt8] {
    var reversed: [UInt8] = []
    var carry: UInt64 = 0
    for digit in digits.reversed() {
      carry += UInt64(digit) * factor
      reversed.append(UInt8(carry % 10))
      carry /= 10
    }
    while carry > 0 {
      reversed.append(UInt8(carry % 10))
      carry /= 10
    }
    return reversed.reversed()
  }

  /// The number in scientific notation: `-1.2505e3`.
  var scientificText: [UInt8] {
    let mantissa = ExactNumber(isNegative, digits, 1 - digits.count).text
    return digits.isEmpty ? mantissa : mantissa + "e\(power + digits.count - 1)".utf8
  }

  /// The number in plain digits: `-1250.5`.
  var text: [UInt8] {
    var result: [UInt8] = isNegative ? [0x2d] : []
    let plain = digits.map { $0 + 0x30 }
    let integerDigitCount = digits.count + power
    if digits.isEmpty {
      result.append(0x30)
    } else if power >= 0 {
      result += plain + Array(repeating: 0x30, count: power)
    } else if integerDigitCount > 0 {
      result += plain.prefix(integerDigitCount) + [0x2e] + plain.dropFirst(integerDigitCount)
    } else {
      result += [0x30, 0x2e] + Array(repeating: 0x30, count: -integerDigitCount) + plain
    }
    return result
  }
}
