internal import ProgramKit

/// A number that is measured in several rounds, of which people are told the median.
struct Measured<Run: Sendable>: Sendable {
  private let key: String
  private let label: String
  private let decimals: Int
  private let read: @Sendable (Run) -> Double?

  init(
    _ key: String, _ label: String, _ decimals: Int, _ read: @escaping @Sendable (Run) -> Double?
  ) {
    self.key = key
    self.label = label
    self.decimals = decimals
    self.read = read
  }

  /// The medians of these numbers, by how much the rounds of the first one lie above or below, and
  /// behind that every round for programs.
  static func medians(_ numbers: [Measured]) -> [ReportField<[Run]>] {
    let each = numbers.map { number in
      ReportField(number.key) { .decimal(number.read($0), number.decimals) }
    }
    let medians = numbers.map { number in
      ReportField<[Run]>(number.key, number.label) { runs in
        let values = runs.compactMap(number.read)
        return .decimal(
          values.count == runs.count ? Statistics.median(values) : nil, number.decimals)
      }
    }
    let spread = numbers.first.map { number in
      ReportField<[Run]>("spreadPercent", "± %") { runs in
        .number(Spread(runs.compactMap(number.read)).percent / 2)
      }
    }
    return medians + [spread].compactMap(\.self) + [ReportField("runs") { .rows(each, $0) }]
  }
}

/// What stands for many numbers.
package enum Statistics {
  /// The element below which `permille` thousandths of some sorted ones are (nearest rank).
  package static func percentile<Value>(_ permille: Int, of sorted: [Value]) -> Value? {
    precondition((1...1_000).contains(permille), "the percentile \(permille) of a thousand")
    return sorted.isEmpty ? nil : sorted[(sorted.count * permille + 999) / 1_000 - 1]
  }

  /// The median, the mean of the middle two for an even count; 0 of none.
  package static func median(_ numbers: [Double]) -> Double {
    let sorted = numbers.sorted()
    guard !sorted.isEmpty else { return 0 }
    let middle = sorted.count / 2
    return sorted.count % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2
  }
}
