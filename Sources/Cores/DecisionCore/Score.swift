internal import Primitives

/// Fixed-point arithmetic for decisions: probabilities in 1/65,536 and scores in 1/1,024 bit.
///
/// Logarithms and powers use lookup tables, so results are bit-identical on every machine. Right
/// shifts round toward negative infinity.
enum Score {
  /// A probability of 1, or a count of one answer.
  static let one: Int64 = 1 << 16
  /// One bit of evidence.
  static let bit: Int64 = 1 << 10
  /// The cap on an agent's log-odds: 63 to 1.
  static let oddsMax = log2(63)

  /// log2(1 + i / 4,096), rounded down.
  private static let logarithms: [Int64] = (0..<4_096).map { index in
    (Logarithm.base2(4_096 + index).raw - (12 << 16)) >> 6
  }

  /// 2^(−i / 1,024), rounded.
  private static let powers: [Int64] = {
    var power: UInt64 = 1 << 62
    return (0..<1_024).map { _ in
      defer { power = power.multipliedFullWidth(by: 0xffd3_a751_c0f7_e10b).high }
      return Int64((power + (1 << 45)) >> 46)
    }
  }()

  /// Returns the logarithm of a positive number, using its 13 most significant bits.
  static func log2(_ number: Int64) -> Int64 {
    precondition(number > 0, "the logarithm of \(number) is undefined")
    let exponent = Int64(63 - number.leadingZeroBitCount)
    let mantissa = exponent >= 12 ? number >> (exponent - 12) : number << (12 - exponent)
    return (exponent << 10) + logarithms[Int(mantissa - 4_096)]
  }

  /// Returns 2^score as a probability. The score must not be positive.
  static func exp2(_ score: Int64) -> Int64 {
    precondition(score <= 0, "the power \(score) is above zero")
    let whole = (-score) >> 10
    return whole >= 17 ? 0 : powers[Int((-score) & 1_023)] >> whole
  }

  /// Returns the integer square root of `square`, which must be below 2^62.
  static func root(_ square: Int64) -> Int64 {
    precondition(square >= 0 && square < 1 << 62, "the square root of \(square) is undefined")
    var (root, bit): (Int64, Int64) = (0, 1 << 30)
    while bit > 0 {
      if (root + bit) * (root + bit) <= square { root += bit }
      bit >>= 1
    }
    return root
  }

  /// Returns the base-2 softmax of the scores, with 0 where `isPossible` is false.
  static func probabilities(_ scores: [Int64], where isPossible: (Int) -> Bool) -> [Int64] {
    let best = scores.indices.lazy.filter(isPossible).map { scores[$0] }.max() ?? 0
    let powers = scores.indices.map { isPossible($0) ? exp2(scores[$0] - best) : 0 }
    let sum = powers.reduce(0, +)
    return sum > 0 ? powers.map { $0 * one / sum } : powers
  }
}
