internal import JSONText
internal import Primitives
internal import ProgramKit
internal import ScenarioLanguage
internal import Simulator

/// The benchmark, in virtual time, of replication latency and traffic in a large multi-region
/// cluster, with and without relays.
struct SpreadBench: Benchmark {
  static let help = CommandHelp(
    "bench spread", summary: "Measure how fast a write spreads in a large simulated cluster",
    details: """
      Simulates nodes in seven regions, with a disk latency of 1 to 5 ms. Measures, in
      virtual time, how long a write takes from its own node's disk to every other, and
      how many replication messages and bytes a node sends for it: first with direct
      all-to-all sends, then with two levels of relays. The results do not depend on the
      host.
      """,
    examples: [
      "bench spread": "two hundred nodes",
      "bench spread --nodes 50 -o json": "as JSON",
    ])

  /// The result of one dissemination strategy.
  private struct RunResult: Sendable {
    let name: String
    let writes: Int
    let medianMilliseconds: UInt64
    let p99Milliseconds: UInt64
    let messagesPerNode: Double
    let bytesPerNode: Double
    let violation: String?
  }

  private static let fields: [ReportField<RunResult>] = [
    ReportField("spreading", "GOSSIP", .left) { .text($0.name) },
    ReportField("writes", "WRITES") { .number($0.writes) },
    ReportField("allP50Milliseconds", "TO ALL P50 MS") { .number($0.medianMilliseconds) },
    ReportField("allP99Milliseconds", "P99 MS") { .number($0.p99Milliseconds) },
    ReportField("messagesPerNodeAndWrite", "MESSAGES/NODE") { .decimal($0.messagesPerNode, 1) },
    ReportField("bytesPerNodeAndWrite", "BYTES/NODE") { .decimal($0.bytesPerNode, 0) },
    ReportField("violation") { .text($0.violation) },
  ]

  private let count: Int
  private let seconds: Int
  private let rate: Int
  private let seed: UInt64

  init(_ options: inout OptionReader) {
    count = options.integer(
      "nodes", "number of simulated nodes", in: 2...Scenario.nodesMax, default: 200)
    seconds = options.seconds("seconds of virtual time to write for", default: 5)
    rate = options.integer("rate", "writes per second", in: 1...1_000, default: 20)
    seed = options.seed("random seed", placeholder: "N")
  }

  func run(_ context: BenchContext) throws -> Int32 {
    let results = try [false, true].map { hasRelays in
      context.console.error("\(count) nodes, \(hasRelays ? "by relays" : "directly") …")
      return try simulate(hasRelays: hasRelays)
    }
    let report: JSONValue = [
      "simulated": .bool(true), "nodes": .number(count), "seconds": .number(seconds),
      "results": ReportValue.rows(Self.fields, results).json,
    ]
    context.report(report, Self.fields.table(of: results).text(context.console))
    return results.allSatisfy { $0.violation == nil } ? ExitStatus.success : ExitStatus.failure
  }

  private func simulate(hasRelays: Bool) throws -> RunResult {
    var text = """
      nodes \(count)
      duration \(seconds + 2)s
      disk latency 1ms..5ms
      clients \(min(count, 32)) rate \(rate)/s quorum 0% patient
      expect converged within 20s

      """
    if hasRelays { text += "relays\n" }
    for high in 1..<count {
      for low in 0..<high {
        text += "distance \(low + 1) \(high + 1) \(Regions.delay(low, high))ms\n"
      }
    }
    let scenario = try Scenario(name: "spread", parsing: text)
    var options = Simulation.Options()
    options.measuresPropagation = true
    let verdict = Simulation.run(scenario, seed: seed, options: options)
    let propagation = verdict.propagation ?? PropagationStatistics()
    let delays = propagation.delays.sorted()
    func milliseconds(_ permille: Int) -> UInt64 {
      ((Statistics.percentile(permille, of: delays)?.nanoseconds ?? 0) + 999_999) / 1_000_000
    }
    let nodeWrites = Double(max(1, delays.count) * count)
    return RunResult(
      name: hasRelays ? "relays" : "direct", writes: delays.count,
      medianMilliseconds: milliseconds(500), p99Milliseconds: milliseconds(990),
      messagesPerNode: Double(propagation.messages) / nodeWrites,
      bytesPerNode: Double(propagation.bytes) / nodeWrites, violation: verdict.violation?.detail)
  }
}
