/// A decimal number of any length: its digits times a power of ten.
struct ExactNumber: Equatable {
  /// Powers of ten beyond which nothing is a number that somebody means.
  private static let powers = -400...400

  private(set) var isNegative: Bool
  /// From the first that is not zero to the last that is not; none for zero.
  private(set) var digits: [UInt8]
  private(set) var power: Int

  /// Takes a number as it was written, times a power of ten; `nil` when that is out of all bounds.
  init?(_ written: WrittenNumber, power: Int) {
    guard ExactNumber.powers.contains(power) else { return nil }
    self.init(
      written.isNegative, (written.whole + written.fraction).map { $0 - 0x30 },
      power - written.fraction.count)
  }

  /// Takes digits as numbers from 0 to 9, times a power of ten.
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

  var isWhole: Bool { power >= 0 }

  /// The number times one factor and divided by another, both from 1 to 10^17. A quotient without
  /// an end is cut off 64 digits after the last one of the product.
  func scaled(by factor: UInt64, over divisor: UInt64) -> (number: ExactNumber, isExact: Bool) {
    // A divisor has fewer than 64 factors 2 or 5.
    let places = divisor == 1 ? 0 : 64
    var rest: UInt64 = 0
    let dividend = ExactNumber.product(digits, factor) + Array(repeating: 0, count: places)
    let quotient = dividend.map { digit in
      rest = rest * 10 + UInt64(digit)
      defer { rest %= divisor }
      return UInt8(rest / divisor)
    }
    return (ExactNumber(isNegative, quotient, power - places), rest == 0)
  }

  /// The nearest number with at most so many digits; halfway the one further from zero.
  func rounded(toDigits count: Int) -> ExactNumber {
    guard digits.count > count else { return self }
    var kept = Array(digits.prefix(count))
    if digits[count] >= 5 { ExactNumber.increment(&kept) }
    return ExactNumber(isNegative, kept, power + digits.count - count)
  }

  /// The nearest multiple of a step in millionths; halfway the one further from zero.
  ///
  /// Long division, digit by digit: `step` is at most 10^15, so a remainder with its next digit
  /// fits 64 bits.
  func rounded(toMillionths step: UInt64) -> ExactNumber {
    precondition((1...1_000_000_000_000_000).contains(step), "a step of \(step) millionths")
    // The number in millionths, and the first digit that is cut off.
    var dividend = digits
    var cut: UInt8 = 0
    if power + 6 >= 0 {
      dividend += Array(repeating: 0, count: power + 6)
    } else {
      let kept = digits.count + power + 6
      cut = kept >= 0 ? digits[kept] : 0
      dividend = Array(digits.prefix(max(kept, 0)))
    }
    var rest: UInt64 = 0
    var quotient = dividend.map { digit in
      rest = rest * 10 + UInt64(digit)
      defer { rest %= step }
      return UInt8(rest / step)
    }
    if rest * 2 + (cut >= 5 ? 1 : 0) >= step { ExactNumber.increment(&quotient) }
    return ExactNumber(isNegative, ExactNumber.product(quotient, step), -6)
  }

  private static func increment(_ digits: inout [UInt8]) {
    for place in digits.indices.reversed() {
      if digits[place] < 9 {
        digits[place] += 1
        return
      }
      digits[place] = 0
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

  /// The number with one digit before the point: `-1.2505e3`.
  var scientificText: [UInt8] {
    let mantissa = ExactNumber(isNegative, digits, 1 - digits.count).text
    return digits.isEmpty ? mantissa : mantissa + "e\(power + digits.count - 1)".utf8
  }

  /// The number in plain digits: `-1250.5`.
  var text: [UInt8] {
    var result: [UInt8] = isNegative ? [0x2d] : []
    let plain = digits.map { $0 + 0x30 }
    let wholeCount = digits.count + power
    if digits.isEmpty {
      result.append(0x30)
    } else if power >= 0 {
      result += plain + Array(repeating: 0x30, count: power)
    } else if wholeCount > 0 {
      result += plain.prefix(wholeCount) + [0x2e] + plain.dropFirst(wholeCount)
    } else {
      result += [0x30, 0x2e] + Array(repeating: 0x30, count: -wholeCount) + plain
    }
    return result
  }
}
