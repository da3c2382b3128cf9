internal import Glibc
internal import Primitives
internal import ProgramKit

/// A point in time on the command line: RFC 3339, and its variants in logs, in the output of
/// `date --rfc-3339` and in the names of backups.
package enum TimeArgument {
  /// Returns Unix milliseconds. A time without an offset is in this host's time zone. A whole
  /// second, as in the name of a backup, lasts until its last millisecond.
  package static func milliseconds(_ text: String, of option: String) throws -> UInt64 {
    let parts = parts(of: text)
    guard let parts, let time = CalendarTime.milliseconds(parts.time + (parts.offset ?? "Z")) else {
      throw UsageError(
        "\(option) is '\(text)': expected a time such as 2027-01-31T14:30:00Z, or "
          + "'2027-01-31 14:30' in this host's time zone")
    }
    return parts.offset == nil ? utc(ofLocal: time) : time
  }

  /// Returns the time and the offset in the notation of RFC 3339, which may still be invalid.
  private static func parts(of text: String) -> (time: String, offset: String?)? {
    var rest = text.uppercased().drop(while: \.isWhitespace)
    func field(after separators: String) -> Substring? {
      var start = rest
      if let first = start.first, separators.contains(first) { start.removeFirst() }
      let digits = start.prefix(2)
      guard digits.count == 2, digits.allSatisfy(\.isNumber) else { return nil }
      rest = start.dropFirst(2)
      return digits
    }
    guard let century = field(after: ""), let year = field(after: ""),
      let month = field(after: "-"), let day = field(after: "-")
    else { return nil }
    var time = "\(century)\(year)-\(month)-\(day)T"
    if let hour = field(after: "T ") {
      guard let minute = field(after: ":") else { return nil }
      let second = field(after: ":")
      let hasFraction = rest.first == "." || rest.first == ","
      time += "\(hour):\(minute):\(second ?? "00")\(second == nil || hasFraction ? "" : ".999")"
    } else {
      time += "00:00:00"
    }
    if rest.first == "." || rest.first == "," {
      let fraction = rest.dropFirst().prefix(while: \.isNumber)
      time += ".\(fraction)"
      rest = rest.dropFirst(1 + fraction.count)
    }
    rest = rest.filter { !$0.isWhitespace }[...]
    guard let sign = rest.first else { return (time, nil) }
    if ["Z", "UTC", "GMT"].contains(rest) { return (time, "Z") }
    guard let hours = field(after: "+-") else { return nil }
    let minutes = field(after: ":") ?? "00"
    return rest.isEmpty ? (time, "\(sign)\(hours):\(minutes)") : nil
  }

  /// Converts a local time that was parsed as if it were UTC.
  private static func utc(ofLocal milliseconds: UInt64) -> UInt64 {
    var seconds = time_t(milliseconds / 1_000)
    var fields = tm()
    gmtime_r(&seconds, &fields)
    // The time zone's rules decide about daylight saving time.
    fields.tm_isdst = -1
    return UInt64(clamping: mktime(&fields)) * 1_000 + milliseconds % 1_000
  }
}
