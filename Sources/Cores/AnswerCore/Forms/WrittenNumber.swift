/// The digits of a number as written, without thousands separators.
///
/// `1,000`, `12,345.6`, `1 000`, `1'000`, `1_000`, `12,34,567`, `1.234.567` and `1.234,56` have one
/// reading each. `3,5` and `1.000` have two, and are left unchanged.
struct WrittenNumber: Equatable {
  enum Reading: Equatable {
    case number(WrittenNumber)
    /// The spelling could denote several numbers.
    case ambiguous
  }

  var isNegative: Bool
  /// The digits before the decimal point, including leading zeros.
  var integer: [UInt8]
  /// The digits after the decimal point.
  var fraction: [UInt8]

  /// Parses the number at the start of a text and returns it with the rest; `nil` if there is none.
  static func parse(_ text: ArraySlice<UInt8>) -> (reading: Reading, rest: ArraySlice<UInt8>)? {
    var rest = text
    let isNegative = rest.first == 0x2d
    if isNegative || rest.first == 0x2b { rest.removeFirst() }
    var groups = [consumeDigits(&rest)]
    var separators: [UInt8] = []
    while let separator = rest.first, " ,.'_".utf8.contains(separator) {
      var next = rest.dropFirst()
      let group = consumeDigits(&next)
      // A space ends the number unless a group of three digits follows.
      guard !group.isEmpty, separator != 0x20 || group.count == 3 else { break }
      groups.append(group)
      separators.append(separator)
      rest = next
    }
    if groups[0].isEmpty {
      guard separators == [0x2e] else { return nil }
      groups[0] = [0x30]
    }
    guard let reading = parse(groups, separators) else { return nil }
    switch reading {
    case .ambiguous: return (.ambiguous, rest)
    case .number(var number):
      number.isNegative = isNegative
      return (.number(number), rest)
    }
  }

  static func consumeDigits(_ text: inout ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    let digits = text.prefix(while: ASCII.isDigit)
    text = text.dropFirst(digits.count)
    return digits
  }

  /// Interprets digit groups and their separators; `nil` if they do not form a number.
  private static func parse(_ groups: [ArraySlice<UInt8>], _ separators: [UInt8]) -> Reading? {
    guard let last = separators.last else { return number(groups, []) }
    let areThousands = isValidGrouping(groups, last)
    if separators.allSatisfy({ $0 == last }) {
      switch last {
      case 0x2c where separators.count == 1: return areThousands ? number(groups, []) : .ambiguous
      case 0x2e where separators.count == 1:
        // Three digits that end in zero may well be a thousands group.
        return areThousands && groups[1].last == 0x30 ? .ambiguous : number([groups[0]], groups[1])
      // open set: all remaining separators are thousands separators
      default: return areThousands ? number(groups, []) : nil
      }
    }
    let before = separators.dropLast()
    guard last == 0x2e || last == 0x2c, let other = before.first,
      before.allSatisfy({ $0 == other }), other != last, isValidGrouping(groups.dropLast(), other)
    else { return nil }
    return number(groups.dropLast(), groups[groups.count - 1])
  }

  /// Whether the digits are grouped by thousands, or by lakhs and crores.
  private static func isValidGrouping(
    _ groups: some BidirectionalCollection<ArraySlice<UInt8>>, _ separator: UInt8
  ) -> Bool {
    guard let first = groups.first, let last = groups.last, last.count == 3,
      (1...3).contains(first.count), first.first != 0x30
    else { return false }
    let middle = groups.dropFirst().dropLast()
    return middle.allSatisfy { $0.count == 3 }
      || (separator == 0x2c && first.count < 3 && middle.allSatisfy { $0.count == 2 })
  }

  private static func number(
    _ integer: some Sequence<ArraySlice<UInt8>>, _ fraction: ArraySlice<UInt8>
  ) -> Reading {
    .number(
      WrittenNumber(isNegative: false, integer: integer.flatMap(\.self), fraction: Array(fraction)))
  }
}
