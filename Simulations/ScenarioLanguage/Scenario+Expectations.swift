package import Histories
package import Primitives

/// A bound on the wait for one level.
struct GapBound: Sendable {
  let tier: WriteTier
  let longest: TimeSpan
  /// Whether it holds at every node, and not only at some node.
  let isPerNode: Bool
}

extension Scenario {
  /// Whether the scenario has any of `gapBounds`.
  package var hasGapBounds: Bool { !gapBounds.isEmpty }

  /// The time for which a probe waits. It grows with the scenario's delays, since a level that is
  /// slower than this counts as unavailable.
  package var probeTimeout: TimeSpan {
    let delays = network.distances.map(\.delay) + [network.delay.longest]
    let slowdowns = steps.compactMap { step -> TimeSpan? in
      if case .slowNetwork(let delay) = step.fault.kind { return delay }
      if case .slowDisk(let latency) = step.fault.kind { return latency }
      return nil
    }
    let step = [delays, slowdowns, [diskLatency.longest]].reduce(0) {
      $0 + ($1.max()?.nanoseconds ?? 0)
    }
    return TimeSpan(nanoseconds: min(2_000_000_000 + 12 * step, 30_000_000_000))
  }

  /// Counts the acknowledged `final` writes of agents. Generated faults may leave no quorum before
  /// the first of them, so under `expect progress` the probes up to then count instead.
  private func finalWriteCount(of levels: [LevelProbes], calls attempts: [WriteAttempt]) -> Int {
    let calls = attempts.filter { $0.tier == .final }
    let count = calls.count { $0.outcome == .acknowledged }
    guard count == 0, expectsProgress else { return count }
    let probes = levels.filter { $0.tier == .final }.flatMap(\.cluster)
    let served = probes.filter { $0.status == .served }
    let hadQuorum = calls.contains { call in served.contains { $0.start >= call.call } }
    return hadQuorum ? 0 : served.count
  }

  /// Evaluates the workload expectations, for the simulator and for drills. One that was never
  /// exercised is not met.
  package func expectations(
    of levels: [LevelProbes], calls attempts: [WriteAttempt], _ report: WorkloadReport,
    phases: PhaseReport? = nil
  ) -> [ControlVerdict.Expectation] {
    var results = gapBounds.map { evaluate($0, levels, phases) }
    if clients.count > 0, clients.finalMillionths > 0 {
      let count = finalWriteCount(of: levels, calls: attempts)
      results.append(
        .init(
          "final writes are acknowledged", actual: count > 0 ? "\(count)" : "none", isMet: count > 0
        )
      )
    }
    guard questions != nil || settleBound != nil else { return results }
    let text =
      "every question settles" + (settleBound.map { " within \(Self.text($0.nanoseconds))" } ?? "")
    guard report.asked > 0 else {
      let hint =
        questions != nil && plannedQuestion(0) == nil
        ? "; the duration must be the deadline plus 2s or more" : ""
      return results + [.init(text, actual: "never exercised: none was asked" + hint, isMet: false)]
    }
    let slowest = report.settleMaxNanoseconds
    let limit = settleBound?.nanoseconds ?? .max
    return results + [
      .init(
        text, actual: "\(report.settled) of \(report.asked), within \(Self.text(slowest))",
        isMet: report.settled == report.asked && slowest <= limit)
    ]
  }

  /// Evaluates `expect commands`, which the core simulator reports under a checker of its own.
  package func commandExpectation(of levels: [LevelProbes], phases: PhaseReport? = nil)
    -> ControlVerdict.Expectation?
  {
    orderedGap.map {
      evaluate(GapBound(tier: .ordered, longest: $0, isPerNode: false), levels, phases)
    }
  }

  private func evaluate(_ bound: GapBound, _ levels: [LevelProbes], _ phases: PhaseReport?)
    -> ControlVerdict.Expectation
  {
    let text =
      "\(bound.tier.rawValue) writes pause for at most \(Self.text(bound.longest.nanoseconds))"
      + (bound.isPerNode ? " on every node" : "")
    let level = levels.first { $0.tier == bound.tier }
    var worst = (wait: UInt64(0), location: "")
    for node in bound.isPerNode ? (0..<nodeCount).map(Optional.some) : [nil] {
      let location = node.map { " on node \($0 + 1)" } ?? ""
      guard let wait = level?.longestWait(at: node) else {
        return .init(
          text, actual: "never exercised: none was acknowledged" + location, isMet: false)
      }
      // The end of the run would otherwise make any outage look short.
      if let phases, phases.endsUnavailable(bound.tier, at: node) {
        return .init(text, actual: "still unavailable when the run ended" + location, isMet: false)
      }
      if wait > worst.wait { worst = (wait, location) }
    }
    return .init(
      text, actual: Self.text(worst.wait) + worst.location,
      isMet: worst.wait <= bound.longest.nanoseconds)
  }

  private static func text(_ nanoseconds: UInt64) -> String { "\(nanoseconds / 1_000_000) ms" }
}
