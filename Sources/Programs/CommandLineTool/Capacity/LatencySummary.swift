internal import JSONText
internal import ProgramKit

/// The p50 and p99 of latency samples, in microseconds.
struct LatencySummary: Sendable {
  let median: Int
  let p99: Int

  init(nanoseconds: [UInt64]) {
    let sorted = nanoseconds.sorted()
    median = Int((Statistics.percentile(500, of: sorted) ?? 0) / 1_000)
    p99 = Int((Statistics.percentile(990, of: sorted) ?? 0) / 1_000)
  }

  var json: JSONValue {
    ["medianMicroseconds": .number(median), "p99Microseconds": .number(p99)]
  }

  /// Formats microseconds as milliseconds.
  static func text(_ microseconds: Int) -> String {
    let (whole, remainder) = microseconds.quotientAndRemainder(dividingBy: 1_000)
    if whole >= 10 { return "\(whole) ms" }
    let digits = "\(1_000 + remainder)".dropFirst()
    return "\(whole).\(digits.prefix(whole == 0 ? 2 : 1)) ms"
  }
}
