internal import Configuration
internal import Primitives

/// The header field `Retry-After` (RFC 9110, section 10.2.3): seconds, or a date.
package enum RetryAfter {
  /// The longest retry delay that is honored: one hour.
  private static let millisecondsMax = 3_600_000
  private static let months = [
    "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
  ]

  /// Parses the delay in milliseconds, or returns `nil` if it is invalid. `now` is in milliseconds
  /// since 1970.
  package static func milliseconds(_ text: String, now: Int) -> Int? {
    let text = text.trimmed
    // Some servers send fractional seconds, which the RFC does not allow.
    let number = text.split(separator: ".", omittingEmptySubsequences: false)
    if number.count <= 2, number.allSatisfy({ $0.allSatisfy(\.isNumber) }), !number[0].isEmpty {
      let seconds = Int(number[0]) ?? .max
      let whole = min(seconds, millisecondsMax / 1_000) * 1_000
      return min(whole + (number.count > 1 ? 1_000 : 0), millisecondsMax)
    }
    guard let retryTime = date(text) else { return nil }
    return min(max(0, retryTime - now), millisecondsMax)
  }

  /// Parses a date such as `Wed, 21 Oct 2015 07:28:00 GMT`.
  private static func date(_ text: Substring) -> Int? {
    let parts = text.split(separator: " ").map(String.init)
    guard parts.count == 6, let month = months.firstIndex(of: parts[2]) else { return nil }
    let number = month < 9 ? "0\(month + 1)" : "\(month + 1)"
    return CalendarTime.milliseconds("\(parts[3])-\(number)-\(parts[1])T\(parts[4])Z")
      .map { Int($0) }
  }
}
