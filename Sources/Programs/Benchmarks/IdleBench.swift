internal import Configuration
internal import JSONText
internal import LoadKit
internal import ProgramKit

/// Measures what nodes cost that have nothing to do.
struct IdleBench {
  let seconds: Int
  let rounds: Int
  let sync: DiskSync
  let cluster: LocalCluster

  /// Processor time of each node, in percent of one processor, and its memory.
  func run() throws -> JSONValue {
    let nodes = cluster.file.nodes
    // What the start has left to do is not idleness.
    MonotonicClock.pause(milliseconds: 3_000)
    let shares = try (0..<rounds).map { _ in try measure() }
    let medians = nodes.indices.map { node in Statistics.median(shares.map { $0[node] }) }
    let means = shares.map { $0.reduce(0, +) / Double(nodes.count) }
    let bytes = try ProcessMemory.residentBytes(of: nodes.map(\.pid))
    let settings: JSONValue = [
      "nodes": .number(nodes.count), "seconds": .number(seconds), "rounds": .number(rounds),
      "percentOfCore": .array(medians.map { IdleBench.percent($0) }),
      "meanPercent": IdleBench.percent(Statistics.median(means)),
      "meanPercentSpread": [
        "lowest": IdleBench.percent(means.min() ?? 0),
        "highest": IdleBench.percent(means.max() ?? 0),
      ],
      "maxPercent": IdleBench.percent(medians.max() ?? 0),
      "residentBytes": .number(bytes), "bytesPerNode": .number(bytes / nodes.count),
    ]
    return .object((settings.object ?? []) + DiskSync.figures.members(of: sync))
  }

  /// One round: the share of a processor that each node used, in percent.
  private func measure() throws -> [Double] {
    let nodes = cluster.file.nodes
    let before = try nodes.map { try ProcessorTime.nanoseconds(of: $0.pid) }
    let start = MonotonicClock.nanoseconds
    MonotonicClock.pause(milliseconds: seconds * 1_000)
    let elapsed = MonotonicClock.nanoseconds - start
    return try nodes.enumerated().map { index, node in
      let used = try ProcessorTime.nanoseconds(of: node.pid) - before[index]
      return Double(used) * 100 / Double(max(1, elapsed))
    }
  }

  private static func percent(_ number: Double) -> JSONValue {
    FigureValue.decimal(number, 3).json
  }
}
