/// Conversion between Unix milliseconds and RFC 3339 strings, without locale or time zone tables.
///
/// Days are counted by the algorithm of Howard Hinnant, "chrono-compatible low-level date
/// algorithms" (2014), which is exact for the proleptic Gregorian calendar.
package enum CalendarTime {
  /// The last millisecond with a four-digit year: the end of 9999.
  package static let millisecondsMax: UInt64 = 253_402_300_799_999

  /// The years 1 to 9999, in milliseconds since 1970.
  package static let range: ClosedRange<Int64> = -62_135_596_800_000...Int64(millisecondsMax)

  /// Formats a time as `2026-01-31T08:15:00.250Z`, clamped to the end of the year 9999.
  package static func text(milliseconds: UInt64) -> String {
    let characters = characters(milliseconds: milliseconds)
    return characters.span.withUnsafeBufferPointer { String(decoding: $0, as: UTF8.self) }
  }

  /// Formats a time that may precede 1970.
  package static func text(signed milliseconds: Int64) -> String {
    let characters = characters(signed: milliseconds)
    return characters.span.withUnsafeBufferPointer { String(decoding: $0, as: UTF8.self) }
  }

  /// Formats a time as ASCII bytes.
  package static func characters(milliseconds: UInt64) -> InlineArray<24, UInt8> {
    characters(signed: Int64(clamping: milliseconds))
  }

  private static func characters(signed milliseconds: Int64) -> InlineArray<24, UInt8> {
    let bounded = min(max(milliseconds, range.lowerBound), range.upperBound)
    let (seconds, thousandths) = UInt64(bounded - range.lowerBound)
      .quotientAndRemainder(dividingBy: 1_000)
    let (days, secondOfDay) = seconds.quotientAndRemainder(dividingBy: 86_400)
    let date = civil(days: Int64(days) + range.lowerBound / 86_400_000)
    var text = InlineArray<24, UInt8>(repeating: UInt8(ascii: "-"))
    write(UInt64(date.year), to: &text, 0..<4)
    write(UInt64(date.month), to: &text, 5..<7)
    write(UInt64(date.day), to: &text, 8..<10)
    text[10] = UInt8(ascii: "T")
    write(secondOfDay / 3_600, to: &text, 11..<13)
    text[13] = UInt8(ascii: ":")
    write(secondOfDay / 60 % 60, to: &text, 14..<16)
    text[16] = UInt8(ascii: ":")
    write(secondOfDay % 60, to: &text, 17..<19)
    text[19] = UInt8(ascii: ".")
    write(thousandths, to: &text, 20..<23)
    text[23] = UInt8(ascii: "Z")
    return text
  }

  /// Parses an RFC 3339 date-time (section 5.6), truncated to milliseconds. A leap second counts as
  /// the first second of the next minute. Returns `nil` if malformed or before 1970.
  package static func milliseconds(_ text: String) -> UInt64? {
    signedMilliseconds(text).flatMap { UInt64(exactly: $0) }
  }

  /// Parses an RFC 3339 date-time from the year 1 on.
  package static func signedMilliseconds(_ text: String) -> Int64? {
    var scanner = Scanner(bytes: Array(text.utf8))
    guard let year = scanner.number(4), scanner.accept("-"),
      let month = scanner.number(2), scanner.accept("-"),
      let day = scanner.number(2), scanner.accept("T") || scanner.accept("t"),
      let hour = scanner.number(2), scanner.accept(":"),
      let minute = scanner.number(2), scanner.accept(":"),
      let second = scanner.number(2),
      let thousandths = scanner.fraction(),
      let offsetMinutes = scanner.offset(), scanner.isAtEnd,
      (1...12).contains(month), (1...length(ofMonth: month, year: year)).contains(day),
      hour < 24, minute < 60, second <= 60
    else { return nil }
    let days = self.days(year: year, month: month, day: day)
    let seconds = days * 86_400 + hour * 3_600 + (minute - offsetMinutes) * 60 + second
    let milliseconds = seconds * 1_000 + thousandths
    return range.contains(milliseconds) ? milliseconds : nil
  }

  /// The English names of the months.
  package static let monthNames = [
    "january", "february", "march", "april", "may", "june", "july", "august", "september",
    "october", "november", "december",
  ]

  /// Writes `number` in decimal with leading zeros.
  private static func write(
    _ number: UInt64, to text: inout InlineArray<24, UInt8>, _ indexes: Range<Int>
  ) {
    var rest = number
    for index in indexes.reversed() {
      text[index] = UInt8(ascii: "0") + UInt8(rest % 10)
      rest /= 10
    }
  }

  private static func civil(days: Int64) -> (year: Int64, month: Int64, day: Int64) {
    let shifted = days + 719_468
    let era = shifted / 146_097
    let dayOfEra = shifted % 146_097
    let yearOfEra =
      (dayOfEra - dayOfEra / 1_460 + dayOfEra / 36_524 - dayOfEra / 146_096) / 365
    let dayOfYear = dayOfEra - (365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100)
    let shiftedMonth = (5 * dayOfYear + 2) / 153
    let day = dayOfYear - (153 * shiftedMonth + 2) / 5 + 1
    let month = shiftedMonth < 10 ? shiftedMonth + 3 : shiftedMonth - 9
    return (yearOfEra + era * 400 + (month <= 2 ? 1 : 0), month, day)
  }

  private static func days(year: Int64, month: Int64, day: Int64) -> Int64 {
    let shiftedYear = month <= 2 ? year - 1 : year
    let era = (shiftedYear >= 0 ? shiftedYear : shiftedYear - 399) / 400
    let yearOfEra = shiftedYear - era * 400
    let dayOfYear = (153 * (month > 2 ? month - 3 : month + 9) + 2) / 5 + day - 1
    return era * 146_097 + yearOfEra * 365 + yearOfEra / 4 - yearOfEra / 100 + dayOfYear - 719_468
  }

  private static func length(ofMonth month: Int64, year: Int64) -> Int64 {
    let isLeapYear = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)
    return switch month {
    case 2: isLeapYear ? 29 : 28
    case 4, 6, 9, 11: 30
    default: 31
    }
  }

  /// Reads the fixed parts of a date-time from its bytes.
  private struct Scanner {
    let bytes: [UInt8]
    var index = 0

    var isAtEnd: Bool { index == bytes.count }

    mutating func accept(_ character: Unicode.Scalar) -> Bool {
      guard index < bytes.count, bytes[index] == UInt8(ascii: character) else { return false }
      index += 1
      return true
    }

    mutating func number(_ digits: Int) -> Int64? {
      guard index + digits <= bytes.count else { return nil }
      var value: Int64 = 0
      for _ in 0..<digits {
        let digit = bytes[index] &- UInt8(ascii: "0")
        guard digit < 10 else { return nil }
        value = value * 10 + Int64(digit)
        index += 1
      }
      return value
    }

    /// Reads `.5` or nothing as thousandths; digits after the third are dropped.
    mutating func fraction() -> Int64? {
      guard accept(".") else { return 0 }
      var value: Int64 = 0
      var digits = 0
      while index < bytes.count, bytes[index] &- UInt8(ascii: "0") < 10 {
        if digits < 3 { value = value * 10 + Int64(bytes[index] - UInt8(ascii: "0")) }
        digits += 1
        index += 1
      }
      guard digits > 0 else { return nil }
      for _ in min(digits, 3)..<3 { value *= 10 }
      return value
    }

    /// Reads `Z` or `+01:30` as minutes ahead of UTC.
    mutating func offset() -> Int64? {
      if accept("Z") || accept("z") { return 0 }
      let isAhead = accept("+")
      guard isAhead || accept("-"), let hours = number(2), accept(":"), let minutes = number(2),
        hours < 24, minutes < 60
      else { return nil }
      let total = hours * 60 + minutes
      return isAhead ? total : -total
    }
  }
}
