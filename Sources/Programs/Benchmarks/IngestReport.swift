internal import JSONText
internal import LoadKit
internal import ProgramKit

/// What one measurement of `bench ingest` came to.
struct IngestFigures: Sendable {
  let answers: AnswerFigures
  /// Bundles of all nodes in a second.
  let bundlesPerSecond: Double
  /// Answers in a bundle.
  let operationsPerBundle: Double
  /// Rows that SQLite alone commits in a second when it syncs as many at once as a bundle had.
  let rawOperationsPerSecond: Double

  /// Answers in a second as a part of what SQLite alone does.
  var ratioToRaw: Double { answers.operationsPerSecond / max(rawOperationsPerSecond, 1) }
}

/// The figures of `bench ingest`, as medians over the repetitions.
struct IngestReport: Sendable {
  /// What was measured.
  let settings: LoadSettings
  /// What a sync of this disk costs.
  let sync: DiskSync
  /// How many nodes took part.
  let nodeCount: Int
  /// The figures by phase.
  let phases: [(phase: IngestPhase, runs: [IngestFigures])]

  private static let medians = Measured<IngestFigures>.medians([
    Measured("operationsPerSecond", "answers/s", 0) { $0.answers.operationsPerSecond },
    Measured("requestsPerSecond", "requests/s", 0) { $0.answers.requestsPerSecond },
    Measured("p50Milliseconds", "p50 ms", 2) { $0.answers.medianMilliseconds },
    Measured("p99Milliseconds", "p99 ms", 2) { $0.answers.p99Milliseconds },
    Measured("nodeMicrosecondsPerOperation", "nodes µs/answer", 1) {
      $0.answers.nodeMicrosecondsPerOperation
    },
    Measured("clientMicrosecondsPerOperation", "clients µs/answer", 1) {
      $0.answers.clientMicrosecondsPerOperation
    },
    Measured("nodeMegabytes", "nodes MB", 0) { $0.answers.residentMegabytes },
    Measured("bundlesPerSecond", "bundles/s", 0) { $0.bundlesPerSecond },
    Measured("operationsPerBundle", "answers/bundle", 1) { $0.operationsPerBundle },
    Measured("rawOperationsPerSecond", "raw SQLite/s", 0) { $0.rawOperationsPerSecond },
    Measured("ratioToRaw", "share of raw", 3) { $0.ratioToRaw },
    Measured("overloaded", "503", 0) { Double($0.answers.overloaded) },
    Measured("undecided", "504", 0) { Double($0.answers.undecided) },
  ])

  private static let surroundings: [ReportField<IngestReport>] =
    [ReportField("nodes", "# nodes, ") { .number($0.nodeCount) }]
    + LoadSettings.figures.map { $0.of(\.settings) }
    + [ReportField("consistency", "#; ") { _ in .text("quorum") }]
    + DiskSync.figures.map { $0.of(\.sync) }

  /// The medians for people.
  func text(_ console: Console) -> String {
    IngestReport.medians.columns(
      "MEDIAN OF \(settings.repeats)", phases.map { ($0.phase.name.uppercased(), $0.runs) }
    ).text(console) + IngestReport.surroundings.prose(of: self)
  }

  /// The medians and every measurement for programs.
  var json: JSONValue {
    .object(
      IngestReport.surroundings.members(of: self)
        + phases.map {
          JSONMember(key: $0.phase.name, value: IngestReport.medians.json(of: $0.runs))
        })
  }
}
