internal import Primitives
internal import Records

/// Skipping of long-silent leaders, each of whose views would otherwise cost a full timeout. This
/// affects only timing, so nodes need not agree on it.
extension BFT {
  /// The number of views without a vote after which a validator counts as silent.
  static let silentViews: UInt64 = 10

  mutating func recordActivity(_ vote: Vote) {
    let number = min(vote.statement.view, view)
    lastVotedView[vote.signer] = max(lastVotedView[vote.signer] ?? 0, number)
  }

  /// Whether the current leader is silent while a quorum is active. A node that was itself
  /// partitioned sees no active quorum, so it skips no leader.
  var isLeaderSilent: Bool {
    let leader = leader(of: view)
    guard leader != ownIndex, isSilent(leader) else { return false }
    var activeCount = ownIndex == nil ? 0 : 1
    for validator in 0..<UInt16(validators.count)
    where validator != ownIndex && !isSilent(validator) {
      activeCount += 1
    }
    return activeCount >= validators.quorum
  }

  private func isSilent(_ validator: UInt16) -> Bool {
    view > (lastVotedView[validator] ?? 0) + BFT.silentViews
  }
}
