/// The liveness check of a run: connected, healthy nodes that form a level's quorum serve it.
package enum ProgressCheck {
  /// The time that detecting a fault, an election and a change of view may take on a fast network.
  private static let failoverNanoseconds: UInt64 = 2_500_000_000
  /// The extra time for finding a broken link between healthy nodes and relaying around it.
  private static let relayNanoseconds: UInt64 = 7_000_000_000
  /// The one-way delays that the same steps and one write may take on a slow network.
  private static let delayCount: UInt64 = 16

  /// Checks every phase. `quorums` has an entry for each.
  package static func evaluate(_ levels: [LevelProbes], quorums: [Quorums])
    -> ControlVerdict.Expectation
  {
    let text = "healthy nodes that form a quorum serve its level"
    var longest: UInt64 = 0
    for level in levels {
      for (index, phase) in level.phases.enumerated() {
        let end = level.end(ofPhase: index)
        let bound = bound(in: phase, quorums[index])
        for node in quorums[index].nodes(owing: level.tier).sorted() {
          for sample in level.samples(inPhase: index, at: node) {
            // A later fault may have prolonged the wait.
            let wait = min(sample.end, end) - sample.start
            longest = max(longest, wait)
            guard wait > bound else { continue }
            let since = Milliseconds.brief(sample.start - level.phases[0].start)
            return .init(
              text,
              actual: "\(level.tier.rawValue) waited \(Milliseconds.brief(wait)) at node "
                + "\(node + 1) from \(since) (\(phase.label)); the limit is "
                + Milliseconds.brief(bound), isMet: false)
          }
        }
      }
    }
    return .init(text, actual: "within \(Milliseconds.brief(longest))", isMet: true)
  }

  /// Checks that no call of an agent has failed while some node served its level throughout. Calls
  /// without a node were not given the time to succeed.
  package static func evaluate(calls: [WriteAttempt], _ levels: [LevelProbes])
    -> ControlVerdict.Expectation
  {
    let failed = calls.filter { call in
      guard call.node != nil, call.outcome != .acknowledged, let returned = call.returned,
        let level = levels.first(where: { $0.tier == call.tier })
      else { return false }
      let during = level.cluster.filter { $0.end >= call.call && $0.start <= returned }
      return !during.isEmpty && during.allSatisfy { $0.status != .unserved }
    }
    let first = failed.first.map { call in
      let since = Milliseconds.brief(call.call - min(call.call, levels[0].phases[0].start))
      return "\(failed.count) calls failed, the first at \(call.tier.rawValue) from \(since)"
    }
    return .init(
      "agents succeed while some node serves their level", actual: first ?? "as expected",
      isMet: failed.isEmpty)
  }

  private static func bound(in phase: FaultPhase, _ quorums: Quorums) -> UInt64 {
    let needsRelay = quorums.groups.reduce(0) { $0 + $1.count } > Set(quorums.groups.joined()).count
    return failoverNanoseconds + delayCount * phase.delayMax + (needsRelay ? relayNanoseconds : 0)
  }
}
