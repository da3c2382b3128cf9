internal import JSONText
internal import LoadKit
internal import Platform
internal import ProgramKit

/// The benchmark of the resource usage of idle nodes.
struct IdleBench: ClusterBenchmark {
  static let help = CommandHelp(
    "bench idle", summary: "Measure the CPU and RAM usage of idle nodes",
    details: """
      Starts a cluster, leaves it idle and prints JSON: each node's CPU usage as a
      percentage of one CPU (median over the rounds), and the total RAM of all nodes,
      counting shared pages once.
      """,
    examples: ["bench idle": "ten nodes, three rounds of ten seconds"])

  let nodes: Int
  private let seconds: Int
  private let rounds: Int

  init(_ options: inout OptionReader) {
    nodes = options.nodes(default: 10)
    seconds = options.seconds("seconds per round", default: 10)
    rounds = options.rounds()
  }

  func measure(_ cluster: LocalCluster, sync: JSONValue, _ console: Console) throws -> JSONValue {
    // Lets startup work finish first.
    SystemClock.pause(milliseconds: 3_000)
    let shares = try (0..<rounds).map { _ in
      try Self.percentOfCore(cluster.processIDs, seconds: seconds)
    }
    let medians = (0..<nodes).map { node in Statistics.median(shares.map { $0[node] }) }
    let means = Spread(shares.map { $0.reduce(0, +) / Double(nodes) })
    let bytes = try ProcessUsage.residentBytes(of: cluster.processIDs)
    let report: JSONValue = [
      "nodes": .number(nodes), "seconds": .number(seconds), "rounds": .number(rounds),
      "percentOfCore": .array(medians.map { .rounded($0, 3) }),
      "meanPercent": .rounded(means.median, 3),
      "meanPercentSpread": [
        "lowest": .rounded(means.lowest, 3), "highest": .rounded(means.highest, 3),
      ],
      "maxPercent": .rounded(medians.max() ?? 0, 3),
      "residentBytes": .number(bytes), "bytesPerNode": .number(bytes / nodes),
    ]
    return report.appending(sync)
  }

  /// Measures one round.
  static func percentOfCore(_ processes: [Int32], seconds: Int) throws -> [Double] {
    let before = try processes.map(ProcessUsage.runningThreadsSeconds)
    let start = SystemClock.nanoseconds
    SystemClock.pause(milliseconds: seconds * 1_000)
    let elapsed = Double(SystemClock.nanoseconds - start) / 1_000_000_000
    let after = try processes.map(ProcessUsage.runningThreadsSeconds)
    return zip(after, before).map { max(0, $0 - $1) * 100 / elapsed }
  }
}
