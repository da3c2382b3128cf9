internal import Primitives

/// Integer logarithms for scaling timeouts with the cluster size.
enum Scale {
  /// Returns log10 of a number from 1 to 10,000, in 1,024ths, rounded down.
  ///
  /// Division yields the integer part. Each fractional bit comes from squaring the mantissa and
  /// comparing it with ten. Eight decimals are kept, so that squares fit 64 bits.
  static func decimalLogarithm(_ number: UInt64) -> UInt64 {
    precondition((1...10_000).contains(number), "the logarithm of \(number) is undefined")
    let one: UInt64 = 100_000_000
    var mantissa = number * one
    var result: UInt64 = 0
    while mantissa >= 10 * one {
      mantissa /= 10
      result += 1
    }
    for _ in 0..<10 {
      mantissa = mantissa * mantissa / one
      result *= 2
      if mantissa >= 10 * one {
        mantissa /= 10
        result += 1
      }
    }
    return result
  }

  /// Returns log10 rounded up and clamped to 1...6: 1 for 10, and 2 for 11.
  static func decimalDigits(_ number: Int) -> Int {
    var digits = 1
    var power = 10
    while power < number && digits < 6 {
      power *= 10
      digits += 1
    }
    return digits
  }
}

extension TimeSpan {
  /// Returns the duration times a fraction, rounded down. The product saturates before the
  /// division.
  func scaled(by numerator: UInt64, over denominator: UInt64) -> TimeSpan {
    precondition(denominator > 0, "a span times \(numerator)/0")
    return TimeSpan(nanoseconds: (self * numerator).nanoseconds / denominator)
  }
}
