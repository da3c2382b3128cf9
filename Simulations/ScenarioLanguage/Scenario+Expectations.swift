package import Histories
internal import Primitives

/// A bound on the time between two acknowledged writes of one level.
struct GapBound: Sendable {
  let tier: WriteTier
  let longest: TimeSpan
  /// Whether it holds for the writes of each node alone.
  let isPerNode: Bool
}

extension Scenario {
  /// Whether the scenario has any of `gapBounds`.
  package var hasGapBounds: Bool { !gapBounds.isEmpty }

  /// Evaluates the workload expectations, for the simulator and for drills. One that was never
  /// exercised is not met.
  package func expectations(
    of attempts: [WriteAttempt], _ report: WorkloadReport, during run: ClosedRange<UInt64>
  ) -> [ControlVerdict.Expectation] {
    var results = gapBounds.map { evaluate($0, attempts, during: run) }
    if clients.count > 0, clients.finalMillionths > 0 {
      let count = attempts.count { $0.tier == .final && $0.outcome == .acknowledged }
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

  private func evaluate(
    _ bound: GapBound, _ attempts: [WriteAttempt], during run: ClosedRange<UInt64>
  )
    -> ControlVerdict.Expectation
  {
    let text =
      "\(bound.tier.rawValue) writes pause for at most \(Self.text(bound.longest.nanoseconds))"
      + (bound.isPerNode ? " on every node" : "")
    var worst = (pause: UInt64(0), location: "")
    for node in bound.isPerNode ? (0..<nodeCount).map(Optional.some) : [nil] {
      let matching = attempts.filter { node == nil || $0.node == node }
      let gaps = WriteGaps(of: bound.tier, in: matching, from: run.lowerBound, to: run.upperBound)
      let location = node.map { " on node \($0 + 1)" } ?? ""
      guard gaps.acknowledged > 0 else {
        return .init(
          text, actual: "never exercised: none was acknowledged" + location, isMet: false)
      }
      if gaps.pauseMax > worst.pause { worst = (gaps.pauseMax, location) }
    }
    return .init(
      text, actual: Self.text(worst.pause) + worst.location,
      isMet: worst.pause <= bound.longest.nanoseconds)
  }

  private static func text(_ nanoseconds: UInt64) -> String { "\(nanoseconds / 1_000_000) ms" }
}
