package import JSONText
internal import ProgramKit

/// A number that several rounds measured: its median, and how far the rounds lie apart.
package struct Spread: Sendable {
  /// The median of all rounds.
  package let median: Double
  /// The lowest of all rounds.
  package let lowest: Double
  /// The highest of all rounds.
  package let highest: Double

  /// Sums up some rounds; zeros of none.
  package init(_ rounds: [Double]) {
    median = Statistics.median(rounds)
    lowest = rounds.min() ?? 0
    highest = rounds.max() ?? 0
  }

  /// How far the lowest and the highest lie apart, in percent of the median.
  package var percent: Int {
    median > 0 ? Int(((highest - lowest) / median * 100).rounded()) : 0
  }

  /// For programs: the median is said elsewhere.
  package var json: JSONValue {
    ["lowest": .number(Int(lowest.rounded())), "highest": .number(Int(highest.rounded()))]
  }
}
