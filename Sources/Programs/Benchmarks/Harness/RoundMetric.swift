internal import ProgramKit

/// A metric that is measured over several rounds and reported as the median.
struct RoundMetric<Run: Sendable>: Sendable {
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
  static func medians(_ metrics: [RoundMetric]) -> [ReportField<[Run]>] {
    let roundFields = metrics.map { metric in
      ReportField(metric.key) { .decimal(metric.read($0), metric.decimals) }
    }
    let medians = metrics.map { metric in
      ReportField<[Run]>(metric.key, metric.label) { runs in
        let values = runs.compactMap(metric.read)
        return .decimal(
          values.count == runs.count ? Statistics.median(values) : nil, metric.decimals)
      }
    }
    let spread = metrics.first.map { metric in
      ReportField<[Run]>("spreadPercent", "± %") { runs in
        .number(Spread(runs.compactMap(metric.read)).percent / 2)
      }
    }
    return medians + [spread].compactMap(\.self) + [ReportField("runs") { .rows(roundFields, $0) }]
  }
}
