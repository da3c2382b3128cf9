internal import JSONText
internal import Primitives
internal import ProgramKit
internal import Simulator

/// The results of the simulated regions.
package struct RegionFigures: Sendable {
  /// Runs, one per seed.
  var runs = 0
  /// Writes that became final.
  var writes = 0
  /// Writes whose clients gave up.
  var undecided = 0
  /// The time that half of the writes stayed below, in milliseconds of virtual time.
  package var medianMilliseconds: UInt64 = 0
  /// The time that 99 of 100 writes stayed below, in milliseconds of virtual time.
  package var p99Milliseconds: UInt64 = 0
  /// The first broken rule of a run; `nil` when all kept them.
  package var violation: String?

  /// The figures, and the sentence that they make for people.
  static let figures: [ReportField<RegionFigures>] = [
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
      let aim = RegionBench.aimMilliseconds
      return FigureValue(
        .number(aim),
        ($0.medianMilliseconds < aim ? "below" : "NOT below") + " the target of \(aim)")
    },
    ReportField("violation", "#") {
      FigureValue(.text($0.violation), $0.violation.map { "invariant violated: \($0)\n" } ?? "")
    },
  ]
}

/// Measures in virtual time how soon writes become final when each node is in another part of the
/// world: the nodes' own code, messages as late as light in cables makes them.
package enum RegionBench {
  static let aimMilliseconds: UInt64 = 500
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
  package static func run(seeds: ClosedRange<UInt64>) throws -> RegionFigures {
    let scenario = try Scenario(name: "finality-regions", parsing: scenarioText)
    var figures = RegionFigures()
    var delays: [TimeSpan] = []
    for seed in seeds {
      let verdict = Simulation.run(scenario, seed: seed)
      figures.runs += 1
      figures.undecided += verdict.writes.undecided
      delays += verdict.finalDelays
      if let violation = verdict.violation, figures.violation == nil {
        figures.violation = "seed \(seed): \(violation.detail)"
      }
    }
    delays.sort()
    figures.writes = delays.count
    figures.medianMilliseconds = milliseconds(Statistics.percentile(500, of: delays))
    figures.p99Milliseconds = milliseconds(Statistics.percentile(990, of: delays))
    return figures
  }

  /// Rounded up.
  private static func milliseconds(_ span: TimeSpan?) -> UInt64 {
    ((span?.nanoseconds ?? 0) + 999_999) / 1_000_000
  }
}
