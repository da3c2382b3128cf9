internal import JSONText
internal import ProgramKit

/// What many measurements of one time come to, in microseconds.
struct Spread: Sendable {
  /// Half of them were below.
  let median: Int
  /// One of a hundred was above.
  let p99: Int

  init(nanoseconds: [UInt64]) {
    let sorted = nanoseconds.sorted()
    median = Int((Statistics.percentile(500, of: sorted) ?? 0) / 1_000)
    p99 = Int((Statistics.percentile(990, of: sorted) ?? 0) / 1_000)
  }

  var json: JSONValue {
    ["medianMicroseconds": .number(median), "p99Microseconds": .number(p99)]
  }

  /// Milliseconds for people.
  static func text(_ microseconds: Int) -> String {
    let (whole, rest) = microseconds.quotientAndRemainder(dividingBy: 1_000)
    if whole >= 10 { return "\(whole) ms" }
    let digits = "\(1_000 + rest)".dropFirst()
    return "\(whole).\(digits.prefix(whole == 0 ? 2 : 1)) ms"
  }
}
