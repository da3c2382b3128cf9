internal import BFTCore
internal import CoreKit
internal import GossipCore
internal import Primitives
internal import Records

/// A detector of missing bundles that all peers have pruned, so that only a snapshot lets this node
/// catch up.
///
/// A returning node connects to peers one by one, and the first may have pruned bundles that later
/// ones still have. So the gap must persist for several consecutive checks, each with a majority of
/// the voters connected. One peer's claim about a lane proves nothing: a final block must name the
/// missing bundles, or most voters must have deleted them. The second case covers peers that all
/// joined by a snapshot, and so cannot serve the blocks either.
struct PrunedGapDetector: Sendable {
  /// The consecutive checks that confirm a gap.
  static let checksRequired = 3

  /// The time between checks.
  let interval: TimeSpan
  /// The time of the next check; `nil` once a gap is confirmed.
  private(set) var due: Instant?
  private var checks = 0

  init(every interval: TimeSpan, at now: Moment) {
    self.interval = interval
    due = now.instant + interval
  }

  /// Records a check if one is due; returns true once, when the gap is confirmed.
  mutating func handleDeadline(hasGap: Bool, at now: Moment) -> Bool {
    guard let due, due <= now.instant else { return false }
    checks = hasGap ? checks + 1 : 0
    self.due = checks < PrunedGapDetector.checksRequired ? now.instant + interval : nil
    return self.due == nil
  }
}

extension SwarmMachine {
  /// Checks whether peers still have the bundles that this node lacks.
  mutating func checkPrunedGaps(at now: Moment, into effects: inout SwarmEffects) {
    guard let due = gapDetector.due, due <= now.instant else { return }
    // A node in a minority partition sees too few of the peers that could have the bundles.
    let lanes = (isMajorityConnected ? gossip.lanesNeedingSnapshot : []).filter {
      isFinalBeyond($0) || isDeletedByMajority($0)
    }
    if gapDetector.handleDeadline(hasGap: !lanes.isEmpty, at: now) {
      effects.notices.append(.snapshotNeeded(lanes))
    }
  }

  /// The nodes whose claims count. Raft names the voters, so a signed swarm cannot rely on them.
  private var witnessSets: [[NodeID]] {
    guard configuration.authority != nil, let finality else { return cluster.voterSets }
    return [finality.engine.validators.members]
  }

  /// Whether final blocks name more of a lane than this node holds.
  private func isFinalBeyond(_ lane: LaneID) -> Bool {
    guard let finality else { return false }
    let localNumber = gossip.head(of: lane)?.number ?? 0
    let finalNumber = finality.missingBundles.first { $0.lane == lane }?.number ?? 0
    return max(finalNumber, finality.executed(lane)) > localNumber
  }

  /// Whether a majority of the other voters has deleted what this node lacks of a lane.
  private func isDeletedByMajority(_ lane: LaneID) -> Bool {
    witnessSets.allSatisfy { voters in
      let others = voters.filter { $0 != node }
      return others.count { gossip.isPruned(lane, at: $0) } > others.count / 2
    }
  }

  /// Whether a majority of voters is connected, this node included.
  private var isMajorityConnected: Bool {
    for voters in witnessSets {
      var count = 0
      for voter in voters where voter == node || gossip.isConnected(voter) {
        count += 1
      }
      if count <= voters.count / 2 { return false }
    }
    return true
  }
}
