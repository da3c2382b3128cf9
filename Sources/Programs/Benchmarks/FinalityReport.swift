internal import JSONText
internal import LoadKit
internal import ProgramKit

/// The result of one measurement of `bench finality`.
struct FinalityFigures: Sendable {
  let answers: LoadFigures
  /// Blocks finalized per second at the first node.
  let blocksPerSecond: Double
  let bundlesPerBlock: Double
  /// Snapshots that the first node finished meanwhile.
  let snapshots: UInt64
  /// The time from the last answer until every node had executed everything.
  let settleMilliseconds: Int
}

/// The figures of `bench finality`, as medians over the repetitions.
struct FinalityReport: Sendable {
  /// The measurements of one load on one cluster.
  struct Load: Sendable {
    /// Nodes, all of them validators.
    let nodeCount: Int
    let name: String
    /// The repetitions, in order.
    var runs: [FinalityFigures] = []
  }

  /// The measurements on one cluster.
  struct Cluster: Sendable {
    /// Nodes, all of them validators.
    let nodeCount: Int
    /// The figures by load.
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
  let regions: RegionFigures

  private static let medians = Measured<FinalityFigures>.medians([
    Measured("operationsPerSecond", "ANSWERS/S", 0) { $0.answers.operationsPerSecond },
    Measured("p50Milliseconds", "P50 MS", 1) { $0.answers.medianMilliseconds },
    Measured("p99Milliseconds", "P99 MS", 1) { $0.answers.p99Milliseconds },
    Measured("maxMilliseconds", "MAX MS", 1) { $0.answers.maxMilliseconds },
    Measured("blocksPerSecond", "BLOCKS/S", 1) { $0.blocksPerSecond },
    Measured("bundlesPerBlock", "BUNDLES/BLOCK", 1) { $0.bundlesPerBlock },
    Measured("snapshots", "SNAPSHOTS", 0) { Double($0.snapshots) },
    Measured("nodeMicrosecondsPerOperation", "NODES µS/ANSWER", 1) { $0.answers.nodeMicroseconds },
    Measured("clientMicrosecondsPerOperation", "CLIENTS µS/ANSWER", 1) {
      $0.answers.clientMicrosecondsPerOperation
    },
    Measured("nodeMegabytes", "NODES MB", 0) { $0.answers.nodeMegabytes },
    Measured("settleMilliseconds", "SETTLED MS", 0) { Double($0.settleMilliseconds) },
    Measured("overloaded", "503", 0) { $0.answers.overloaded },
    Measured("undecided", "504", 0) { $0.answers.undecided },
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

  private static let figures: [ReportField<FinalityReport>] =
    AnswerSettings.figures.map { $0.of(\.settings) } + DiskSync.figures.map { $0.of(\.sync) } + [
      ReportField("pacedPerSecond") { .number($0.pacedPerSecond) },
      ReportField("clusters") { .rows(clusters, $0.clusters) },
      ReportField("regions") { ReportValue(RegionFigures.figures.json(of: $0.regions)) },
    ]

  /// Returns the human-readable report.
  func text(_ console: Console) -> String {
    FinalityReport.loads.table(of: clusters.flatMap(\.loads)).text(console) + "\n"
      + clusters.map { FinalityReport.clusters.prose(of: $0) }.joined()
      + DiskSync.figures.prose(of: sync)
      + RegionFigures.figures.prose(of: regions)
  }

  /// The machine-readable report.
  var json: JSONValue { FinalityReport.figures.json(of: self) }
}
