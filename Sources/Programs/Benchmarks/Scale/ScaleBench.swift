internal import Platform
internal import Configuration
internal import Glibc
internal import JSONText
internal import LoadKit
internal import ProgramKit

/// The benchmark of write and read costs as one dimension grows.
struct ScaleBench: Benchmark {
  static let help = CommandHelp(
    "bench scale", summary: "Measure how write and read costs scale",
    details: """
      Varies four dimensions, one at a time: nodes, agents, answers to one question, and
      prior operations. At each step, one client asks questions and then reads the outcome
      of one. Reports median latency, CPU time of all nodes, and RAM. Writes DIR/scale.csv
      and a chart, DIR/scale.svg. Clients and nodes share this host's CPUs. Use a release
      build.
      """,
    examples: [
      "bench scale": "about ten minutes",
      "bench scale --agents 0 --answers 0 --history 0": "vary only the number of nodes",
    ])

  /// The cluster size on all axes except `nodes`.
  private static let nodeCount = 3

  private let output: String
  private let seconds: Int
  private let rounds: Int
  private var axes: [(axis: ScaleAxis, counts: [Int])] = []

  init(_ options: inout OptionReader) {
    let out = Option.value("out", "DIR", "output directory (default: the current directory)")
    output = options.value(out) { $0 } ?? "."
    seconds = options.seconds("seconds per round", default: 2)
    rounds = options.rounds("number of rounds; reports medians")
    for axis in ScaleAxis.allCases {
      let defaults = axis.defaultCounts.map { "\($0)" }.joined(separator: ",")
      let option = Option.value(
        axis.rawValue, "N,N", "\(axis.title) (default: \(defaults)); 0 skips")
      let limit = axis == .nodes ? ClusterFile.nodesMax : 1_000_000
      let explicitCounts = options.value(option) {
        try ArgumentList.integers($0, "--\(axis.rawValue)", in: 0...limit)
      }
      let counts = (explicitCounts ?? axis.defaultCounts).filter { $0 > 0 }.sorted()
      if !counts.isEmpty { axes.append((axis, counts)) }
    }
  }

  func run(_ context: BenchContext) throws -> Int32 {
    guard !axes.isEmpty else {
      throw UsageError("nothing to measure: set at least one dimension above 0")
    }
    let directory = try Files.absolute(output)
    let sync = try DiskSync.measure(context.console)
    try Files.makeDirectory(directory)
    guard access(directory, W_OK) == 0 else {
      throw IOError("write to", directory, code: errno)
    }
    var points: [ScalePoint] = []
    for (axis, counts) in axes {
      // Each node count needs a new cluster; the other dimensions grow within one.
      for steps in axis == .nodes ? counts.map({ [$0] }) : [counts] {
        points += try context.withCluster(of: axis == .nodes ? steps[0] : Self.nodeCount) {
          try measure(axis, steps, on: $0, context.console)
        }
        try Self.save(points, in: directory)
      }
    }
    let rows = ReportValue.rows(ScalePoint.fields, points).json
    context.report(
      DiskSync.fields.json(of: sync).appending(["points": rows]),
      ScalePoint.fields.table(of: points).text(context.console) + DiskSync.fields.prose(of: sync))
    return ExitStatus.success
  }

  private func measure(
    _ axis: ScaleAxis, _ counts: [Int], on cluster: LocalCluster, _ console: Console
  ) throws -> [ScalePoint] {
    var state = try ScaleState(cluster)
    return try counts.map { count in
      try state.grow(axis, to: count)
      let results = try [true, false].map(state.load).map { load in
        LoadRounds(
          rounds: try (0..<rounds).map { _ in try load.measure(clients: 1, seconds: seconds) })
      }
      let point = ScalePoint(axis: axis, count: count, writes: results[0], reads: results[1])
      console.error(
        "\(count) \(axis.title): write \(point.write.medianMicroseconds) µs, read "
          + "\(point.read.medianMicroseconds) µs")
      return point
    }
  }

  /// Writes the CSV file and the chart, so that results survive the failure of a later step.
  private static func save(_ points: [ScalePoint], in directory: String) throws {
    let chart = CurveChart(points, keys: ScalePoint.curves.map(\.key))
    for (name, text) in [("scale.csv", ScalePoint.table(points)), ("scale.svg", chart.text)] {
      try Files.replace(Files.resolve(name, in: directory), with: Array(text.utf8))
    }
  }
}
