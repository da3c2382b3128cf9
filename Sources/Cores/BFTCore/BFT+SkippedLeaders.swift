internal import Primitives
internal import Records

/// Skipping of leaders that are silent, each of whose views would cost a full timeout, or distant,
/// each of whose views would cost a long round trip. This affects only timing, so nodes need not
/// agree on it.
extension BFT {
  /// The number of views without a vote after which a validator counts as silent.
  static let silentViews: UInt64 = 10
  /// The multiple of a quorum's response time above which a leader counts as distant.
  private static let distanceFactor: UInt64 = 3

  /// Whether this node votes to nullify the current view without waiting for its timeout.
  var skipsView: Bool {
    // A quorum of finalize votes is then out of reach, and an honest validator is among them.
    if views[view]?.nullifies.votes.count ?? 0 > validators.faultsTolerated { return true }
    return views[view]?.proposal == nil && (isLeaderSilent || isLeaderDistant)
  }

  mutating func recordActivity(_ vote: Vote) {
    let number = min(vote.statement.view, view)
    lastVotedView[vote.signer] = max(lastVotedView[vote.signer] ?? 0, number)
  }

  /// Whether the current leader is silent while a quorum is active. A node that was itself
  /// partitioned sees no active quorum, so it skips no leader.
  private var isLeaderSilent: Bool {
    let leader = leader(of: view)
    guard leader != ownIndex, isSilent(leader) else { return false }
    var activeCount = ownIndex == nil ? 0 : 1
    for validator in 0..<UInt16(validators.count)
    where validator != ownIndex && !isSilent(validator) {
      activeCount += 1
    }
    return activeCount >= validators.quorum
  }

  /// Whether a quorum of active validators responds much sooner than the current leader can.
  ///
  /// Validators that disagree on distances could skip every honest leader between them, so none is
  /// distant once more views are open than f skipped leaders and the last block explain.
  private var isLeaderDistant: Bool {
    let leaderNode = validators.members[Int(leader(of: view))]
    let margin = configuration.delayMin * 2
    guard let distance = peerRoundTrips[leaderNode], distance > margin,
      view <= finalized.view + UInt64(validators.faultsTolerated) + 2
    else { return false }
    let nearLimit = (distance.nanoseconds - margin.nanoseconds) / BFT.distanceFactor
    var nearCount = ownIndex == nil ? 0 : 1
    for (validator, node) in validators.members.enumerated() where !isSilent(UInt16(validator)) {
      guard let roundTrip = peerRoundTrips[node] else { continue }
      if roundTrip.nanoseconds + syncTime.nanoseconds < nearLimit { nearCount += 1 }
    }
    return nearCount >= validators.quorum
  }

  private func isSilent(_ validator: UInt16) -> Bool {
    view > (lastVotedView[validator] ?? 0) + BFT.silentViews
  }
}
