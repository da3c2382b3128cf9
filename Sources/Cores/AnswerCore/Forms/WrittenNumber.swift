/// A number as somebody wrote it: its digits, without separators of thousands.
///
/// `1,000`, `12,345.6`, `1 000`, `1'000`, `1_000`, `12,34,567`, `1.234.567` and `1.234,56` have one
/// reading each. `3,5` and `1.000` have two, and stay what they are.
struct WrittenNumber: Equatable {
  enum Reading: Equatable {
    case number(WrittenNumber)
    /// Several numbers are written so.
    case doubtful
  }

  var isNegative: Bool
  /// The digits before the point, also zeros in front.
  var whole: [UInt8]
  /// The digits after it.
  var fraction: [UInt8]

  /// Reads the number that a text begins with, and gives what follows; `nil` when there is none.
  static func read(_ text: ArraySlice<UInt8>) -> (reading: Reading, rest: ArraySlice<UInt8>)? {
    var rest = text
    let isNegative = rest.first == 0x2d
    if isNegative || rest.first == 0x2b { rest.removeFirst() }
    var groups = [takeDigits(&rest)]
    var separators: [UInt8] = []
    while let separator = rest.first, " ,.'_".utf8.contains(separator) {
      var next = rest.dropFirst()
      let group = takeDigits(&next)
      // A space may also end the number: only a group of three goes on.
      guard !group.isEmpty, separator != 0x20 || group.count == 3 else { break }
      groups.append(group)
      separators.append(separator)
      rest = next
    }
    if groups[0].isEmpty {
      guard separators == [0x2e] else { return nil }
      groups[0] = [0x30]
    }
    guard let reading = read(groups, separators) else { return nil }
    switch reading {
    case .doubtful: return (.doubtful, rest)
    case .number(var number):
      number.isNegative = isNegative
      return (.number(number), rest)
    }
  }

  static func takeDigits(_ text: inout ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    let digits = text.prefix(while: ASCII.isDigit)
    text = text.dropFirst(digits.count)
    return digits
  }

  /// Reads groups of digits with what stands between them; `nil` when they are no number.
  private static func read(_ groups: [ArraySlice<UInt8>], _ separators: [UInt8]) -> Reading? {
    guard let last = separators.last else { return number(groups, []) }
    let areThousands = separate(groups, last)
    if separators.allSatisfy({ $0 == last }) {
      switch last {
      case 0x2c where separators.count == 1: return areThousands ? number(groups, []) : .doubtful
      case 0x2e where separators.count == 1:
        // Who writes a last zero after three digits may well mean thousands.
        return areThousands && groups[1].last == 0x30 ? .doubtful : number([groups[0]], groups[1])
      // open set: the separators that are left all divide thousands
      default: return areThousands ? number(groups, []) : nil
      }
    }
    let before = separators.dropLast()
    guard last == 0x2e || last == 0x2c, let other = before.first,
      before.allSatisfy({ $0 == other }), other != last, separate(groups.dropLast(), other)
    else { return nil }
    return number(groups.dropLast(), groups[groups.count - 1])
  }

  /// Whether groups are those between separators of thousands, or of lakhs and crores.
  private static func separate(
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
    _ whole: some Sequence<ArraySlice<UInt8>>, _ fraction: ArraySlice<UInt8>
  ) -> Reading {
    .number(
      WrittenNumber(isNegative: false, whole: whole.flatMap(\.self), fraction: Array(fraction)))
  }
}
