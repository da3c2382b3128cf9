internal import JSONText

/// A JSON number in millionths, rounded toward zero, computed without floating point.
///
/// Clients send what their languages print, such as `0.8333333333333334`, so more than six decimals
/// are accepted. Truncation is recorded, because `1.0000000001` is not at most 1.
struct DecimalNumber: Equatable {
  /// The magnitude in millionths, rounded down; saturates at the largest number.
  let millionths: UInt64
  /// Whether nonzero digits were dropped.
  let isTruncated: Bool
  let isNegative: Bool

  /// Reads a number; `nil` for every other kind of value.
  init?(_ value: JSONValue) {
    switch value {
    case .integer(let number):
      let (product, overflow) = number.magnitude.multipliedReportingOverflow(by: 1_000_000)
      self.init(
        millionths: overflow ? .max : product, isTruncated: overflow, isNegative: number < 0)
    case .decimal(let decimal):
      self.init(text: decimal.text)
    case .null, .bool, .string, .array, .object:
      return nil
    }
  }

  /// Whether the number lies within `range` of millionths, taking truncated digits into account.
  func lies(in range: ClosedRange<UInt64>) -> Bool {
    if isNegative && (millionths > 0 || isTruncated) { return false }
    return range.contains(millionths) && !(isTruncated && millionths == range.upperBound)
  }

  private init(millionths: UInt64, isTruncated: Bool, isNegative: Bool) {
    self.millionths = millionths
    self.isTruncated = isTruncated
    self.isNegative = isNegative
  }

  /// Reads text that fits the grammar of RFC 8259 section 6, which the JSON reader has checked.
  private init(text: [UInt8]) {
    var digits: [UInt8] = []
    var pointDigits = 0
    var isFraction = false
    var isNegative = false
    var exponent = 0
    scan: for (index, byte) in text.enumerated() {
      switch byte {
      case UInt8(ascii: "-"): isNegative = true
      case UInt8(ascii: "."): isFraction = true
      case UInt8(ascii: "e"), UInt8(ascii: "E"):
        exponent = JSONDecimal.exponent(in: text[(index + 1)...])
        break scan
      default:
        if isFraction { pointDigits += 1 }
        if byte != UInt8(ascii: "0") || !digits.isEmpty { digits.append(byte - UInt8(ascii: "0")) }
      }
    }
    // The number is digits * 10^(exponent - pointDigits); its millionths keep this many digits.
    let digitCount = digits.count + exponent - pointDigits + 6
    var magnitude: UInt64 = 0
    let isTruncated = digits.dropFirst(max(digitCount, 0)).contains { $0 != 0 }
    if !digits.isEmpty && digitCount > 20 {
      self.init(millionths: .max, isTruncated: true, isNegative: isNegative)
      return
    }
    for index in 0..<max(digitCount, 0) where !digits.isEmpty {
      let digit = index < digits.count ? UInt64(digits[index]) : 0
      let (product, overflow) = magnitude.multipliedReportingOverflow(by: 10)
      let (sum, carry) = product.addingReportingOverflow(digit)
      if overflow || carry {
        self.init(millionths: .max, isTruncated: true, isNegative: isNegative)
        return
      }
      magnitude = sum
    }
    self.init(millionths: magnitude, isTruncated: isTruncated, isNegative: isNegative)
  }

}
