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

  private static func bound(in phase: FaultPhase, _ quorums: Quorums) -> UInt64 {
    let needsRelay = quorums.groups.reduce(0) { $0 + $1.count } > Set(quorums.groups.joined()).count
    return failoverNanoseconds + delayCount * phase.delayMax + (needsRelay ? relayNanoseconds : 0)
  }
}
