internal import JSONText
internal import LoadKit
internal import ProgramKit

/// The benchmark of answer throughput at consistency level quorum.
struct IngestBench: Benchmark {
  static let help = CommandHelp(
    "bench ingest", summary: "Measure answer throughput and latency",
    details: """
      Starts a cluster in a temporary directory, or uses the nodes given by --api. Clients
      submit answers at consistency level quorum: first one per request, then in batches.
      As a baseline, plain SQLite commits rows in groups of the same size as the bundles,
      in the same run and on the disk of $TMPDIR. Clients and nodes share this host's
      CPUs; their CPU time is reported separately. Use a release build.
      """,
    examples: [
      "bench ingest": "about a minute and a half",
      "bench ingest --seconds 3 --repeats 1 -o json": "a quick run, as JSON",
    ])

  /// The result of one measurement.
  private struct RunResult: Sendable {
    let answers: LoadStatistics
    /// Bundles per second across all nodes.
    let bundlesPerSecond: Double
    /// Answers per bundle.
    let operationsPerBundle: Double
    /// The rows per second that plain SQLite commits, in transactions the size of a bundle.
    let rawOperationsPerSecond: Double

    /// The ratio of answer throughput to the SQLite baseline.
    var ratioToRaw: Double { answers.operationsPerSecond / max(rawOperationsPerSecond, 1) }
  }

  private static let medians = RoundMetric<RunResult>.medians([
    RoundMetric("operationsPerSecond", "answers/s", 0) { $0.answers.operationsPerSecond },
    RoundMetric("requestsPerSecond", "requests/s", 0) { $0.answers.requestsPerSecond },
    RoundMetric("p50Milliseconds", "p50 ms", 2) { $0.answers.medianMilliseconds },
    RoundMetric("p99Milliseconds", "p99 ms", 2) { $0.answers.p99Milliseconds },
    RoundMetric("nodeMicrosecondsPerOperation", "nodes µs/answer", 1) {
      $0.answers.nodeMicroseconds
    },
    RoundMetric("clientMicrosecondsPerOperation", "clients µs/answer", 1) {
      $0.answers.clientMicrosecondsPerOperation
    },
    RoundMetric("nodeMegabytes", "nodes MB", 0) { $0.answers.nodeMegabytes },
    RoundMetric("bundlesPerSecond", "bundles/s", 0) { $0.bundlesPerSecond },
    RoundMetric("operationsPerBundle", "answers/bundle", 1) { $0.operationsPerBundle },
    RoundMetric("rawOperationsPerSecond", "raw SQLite/s", 0) { $0.rawOperationsPerSecond },
    RoundMetric("ratioToRaw", "share of raw", 3) { $0.ratioToRaw },
    RoundMetric("overloaded", "503", 0) { $0.answers.overloadedCount },
    RoundMetric("undecided", "504", 0) { $0.answers.undecidedCount },
  ])

  private let nodes: Int
  private var settings: AnswerSettings
  private let usesRunningNodes: Bool

  init(_ options: inout OptionReader) {
    nodes = options.nodes(default: 4)
    settings = AnswerSettings(
      &options, clients: "number of concurrent connections",
      batch: "answers per request in the batch phase")
    settings.repeats = options.rounds("repetitions of each phase; reports medians", name: "repeats")
    let api = Option.value("api", "URLS", "measure running nodes instead; comma-separated")
    usesRunningNodes = options.value(api) { $0 } != nil
  }

  func run(_ context: BenchContext) throws -> Int32 {
    let console = context.console
    let (json, text) =
      usesRunningNodes
      ? try report(APIOptions.endpoints(context.arguments), [], console)
      : try context.withCluster(of: nodes) { try report($0.endpoints, $0.processIDs, console) }
    context.report(json, text)
    return ExitStatus.success
  }

  /// Measures both phases for the configured number of repetitions.
  private func report(
    _ endpoints: [String], _ processes: [Int32], _ console: Console
  ) throws -> (JSONValue, String) {
    console.error("asking \(AnswerLoad.questionCount) questions …")
    var load = try AnswerLoad(
      endpoints: endpoints, processes: processes, clientCount: settings.clients,
      bytes: settings.bytes)
    let sync = try DiskSync.measure(console)
    let phases = try IngestPhase.allCases.map { phase in
      let pattern = AnswerPattern(phase: phase, batchCount: settings.batchCount)
      _ = try load.run(pattern, seconds: LoadGenerator.warmUpSeconds)
      let runs = try (1...settings.repeats).map { number in
        let result = try measure(pattern, &load, NodeInspection(endpoints), console)
        let rate = Int(result.answers.operationsPerSecond)
        console.error("\(phase.rawValue) \(number)/\(settings.repeats): \(rate)/s")
        return result
      }
      return (name: phase.rawValue, runs: runs)
    }
    let setup: [ReportField<AnswerSettings>] =
      [ReportField("nodes", "# nodes, ") { _ in .number(endpoints.count) }] + AnswerSettings.fields
      + [ReportField("consistency", "#; ") { _ in .text("quorum") }]
      + DiskSync.fields.map { $0.of { _ in sync } }
    let results = phases.map { JSONMember(key: $0.name, value: Self.medians.json(of: $0.runs)) }
    let table = Self.medians.columns(
      "MEDIAN OF \(settings.repeats)", phases.map { ($0.name.uppercased(), $0.runs) })
    return (
      .object(setup.members(of: settings) + results),
      table.text(console) + setup.prose(of: settings)
    )
  }

  private func measure(
    _ pattern: AnswerPattern, _ load: inout AnswerLoad, _ inspection: NodeInspection,
    _ console: Console
  ) throws -> RunResult {
    let before = try inspection.states()[0]
    let answers = try load.run(pattern, seconds: settings.seconds).validated()
    let after = try inspection.states()[0]
    let operations = after.operations - before.operations
    guard operations >= answers.operations else {
      throw WorkFailure(
        "\(answers.operations) answers were acknowledged, but the nodes have \(operations) "
          + "new operations")
    }
    let bundles = max(1, after.bundles - before.bundles)
    let perBundle = Double(operations) / Double(bundles)
    return RunResult(
      answers: answers, bundlesPerSecond: Double(bundles) / answers.seconds,
      operationsPerBundle: perBundle,
      rawOperationsPerSecond: try baselineRate(groupSize: max(1, Int(perBundle.rounded())), console)
    )
  }

  /// Measures plain SQLite's rows per second for a group size, over about 300 fsyncs.
  private func baselineRate(groupSize: Int, _ console: Console) throws -> Double {
    try TemporaryDirectory.with("swarmoracle-bench", console) {
      try SQLiteBaseline.rate(
        rows: min(300 * groupSize, 100_000), bytes: settings.bytes, groupSize: groupSize, in: $0)
    }
  }
}
