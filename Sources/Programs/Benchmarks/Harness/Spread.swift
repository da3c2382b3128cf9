package import JSONText
internal import ProgramKit

/// The median and range of a metric over several rounds.
package struct Spread: Sendable {
  package let median: Double
  package let lowest: Double
  package let highest: Double

  /// Summarizes the rounds; all values are zero if there are none.
  package init(_ rounds: [Double]) {
    median = Statistics.median(rounds)
    lowest = rounds.min() ?? 0
    highest = rounds.max() ?? 0
  }

  /// The range as a percentage of the median.
  package var percent: Int {
    median > 0 ? Int(((highest - lowest) / median * 100).rounded()) : 0
  }

  /// The range as JSON; the median is reported separately.
  package var json: JSONValue {
    ["lowest": .number(Int(lowest.rounded())), "highest": .number(Int(highest.rounded()))]
  }
}
