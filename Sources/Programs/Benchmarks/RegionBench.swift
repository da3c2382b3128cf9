internal import JSONText
internal import Primitives
internal import ProgramKit
internal import ScenarioLanguage
internal import Simulator

/// The results of the simulated regions.
package struct RegionResult: Sendable {
  /// Runs, one per seed.
  var runs = 0
  /// Writes that became final.
  var writes = 0
  /// Writes whose clients gave up.
  var undecided = 0
  /// The p50 write latency, in virtual time.
  package var medianMilliseconds: UInt64 = 0
  /// The p99 write latency, in virtual time.
  package var p99Milliseconds: UInt64 = 0
  /// The first invariant violation of any run.
  package var violation: String?

  /// The report fields, with their human-readable templates.
  static let fields: [ReportField<RegionResult>] = [
    ReportField("simulated") { _ in .bool(true) },
    ReportField(
      "nodes",
      "# regions (simulated, \(RegionBench.shortestMilliseconds) to "
        + "\(RegionBench.longestMilliseconds) ms one way): "
    ) { _ in .number(RegionBench.nodeCount) },
    ReportField("runs") { .number($0.runs) },
    ReportField("writes", "# writes final after ") { .number($0.writes) },
    ReportField("undecided") { .number($0.undecided) },
    ReportField("p50Milliseconds", "# ms (p50), ") { .number($0.medianMilliseconds) },
    ReportField("p99Milliseconds", "# ms (p99); ") { .number($0.p99Milliseconds) },
    ReportField("aimMilliseconds", "# ms\n") {
      let target = RegionBench.targetMilliseconds
      return ReportValue(
        .number(target),
        ($0.medianMilliseconds < target ? "below" : "NOT below") + " the target of \(target)")
    },
    ReportField("violation", "#") {
      ReportValue(.text($0.violation), $0.violation.map { "invariant violated: \($0)\n" } ?? "")
    },
  ]
}

/// The benchmark of finality latency with each node in a different region. It runs production code
/// in virtual time, with realistic WAN delays.
package enum RegionBench {
  static let targetMilliseconds: UInt64 = 500
  static let nodeCount = 7

  static var shortestMilliseconds: UInt64 { Regions.milliseconds.joined().min() ?? 0 }
  static var longestMilliseconds: UInt64 { Regions.milliseconds.joined().max() ?? 0 }

  /// The scenario as text, which `simulate` also runs.
  package static var scenarioText: String {
    var text = """
      # Seven validators in as many parts of the world: how soon is a write final?
      nodes 7
      duration 20s
      network loss 0.1%
      disk latency 1ms..5ms
      clients 7 rate 20/s final 100% patient
      finality epochs 1000
      expect converged within 20s

      """
    for (high, row) in Regions.milliseconds.enumerated() {
      for (low, delay) in row.enumerated() {
        text += "distance \(low + 1) \(high + 1) \(delay)ms\n"
      }
    }
    return text
  }

  /// Runs the scenario from each seed.
  package static func run(seeds: ClosedRange<UInt64>) throws -> RegionResult {
    let scenario = try Scenario(name: "finality-regions", parsing: scenarioText)
    var result = RegionResult()
    var delays: [TimeSpan] = []
    for seed in seeds {
      let verdict = Simulation.run(scenario, seed: seed)
      result.runs += 1
      result.undecided += verdict.writes.undecided
      delays += verdict.finalDelays
      if let violation = verdict.violation, result.violation == nil {
        result.violation = "seed \(seed): \(violation.detail)"
      }
    }
    delays.sort()
    result.writes = delays.count
    result.medianMilliseconds = milliseconds(Statistics.percentile(500, of: delays))
    result.p99Milliseconds = milliseconds(Statistics.percentile(990, of: delays))
    return result
  }

  /// Converts to milliseconds, rounding up.
  private static func milliseconds(_ span: TimeSpan?) -> UInt64 {
    ((span?.nanoseconds ?? 0) + 999_999) / 1_000_000
  }
}
