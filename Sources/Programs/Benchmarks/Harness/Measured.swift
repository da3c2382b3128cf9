internal import ProgramKit

/// A metric that is measured over several rounds and reported as the median.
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

  /// Returns report fields for the medians, the spread of the first metric and, in JSON only, every
  /// round.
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
