internal import CoreKit
internal import GossipCore
internal import Primitives
internal import Records

/// Notices that nobody has any more what this node lacks: then only a snapshot leads on.
///
/// A node that has just come back meets peers one by one, and the first ones may have let go of
/// what the next ones still have. So it must be so for several looks in a row, each with a majority
/// of the voters connected. One peer's claim about a lane proves nothing: a final block must name
/// the missing bundles, or most voters must have deleted them. The second case covers peers that
/// all joined by a snapshot, and so cannot serve the blocks either.
struct ReachWatch: Sendable {
  /// Looks in a row that count.
  static let looksMax = 3

  /// Time between two looks.
  let period: TimeSpan
  /// When to look again; never once it was noticed.
  private(set) var due: Instant?
  private var looks = 0

  init(every period: TimeSpan, at now: Moment) {
    self.period = period
    due = now.instant + period
  }

  /// Looks, if it is time; true when it is so and was not noticed before.
  mutating func handleDeadline(isOutOfReach: Bool, at now: Moment) -> Bool {
    guard let due, due <= now.instant else { return false }
    looks = isOutOfReach ? looks + 1 : 0
    self.due = looks < ReachWatch.looksMax ? now.instant + period : nil
    return self.due == nil
  }
}

extension SwarmMachine {
  /// Looks whether peers still have what this node lacks.
  mutating func watchReach(at now: Moment, into effects: inout SwarmEffects) {
    guard let due = reach.due, due <= now.instant else { return }
    // A node that is cut off from most sees few who could have what it lacks.
    let lanes = (isMajorityConnected ? gossip.lanesNeedingSnapshot : []).filter {
      isFinalBeyond($0) || isDeletedByMajority($0)
    }
    if reach.handleDeadline(isOutOfReach: !lanes.isEmpty, at: now) {
      effects.notices.append(.outOfReach(lanes))
    }
  }

  /// Whether final blocks name more of a lane than this node holds.
  private func isFinalBeyond(_ lane: LaneID) -> Bool {
    guard let finality else { return false }
    let held = gossip.head(of: lane)?.number ?? 0
    let wanted = finality.lacking.first { $0.lane == lane }?.number ?? 0
    return max(wanted, finality.executed(lane)) > held
  }

  /// Whether a majority of the other voters has deleted what this node lacks of a lane.
  private func isDeletedByMajority(_ lane: LaneID) -> Bool {
    cluster.voterSets.allSatisfy { voters in
      let others = voters.filter { $0 != node }
      return others.count { gossip.isDeleted(lane, at: $0) } > others.count / 2
    }
  }

  /// Whether a majority of voters is connected, this node included.
  private var isMajorityConnected: Bool {
    for voters in cluster.voterSets {
      var count = 0
      for voter in voters where voter == node || gossip.isConnected(voter) {
        count += 1
      }
      if count <= voters.count / 2 { return false }
    }
    return true
  }
}
