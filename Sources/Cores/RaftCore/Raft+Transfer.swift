internal import Primitives
internal import Records

/// A leadership transfer in progress.
struct LeadershipTransfer: Sendable {
  let to: RaftID
  let deadline: Instant
  var didSendTimeoutNow = false
}

extension Raft {
  /// Starts a transfer: brings the successor up to date, then sends it `timeoutNow`. Proposals are
  /// rejected in the meantime.
  mutating func transferLeadership(
    to target: RaftID?, at now: Instant, into effects: inout RaftEffects
  ) {
    guard role == .leader, let successor = target ?? bestSuccessor(at: now),
      successor != id, configuration.voters.contains(successor), progressIndex(of: successor) != nil
    else {
      effects.notices.append(.transferAborted(to: target))
      return
    }
    if let transfer {
      if transfer.to == successor { return }
      abortTransfer(into: &effects)
    }
    transfer = LeadershipTransfer(to: successor, deadline: now + campaignTimeout)
    advanceTransfer(into: &effects)
  }

  /// Sends `timeoutNow` once the successor has caught up.
  mutating func advanceTransfer(into effects: inout RaftEffects) {
    guard let current = transfer, !current.didSendTimeoutNow,
      let slot = progressIndex(of: current.to),
      progress[slot].match == log.lastIndex
    else { return }
    transfer?.didSendTimeoutNow = true
    send(.timeoutNow, to: current.to, into: &effects)
  }

  mutating func abortTransfer(into effects: inout RaftEffects) {
    guard let current = transfer else { return }
    transfer = nil
    effects.notices.append(.transferAborted(to: current.to))
  }

  /// Returns the recently active voter with the highest match index.
  func bestSuccessor(at now: Instant) -> RaftID? {
    var best: RaftProgress?
    for peer in progress
    where configuration.voters.contains(peer.id)
      && now < peer.lastContact + electionTimeout && peer.state != .snapshot
    {
      if let current = best, current.match >= peer.match { continue }
      best = peer
    }
    return best?.id
  }
}
