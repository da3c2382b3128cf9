internal import Primitives
internal import Records
internal import ServiceKit
package import SwarmBackend

/// The consistency levels that a swarm can serve at this node, by which clients choose a node.
extension SwarmHost {
  /// The time without a response after which a node that knows no leader does not count on a peer.
  private static let silenceMax = TimeSpan.seconds(1)
  /// The time for which requests reuse the finding that a majority is reachable.
  private static let quorumFreshness = TimeSpan.milliseconds(50)

  /// Whether a majority of the voters may be reachable. A peer that responds counts before the
  /// failure detector has noticed, so that requests succeed as soon as a partition heals.
  package var hasQuorum: Bool {
    if now < quorumAssumedUntil { return true }
    let isReachable = node.isQuorum { member in
      if let silence = links.silence(of: member), silence < Self.silenceMax { return true }
      return isResponsive(member)
    }
    if isReachable { quorumAssumedUntil = now + Self.quorumFreshness }
    return isReachable
  }

  package var servedLevels: ServedLevels {
    let isStalled = (diskStall ?? .zero) >= DiskDeadline.stallMax
    let isLeaving = node.isDeparting || isLeavingCluster
    guard isRunning, !isDiskFull, !isStalled, !isLeaving else { return [] }
    let hasLeader = node.leaderKnownSince != nil
    var levels: ServedLevels = hasLeader ? [.local, .ordered] : .local
    if node.isQuorum(isResponsive) { levels.insert(.quorum) }
    if let validators = currentValidators, finalityBlocker == nil,
      validators.members.count(where: isResponsive) >= validators.quorum
    {
      levels.insert(.final)
    }
    return levels
  }

  /// An isolated node suspects itself first, so its failure detector takes many seconds. Raft
  /// notices at once, and so tells when silence means a partition.
  private func isResponsive(_ member: NodeID) -> Bool {
    guard links.isReachable(member) else { return false }
    guard node.leaderKnownSince == nil, let silence = links.silence(of: member) else { return true }
    return silence < Self.silenceMax
  }
}
