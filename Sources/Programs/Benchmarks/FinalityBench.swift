internal import JSONText
internal import Platform
internal import Configuration
internal import LoadKit
internal import ProgramKit

/// The benchmark of finality latency and throughput for answers.
struct FinalityBench: Benchmark {
  static let help = CommandHelp(
    "bench finality", summary: "Measure the latency and throughput of final writes",
    details: """
      Starts one cluster per size in a temporary directory. Clients submit answers at
      consistency level final: first one per request at a fixed moderate rate, with
      latency measured from the scheduled send time, then in batches from many clients at
      full speed. For comparison, the same load also runs at level quorum. After each
      measurement, every node must have executed everything and reached the same height
      and root. A last run simulates seven nodes in seven regions in virtual time. Clients
      and nodes share this host's CPUs. Use a release build.

      Then it counts CPU time and disk writes per node: of single questions, and of answers
      over their question's whole life (asked, answered by 100 agents, closed, a tenth
      resolved, snapshots) on a ledger with a history, beside the same rows in plain SQLite.
      """,
    examples: [
      "bench finality": "about twenty minutes",
      "bench finality --nodes 4 --seconds 3 --repeats 1 --only latency": "a quick run",
      "bench finality --only life --program ./old": "the cost of an answer in another build",
    ])

  /// A load that is measured.
  private typealias Load = (name: String, pattern: AnswerPattern, clients: Int)

  /// Connections under moderate load.
  private static let pacedClients = 8
  /// Seeds of the simulated regions.
  private static let seeds: ClosedRange<UInt64> = 1...5

  private let nodeCounts: [Int]
  private var settings: AnswerSettings
  private let pacedPerSecond: Int
  private let history: Int
  private let only: String?
  private let program: String?

  init(_ options: inout OptionReader) {
    nodeCounts =
      options.value(.value("nodes", "N,N", "cluster sizes to measure (default: 4,7,10)")) {
        try ArgumentList.integers($0, "--nodes", in: 4...ClusterFile.nodesMax)
      } ?? [4, 7, 10]
    settings = AnswerSettings(
      &options, clients: "number of connections for batches", batch: "answers per batch")
    pacedPerSecond = options.integer(
      "rate", "answers per second at the fixed rate", in: 1...10_000, default: 50)
    settings.repeats = options.rounds("repetitions of each load; reports medians", name: "repeats")
    history = options.integer(
      "history", "answers in the ledger before the whole-life load", in: 1_000...100_000_000,
      default: 1_000_000)
    only = options.value(
      .value(
        "only", "PART", choices: ["latency", "questions", "life"], "latency, questions or life")
    ) { $0 }
    program = options.program()
  }

  func run(_ context: BenchContext) throws -> Int32 {
    let context = context.running(program)
    let latency = try includes("latency") ? measureLatency(context) : nil
    let lifecycle = LifecycleBench(settings: settings, history: history)
    var costs = try includes("questions") ? lifecycle.measureQuestions(context) : []
    if includes("life") { costs += try lifecycle.measureAnswers(context) }
    context.report(
      (latency?.json ?? [:]).appending([
        "costs": ReportValue.rows(LifecycleBench.columns, costs).json
      ]),
      (latency?.text(context.console) ?? "")
        + (costs.isEmpty ? "" : LifecycleBench.columns.table(of: costs).text(context.console)))
    return latency?.regions.violation == nil ? ExitStatus.success : ExitStatus.failure
  }

  private func includes(_ part: String) -> Bool { only == nil || only == part }

  private func measureLatency(_ context: BenchContext) throws -> FinalityReport {
    let sync = try DiskSync.measure(context.console)
    let clusters = try nodeCounts.map { count in
      try context.withCluster(of: count) { try measure($0, context.console) }
    }
    context.console.error("seven simulated regions …")
    return FinalityReport(
      settings: settings, pacedPerSecond: pacedPerSecond, sync: sync, clusters: clusters,
      regions: try RegionBench.run(seeds: Self.seeds))

  }

  /// Moderate load and full load, each at both levels.
  private var loads: [Load] {
    let paced = min(Self.pacedClients, settings.clients)
    let pace = UInt64(1_000_000_000 * paced / pacedPerSecond)
    return ["final", "quorum"].flatMap { level -> [Load] in
      let single = AnswerPattern(phase: .single, level: level, intervalNanoseconds: pace)
      let batch = AnswerPattern(phase: .batch, batchCount: settings.batchCount, level: level)
      return [("paced \(level)", single, paced), ("batch \(level)", batch, settings.clients)]
    }
  }

  /// Measures each load repeatedly, interleaved so that all run under the same conditions.
  private func measure(_ cluster: LocalCluster, _ console: Console) throws -> FinalityReport.Cluster
  {
    let endpoints = cluster.endpoints
    console.error("\(endpoints.count) nodes: asking \(AnswerLoad.questionCount) questions …")
    var answers = try AnswerLoad(
      endpoints: endpoints, processes: cluster.processIDs,
      clientCount: settings.clients, bytes: settings.bytes)
    try cluster.settle()
    var report = FinalityReport.Cluster(
      nodeCount: endpoints.count,
      loads: loads.map { FinalityReport.Load(nodeCount: endpoints.count, name: $0.name) })
    // Warm-up, not measured.
    for load in loads {
      _ = try answers.run(load.pattern, seconds: LoadGenerator.warmUpSeconds, clients: load.clients)
    }
    try cluster.settle()
    for number in 1...settings.repeats {
      for (index, load) in loads.enumerated() {
        let metrics = try measure(load, &answers, cluster)
        report.loads[index].runs.append(metrics)
        let result = metrics.answers
        console.error(
          "\(load.name) \(number)/\(settings.repeats): "
            + "\(Int(result.operationsPerSecond.rounded()))/s, "
            + "p50 \(Int(result.medianMilliseconds.rounded())) ms, "
            + "p99 \(Int(result.p99Milliseconds.rounded())) ms")
      }
    }
    report.end = try cluster.settle().views[0]
    return report
  }

  private func measure(
    _ load: Load, _ answers: inout AnswerLoad, _ cluster: LocalCluster
  ) throws -> FinalityResult {
    let endpoints = cluster.endpoints
    let inspection = NodeInspection(endpoints)
    let initialStates = try endpoints.indices.map(inspection.state)
    let before = try chain(endpoints[0])
    let outcome = try answers.run(load.pattern, seconds: settings.seconds, clients: load.clients)
    let after = try chain(endpoints[0])
    let metrics = try outcome.validated()
    // Everything acknowledged must be executed on every node, in identical blocks.
    let settled = try cluster.settle()
    for (index, initialState) in initialStates.enumerated() {
      let executed = try inspection.state(index).operations - initialState.operations
      guard executed >= metrics.operations else {
        throw WorkFailure(
          "\(metrics.operations) answers were acknowledged, but node \(index + 1) executed "
            + "\(executed) new operations")
      }
    }
    let blocks = after.blocks - min(after.blocks, before.blocks)
    let bundles = after.bundles - min(after.bundles, before.bundles)
    return FinalityResult(
      answers: metrics, blocksPerSecond: Double(blocks) / outcome.seconds,
      bundlesPerBlock: Double(bundles) / Double(max(1, blocks)),
      snapshots: after.snapshots - min(after.snapshots, before.snapshots),
      settleMilliseconds: settled.milliseconds)
  }

  private func chain(_ endpoint: String) throws -> FinalityView {
    guard let view = FinalityView(querying: APIClient(probing: endpoint, milliseconds: 2_000))
    else { throw WorkFailure("\(endpoint)/metrics", lacks: "the finality status") }
    return view
  }
}
