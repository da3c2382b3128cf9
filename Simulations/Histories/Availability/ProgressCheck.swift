/// The liveness check of a run: connected, healthy nodes that form a level's quorum serve it.
package enum ProgressCheck {
  /// The time that detecting a fault, an election and a change of view may take on a fast network.
  private static let failoverNanoseconds: UInt64 = 2_500_000_000
  /// The extra time for finding a broken link between healthy nodes and relaying around it.
  private static let relayNanoseconds: UInt64 = 7_000_000_000
  /// The one-way delays that the same steps and one write may take on a slow network.
  private static let delayCount: UInt64 = 16
  /// The syncs in series that they may take on slow disks.
  private static let syncCount: UInt64 = 12
  /// The number of failovers that one wait may span, however many faults follow each other.
  private static let failoversMax: UInt64 = 3

  /// Checks every phase. `quorums` has an entry for each, and `syncTime` is the disks' usual
  /// maximum in nanoseconds.
  package static func evaluate(_ levels: [LevelProbes], quorums: [Quorums], syncTime: UInt64)
    -> ControlVerdict.Expectation
  {
    let text = "healthy nodes that form a quorum serve its level"
    var longest: UInt64?
    for level in levels {
      let owing = quorums.map { $0.nodes(owing: level.tier) }
      for (node, samples) in level.nodes.enumerated() {
        for sample in provenWaits(of: samples) {
          for (wait, limit) in waits(of: sample, in: level, quorums, { owing[$0].contains(node) }) {
            longest = max(longest ?? 0, wait)
            let bound = limit + syncCount * syncTime
            guard wait > bound else { continue }
            let since = Milliseconds.brief(sample.start - level.phases[0].start)
            return .init(
              text,
              actual: "\(level.tier.rawValue) waited \(Milliseconds.brief(wait)) at node "
                + "\(node + 1) from \(since) (\(level.phases[sample.phase].label)); the limit is "
                + Milliseconds.brief(bound), isMet: false)
          }
        }
      }
    }
    let actual = longest.map { "within \(Milliseconds.brief($0))" }
    return .init(text, actual: actual ?? "never exercised: none was probed", isMet: longest != nil)
  }

  /// Ends each wait that a served probe has closed at the start of the last probe that failed. The
  /// level may have returned at any time between the two.
  private static func provenWaits(of samples: [LevelProbes.Sample]) -> [LevelProbes.Sample] {
    var proven = samples
    for index in samples.indices.dropLast().reversed()
    where samples[index].end == samples[index + 1].end {
      let isLastFailure = samples[index + 1].status == .served && samples[index].latency == nil
      proven[index].end = isLastFailure ? samples[index].start : proven[index + 1].end
    }
    return proven
  }

  /// Returns a probe's wait up to the end of each phase in which its node still owes the level,
  /// and the limit by then. Only a restart or a change of who reaches whom allows another failover.
  private static func waits(
    of sample: LevelProbes.Sample, in level: LevelProbes, _ quorums: [Quorums],
    _ isOwed: (_ phase: Int) -> Bool
  ) -> [(wait: UInt64, limit: UInt64)] {
    var waits: [(wait: UInt64, limit: UInt64)] = []
    var failovers: UInt64 = 1
    var largestBound: UInt64 = 0
    for index in sample.phase..<level.phases.count {
      let phase = level.phases[index]
      guard isOwed(index), phase.start <= sample.end else { break }
      if index > sample.phase {
        let isChanged =
          quorums[index].groups != quorums[index - 1].groups
          || phase.blocked != level.phases[index - 1].blocked || !phase.restarted.isEmpty
        if isChanged { failovers = min(failovers + 1, failoversMax) }
      }
      largestBound = max(largestBound, bound(in: phase, quorums[index]))
      waits.append(
        (min(sample.end, level.end(ofPhase: index)) - sample.start, failovers * largestBound))
    }
    return waits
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
      return !during.isEmpty && during.allSatisfy { provesService($0, by: returned) }
    }
    let first = failed.first.map { call in
      let since = Milliseconds.brief(call.call - min(call.call, levels[0].phases[0].start))
      return "\(failed.count) calls failed, the first at \(call.tier.rawValue) from \(since)"
    }
    return .init(
      "agents succeed while some node serves their level", actual: first ?? "as expected",
      isMet: failed.isEmpty)
  }

  /// A phase that is shorter than a probe's limit decides nothing, so such a probe counts only if
  /// it was acknowledged in time.
  private static func provesService(_ sample: LevelProbes.Sample, by instant: UInt64) -> Bool {
    switch sample.status {
    case .served: true
    case .unserved: false
    case .inFlight: sample.isClosed && sample.end <= instant
    }
  }

  private static func bound(in phase: FaultPhase, _ quorums: Quorums) -> UInt64 {
    let needsRelay = quorums.groups.reduce(0) { $0 + $1.count } > Set(quorums.groups.joined()).count
    return failoverNanoseconds + delayCount * phase.delayMax + (needsRelay ? relayNanoseconds : 0)
  }
}
