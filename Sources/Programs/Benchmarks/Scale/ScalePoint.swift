internal import LoadKit
internal import ProgramKit

/// The dimension that grows while all others stay the same.
enum ScaleAxis: String, CaseIterable, Sendable {
  case nodes
  case agents
  case answers
  case history

  /// The axis label.
  var title: String {
    switch self {
    case .nodes: "nodes"
    case .agents: "registered agents"
    case .answers: "answers to one question"
    case .history: "prior operations"
    }
  }

  var defaultCounts: [Int] {
    switch self {
    case .nodes: [1, 3, 5, 10, 20, 30, 50]
    case .agents: [100, 1_000, 10_000]
    case .answers: [10, 100, 1_000, 10_000]
    case .history: [1_000, 10_000, 100_000]
    }
  }
}

/// The cost of a write and a read at one point of a curve.
struct ScalePoint: Sendable {
  let axis: ScaleAxis
  let count: Int
  let writes: LoadRounds
  let reads: LoadRounds

  /// The medians over the rounds.
  var write: LoadStatistics { writes.medians }
  var read: LoadStatistics { reads.medians }

  /// The report fields: axis, count, plotted values, and the spread between rounds.
  static let fields: [ReportField<ScalePoint>] =
    [
      ReportField("axis", "AXIS", .left) { .text($0.axis.rawValue) },
      ReportField("count", "COUNT") { .number($0.count) },
    ] + curves + [
      ReportField("writeSpreadPercent", "WRITE ± %") { .number($0.writes.rate.percent / 2) },
      ReportField("readSpreadPercent", "READ ± %") { .number($0.reads.rate.percent / 2) },
    ]

  /// The plotted fields.
  static let curves: [ReportField<ScalePoint>] = [
    ReportField("writeP50Microseconds", "WRITE P50 µS") { .number($0.write.medianMicroseconds) },
    ReportField("writeCPUMicroseconds", "WRITE CPU µS") { .number($0.write.cpuMicroseconds) },
    ReportField("readP50Microseconds", "READ P50 µS") { .number($0.read.medianMicroseconds) },
    ReportField("readCPUMicroseconds", "READ CPU µS") { .number($0.read.cpuMicroseconds) },
    ReportField("megabytesPerNode", "MB/NODE") {
      .number(
        $0.read.residentBytes / max($0.read.nodeMicrosecondsPerOperation.count, 1) / 1_000_000)
    },
  ]

  /// Returns all points as CSV (RFC 4180) with a header row.
  static func table(_ points: [ScalePoint]) -> String {
    let names = fields.map(\.key).joined(separator: ",")
    let rows = points.map { point in
      fields.map { $0.read(point).text }.joined(separator: ",")
    }
    return ([names] + rows).joined(separator: "\r\n") + "\r\n"
  }
}

extension LoadStatistics {
  /// The CPU time of all nodes per request.
  var cpuMicroseconds: Int { Int(nodeMicroseconds ?? 0) }
}
