internal import JSONText
internal import LoadKit
internal import ProgramKit

/// The result of one measurement of `bench finality`.
struct FinalityResult: Sendable {
  let answers: LoadStatistics
  /// Blocks finalized per second at the first node.
  let blocksPerSecond: Double
  let bundlesPerBlock: Double
  /// Snapshots that the first node finished meanwhile.
  let snapshots: UInt64
  /// The time from the last answer until every node had executed everything.
  let settleMilliseconds: Int
}

/// The results of `bench finality`, as medians over the repetitions.
struct FinalityReport: Sendable {
  /// The measurements of one load on one cluster.
  struct Load: Sendable {
    /// Nodes, all of them validators.
    let nodeCount: Int
    let name: String
    /// The repetitions, in order.
    var runs: [FinalityResult] = []
  }

  /// The measurements on one cluster.
  struct Cluster: Sendable {
    /// Nodes, all of them validators.
    let nodeCount: Int
    /// The results by load.
    var loads: [Load]
    /// The state that every node has executed at the end.
    var end = FinalityView()

    /// The ratio of batch throughput at level final to that at level quorum.
    var finalToQuorum: Double {
      let rates = loads.filter { $0.name.hasPrefix("batch") }.map { load in
        Statistics.median(load.runs.map(\.answers.operationsPerSecond))
      }
      return rates.count == 2 ? rates[0] / max(rates[1], 1) : 0
    }
  }

  let settings: AnswerSettings
  let pacedPerSecond: Int
  /// The disk's fsync latency.
  let sync: DiskSync
  let clusters: [Cluster]
  /// The results of the simulated regions.
  let regions: RegionResult

  private static let medians = RoundMetric<FinalityResult>.medians([
    RoundMetric("operationsPerSecond", "ANSWERS/S", 0) { $0.answers.operationsPerSecond },
    RoundMetric("p50Milliseconds", "P50 MS", 1) { $0.answers.medianMilliseconds },
    RoundMetric("p99Milliseconds", "P99 MS", 1) { $0.answers.p99Milliseconds },
    RoundMetric("maxMilliseconds", "MAX MS", 1) { $0.answers.maxMilliseconds },
    RoundMetric("blocksPerSecond", "BLOCKS/S", 1) { $0.blocksPerSecond },
    RoundMetric("bundlesPerBlock", "BUNDLES/BLOCK", 1) { $0.bundlesPerBlock },
    RoundMetric("snapshots", "SNAPSHOTS", 0) { Double($0.snapshots) },
    RoundMetric("nodeMicrosecondsPerOperation", "NODES µS/ANSWER", 1) {
      $0.answers.nodeMicroseconds
    },
    RoundMetric("clientMicrosecondsPerOperation", "CLIENTS µS/ANSWER", 1) {
      $0.answers.clientMicrosecondsPerOperation
    },
    RoundMetric("nodeMegabytes", "NODES MB", 0) { $0.answers.nodeMegabytes },
    RoundMetric("settleMilliseconds", "SETTLED MS", 0) { Double($0.settleMilliseconds) },
    RoundMetric("overloaded", "503", 0) { $0.answers.overloadedCount },
    RoundMetric("undecided", "504", 0) { $0.answers.undecidedCount },
  ])

  private static let loads: [ReportField<Load>] =
    [
      ReportField("nodes", "NODES") { .number($0.nodeCount) },
      ReportField("load", "LOAD", .left) { .text($0.name) },
    ] + medians.map { $0.of(\.runs) }

  private static let clusters: [ReportField<Cluster>] = [
    ReportField("nodes", "# nodes: ") { .number($0.nodeCount) },
    ReportField("finalToQuorum", "final batch throughput is # of quorum; ") {
      .decimal($0.finalToQuorum, 2)
    },
    ReportField("executedHeight", "all nodes executed height # ") {
      .number($0.end.executedHeight)
    },
    ReportField("executedRoot", "with root #\n") { .text($0.end.rootText) },
    ReportField("loads") { cluster in
      ReportValue(
        .object(
          cluster.loads.map { JSONMember(key: $0.name, value: medians.json(of: $0.runs)) }))
    },
  ]

  private static let fields: [ReportField<FinalityReport>] =
    AnswerSettings.fields.map { $0.of(\.settings) } + DiskSync.fields.map { $0.of(\.sync) } + [
      ReportField("pacedPerSecond") { .number($0.pacedPerSecond) },
      ReportField("clusters") { .rows(clusters, $0.clusters) },
      ReportField("regions") { ReportValue(RegionResult.fields.json(of: $0.regions)) },
    ]

  /// Returns the human-readable report.
  func text(_ console: Console) -> String {
    FinalityReport.loads.table(of: clusters.flatMap(\.loads)).text(console) + "\n"
      + clusters.map { FinalityReport.clusters.prose(of: $0) }.joined()
      + DiskSync.fields.prose(of: sync)
      + RegionResult.fields.prose(of: regions)
  }

  /// The machine-readable report.
  var json: JSONValue { FinalityReport.fields.json(of: self) }
}
