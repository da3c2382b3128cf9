internal import Configuration
internal import JSONText
internal import LoadKit
internal import Platform
internal import ProgramKit

/// The benchmark of write latency against offered load.
struct LatencyBench: Benchmark {
  static let help = CommandHelp(
    "bench latency", summary: "Plot write latency against offered load",
    details: """
      Starts a cluster in a temporary directory, and submits single answers at fixed rates
      at each consistency level. The load is open-loop: latency counts from a request's
      scheduled start, also if it has to wait for a free connection. Then it kills one
      validator and measures again. Requests that are rejected, time out or stay unsent
      for as long again count as failed. Writes a chart, DIR/latency.svg. Clients and
      nodes share this host's CPUs. Use a release build.
      """,
    examples: [
      "bench latency": "about five minutes",
      "bench latency --sync-delay 2 --rtt 1": "as on cloud volumes in several zones",
    ])

  private struct Point: Sendable {
    let level: String
    let downCount: Int
    let offeredPerSecond: Int
    let result: LoadStatistics
  }

  private static let levels = ["local", "quorum", "final"]
  private static let fields: [ReportField<Point>] = [
    ReportField("level", "LEVEL", .left) { .text($0.level) },
    ReportField("validatorsDown", "DOWN") { .number($0.downCount) },
    ReportField("offeredPerSecond", "OFFERED/S") { .number($0.offeredPerSecond) },
    ReportField("operationsPerSecond", "ACHIEVED/S") { .decimal($0.result.operationsPerSecond, 0) },
    ReportField("p50Milliseconds", "P50 MS") { .decimal($0.result.medianMilliseconds, 1) },
    ReportField("p99Milliseconds", "P99 MS") { .decimal($0.result.p99Milliseconds, 1) },
    ReportField("maxMilliseconds", "MAX MS") { .decimal($0.result.maxMilliseconds, 1) },
    ReportField("failed", "FAILED") {
      .number($0.result.refusals.values.reduce($0.result.failedConnections, +))
    },
  ]

  private let nodes: Int
  private let rates: [Int]
  private let clients: Int
  private let seconds: Int
  private let output: String

  init(_ options: inout OptionReader) {
    nodes = options.nodes(atLeast: 4, default: 4)
    rates =
      options.value(
        .value("rates", "N,N", "offered answers per second (default: 10,100,1000,3000)")
      ) {
        try ArgumentList.integers($0, "--rates", in: 1...100_000).sorted()
      } ?? [10, 100, 1_000, 3_000]
    clients = options.clients("number of connections", atMost: 1_024, default: 256)
    seconds = options.seconds("seconds per rate and level", default: 10)
    output =
      options.value(.value("out", "DIR", "output directory (default: the current directory)")) {
        $0
      } ?? "."
  }

  func run(_ context: BenchContext) throws -> Int32 {
    let directory = try Files.absolute(output)
    try Files.makeDirectory(directory)
    let sync = try DiskSync.measure(context.console)
    var points: [Point] = []
    for downCount in 0...1 {
      points += try context.withCluster(of: nodes) {
        try measure($0, downCount: downCount, context.console)
      }
    }
    context.report(
      DiskSync.fields.json(of: sync).appending([
        "points": ReportValue.rows(Self.fields, points).json
      ]),
      Self.fields.table(of: points).text(context.console) + DiskSync.fields.prose(of: sync))
    let path = Files.resolve("latency.svg", in: directory)
    let chart = Self.chart(
      points, caption: "Latency in ms on \(nodes) nodes \(context.delays.text.dropLast())")
    try Files.replace(path, with: Array(chart.text.utf8))
    context.console.error("wrote \(path)")
    return ExitStatus.success
  }

  private func measure(_ cluster: LocalCluster, downCount: Int, _ console: Console) throws
    -> [Point]
  {
    // The first nodes are validators in a cluster of any size.
    let endpoints = Array(cluster.endpoints.dropFirst(downCount))
    console.error("asking \(AnswerLoad.questionCount) questions …")
    var load = try AnswerLoad(endpoints: endpoints, clientCount: clients, bytes: 256)
    for index in cluster.indices.prefix(downCount) { try cluster.kill(index) }
    func run(_ level: String, rate: Int, seconds: Int) throws -> LoadStatistics {
      try StopRequest.check()
      guard FinalitySettlement.wait(endpoints, timeoutMilliseconds: 180_000) != nil else {
        throw WorkFailure("the nodes have not executed the last load after three minutes")
      }
      let interval = UInt64(1_000_000_000 * clients / rate)
      let result = try load.run(
        AnswerPattern(phase: .single, level: level, intervalNanoseconds: interval), seconds: seconds
      )
      if let fault = result.fault { console.error(fault) }
      return result
    }
    // Registers the agents, and lets the validators notice a silent one.
    _ = try run("final", rate: 50, seconds: 2 * LoadGenerator.warmUpSeconds)
    return try rates.flatMap { rate in
      try Self.levels.map { level in
        let result = try run(level, rate: rate, seconds: seconds)
        console.error(
          "\(level), \(downCount) down, \(rate)/s offered: \(LoadRounds(rounds: [result]).summary)")
        return Point(level: level, downCount: downCount, offeredPerSecond: rate, result: result)
      }
    }
  }

  private static func chart(_ points: [Point], caption: String) -> CurveChart {
    CurveChart(
      caption: caption,
      panels: levels.map { level in
        let curves = ["", ", one down"].enumerated().flatMap {
          downCount, suffix -> [CurveChart.Curve] in
          let series = points.filter { $0.level == level && $0.downCount == downCount }
          return [
            (
              "p50 ms" + suffix,
              series.map { (Double($0.offeredPerSecond), $0.result.medianMilliseconds) }
            ),
            (
              "p99 ms" + suffix,
              series.map { (Double($0.offeredPerSecond), $0.result.p99Milliseconds) }
            ),
          ]
        }
        return ("answers offered per second, at \(level)", curves)
      })
  }
}
