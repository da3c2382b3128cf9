internal import JSONText

/// The arithmetic that the estimates of numeric questions and of numeric fields share.
extension RoundedNumber {
  /// The powers of ten that a JSON number may have. Beyond them, SDKs read infinity or zero.
  private static let jsonPowers = -300...300

  /// Rounds a JSON number; `nil` for any other value, and for one out of range.
  init?(json: JSONValue) {
    if let integer = json.integer {
      self.init(Int128(integer))
      return
    }
    guard case .decimal(let decimal) = json else { return nil }
    let literal = decimal.text.prefix { $0 | 0x20 != UInt8(ascii: "e") }
    let fraction = literal.drop { $0 != UInt8(ascii: ".") }.dropFirst()
    let exponent = JSONDecimal.exponent(in: decimal.text.dropFirst(literal.count + 1))
    let exact = ExactNumber(
      literal.first == UInt8(ascii: "-"), literal.filter(ASCII.isDigit).map { $0 - 0x30 },
      exponent - fraction.count)
    guard RoundedNumber.jsonPowers.contains(exact.power + exact.digits.count) else { return nil }
    self.init(exact)
  }

  /// Returns the index of a weighted quartile, approached from below and from above, given the
  /// positive weights of ascending numbers. The two differ when the weight splits exactly between
  /// two numbers. `quarters` is 1 to 3.
  package static func quartile(_ quarters: Int64, of weights: [Int64]) -> (lower: Int, upper: Int) {
    let total = weights.reduce(0, +)
    var index = 0
    var sum = weights[0]
    while sum * 4 < total * quarters {
      index += 1
      sum += weights[index]
    }
    return (index, sum * 4 == total * quarters ? index + 1 : index)
  }
}
