package import CoreKit
internal import Primitives
package import Records

extension Gossip {
  /// Records whether any connected peer is ahead in a lane.
  mutating func updateLag(ofLane index: Int, at now: Moment) {
    let lane = lanes[index].lane
    let isBehind = peers.indices.contains { isPeer($0, aheadInLane: index, pullable: false) }
    let isWrittenHere = lane == ownLane && lanes[index].agreedEnd == nil
    if !isBehind || lanes[index].isStopped || isWrittenHere {
      lanes[index].behindSince = nil
    } else if lanes[index].behindSince == nil {
      lanes[index].behindSince = now.instant
    }
  }

  /// The durable progress that connected peers report for the lanes in which this node lags.
  package var frontierAhead: Frontier {
    var frontier = Frontier()
    for index in lanes.indices where lanes[index].behindSince != nil {
      let lane = lanes[index].lane
      for peer in peers where peer.isConnected {
        if let progress = peer.progress[lane] { frontier.advance(lane, to: progress.synced) }
      }
    }
    return frontier
  }

  /// Whether a bundle has been applied or parked at a position.
  package func holdsBundle(at position: LanePosition) -> Bool {
    guard let index = laneIndexes[position.lane] else { return false }
    return position.number <= lanes[index].number || lanes[index].parked[position.number] != nil
  }

  /// Starts the pulls that are due and fails those that timed out.
  mutating func repair(at now: Moment, into effects: inout GossipEffects) {
    for index in lanes.indices {
      if let pull = lanes[index].pull, pull.deadline <= now.instant {
        end(pull.identifier, .failed, at: now, into: &effects)
      }
      if let retryAt = lanes[index].retryAt, retryAt <= now.instant {
        lanes[index].retryAt = nil
        applyParked(at: now, into: &effects)
      }
    }
    for index in lanes.indices {
      fetchEvidence(ofLane: index, at: now, into: &effects)
      guard let due = pullDue(ofLane: index), due <= now.instant,
        let peer = choosePeer(forLane: index, at: now)
      else { continue }
      let range = missingRange(ofLane: index, upTo: peer)
      startPull(ofLane: index, range, from: peer, now, into: &effects)
    }
  }

  /// Returns the range from the first missing bundle to the last missing one that the peer holds.
  /// Parked bundles in between are fetched again, which costs bytes but saves a round trip per gap.
  private func missingRange(ofLane index: Int, upTo peer: PeerIndex) -> ClosedRange<UInt64> {
    let lane = lanes[index]
    var first = lane.number + 1
    if let agreed = lane.agreedEnd {
      while first < agreed.number, lane.parked[first] != nil { first += 1 }
      return first...min(agreed.number, first + limits.pullBundlesMax - 1)
    }
    if lane.isBlocked { return first...first }
    let peerHead = peers[Int(peer.value)].progress[lane.lane]?.applied ?? first
    var last = min(max(peerHead, first), first + limits.pullBundlesMax - 1)
    for parked in lane.parked.entries.reversed() where parked.key == last && last > first {
      last -= 1
    }
    return first...last
  }

  /// Returns the time of a lane's next pull. Returns `nil` if the lane is caught up, stopped or
  /// being pulled, or if all peers that are ahead are busy; the end of a pull triggers another
  /// check.
  func pullDue(ofLane index: Int) -> Instant? {
    guard let since = lanes[index].behindSince, lanes[index].pull == nil, !lanes[index].isStopped
    else { return nil }
    guard let availableAt = earliestAvailability(forLane: index) else { return nil }
    let notBefore = max(lanes[index].pullNotBefore, availableAt)
    // The next bundle may be here but invalid, or waiting for another lane or the clock. Pulling it
    // again helps only if its author equivocated, so retry rarely.
    if lanes[index].isBlocked && lanes[index].agreedEnd == nil {
      return max((lanes[index].blockedSince ?? since) + limits.pullBackoffMax, notBefore)
    }
    return max(since + limits.pullDelay, notBefore)
  }

  /// Returns a random connected peer that is ahead in the lane and can accept a pull.
  private mutating func choosePeer(forLane index: Int, at now: Moment) -> PeerIndex? {
    let candidates = peers.indices.filter {
      isPeer($0, aheadInLane: index, pullable: true) && peers[$0].pullNotBefore <= now.instant
    }
    return candidates.isEmpty ? nil : peers[candidates[random.next(below: candidates.count)]].index
  }

  /// Returns the time from which some peer can be asked for a lane; `nil` if none can.
  private func earliestAvailability(forLane index: Int) -> Instant? {
    peers.indices.lazy.filter { isPeer($0, aheadInLane: index, pullable: true) }
      .map { peers[$0].pullNotBefore }.min()
  }

  /// Returns whether a connected peer is ahead in a lane. With `pullable`, it must also be below
  /// its pull limit and still hold the next bundle (G8).
  private func isPeer(_ peer: Int, aheadInLane index: Int, pullable: Bool) -> Bool {
    guard peers[peer].isConnected,
      !pullable || peers[peer].pullCount < limits.pullsPerPeerMax
    else { return false }
    let lane = lanes[index].lane
    return (peers[peer].progress[lane]?.applied ?? 0) > lanes[index].number
      && (!pullable || (peers[peer].bases[lane] ?? 0) <= lanes[index].number)
  }

  /// Returns whether peers are ahead and all of them have pruned the next bundle.
  func needsSnapshot(_ index: Int) -> Bool {
    guard lanes[index].behindSince != nil, !lanes[index].isForked else { return false }
    let lane = lanes[index].lane
    for peer in peers.indices where isPeer(peer, aheadInLane: index, pullable: false) {
      if (peers[peer].bases[lane] ?? 0) <= lanes[index].number { return false }
    }
    return true
  }

  mutating func startPull(
    ofLane index: Int, _ range: ClosedRange<UInt64>, from peer: PeerIndex, _ now: Moment,
    into effects: inout GossipEffects
  ) {
    let identifier = PullID(nextPull)
    nextPull += 1
    counters.pulls += 1
    lanes[index].pull = (identifier, peer, now.instant + limits.pullTimeout)
    peers[Int(peer.value)].pullCount += 1
    effects.pulls.append(
      .init(
        identifier: identifier, peer: peer,
        request: PullRequest(
          swarm: swarm, lane: lanes[index].lane, first: range.lowerBound, last: range.upperBound,
          bytesMax: UInt32(limits.pullBytesMax))))
    acceptedAtPullStart[identifier] = lanes[index].acceptedCount
  }

  /// Records the end of a pull, after its bundles were received.
  package mutating func end(
    _ pull: PullID, _ outcome: PullOutcome, at now: Moment, into effects: inout GossipEffects
  ) {
    guard let index = lanes.firstIndex(where: { $0.pull?.identifier == pull }),
      let state = lanes[index].pull
    else { return }
    lanes[index].pull = nil
    peers[Int(state.peer.value)].pullCount -= 1
    let countAtStart = acceptedAtPullStart[pull] ?? 0
    acceptedAtPullStart[pull] = nil
    if case .refused(let base) = outcome {
      // Other peers are tried immediately. The peer reports only its own base, so a false one is
      // harmless.
      counters.pullsRefused += 1
      let lane = lanes[index].lane
      let knownBase = peers[Int(state.peer.value)].bases[lane] ?? 0
      peers[Int(state.peer.value)].bases[lane] = max(knownBase, base)
    }
    if outcome == .complete && lanes[index].acceptedCount > countAtStart {
      lanes[index].failedPullCount = 0
      lanes[index].pullNotBefore = now.instant
    } else if case .refused(let base) = outcome, base > lanes[index].number {
      lanes[index].pullNotBefore = now.instant
    } else if outcome == .unavailable, !lanes[index].isForkSuspected {
      // Only the peer is held back, so that others are asked at once. The delay does not grow: a
      // pull from a silent peer fails without traffic, and its link may recover at any time.
      // Evidence of a fork is fetched from any peer, and so needs the lane's backoff.
      counters.pullsFruitless += 1
      peers[Int(state.peer.value)].pullNotBefore = now.instant + limits.pullBackoffMin
    } else {
      counters.pullsFruitless += 1
      let doublings = min(lanes[index].failedPullCount, 16)
      lanes[index].failedPullCount += 1
      let backoff = limits.pullBackoffMin * (1 << UInt64(doublings))
      lanes[index].pullNotBefore = now.instant + min(backoff, limits.pullBackoffMax)
    }
    updateLag(ofLane: index, at: now)
    if lanes[index].behindSince != nil && lanes[index].acceptedCount > countAtStart {
      // A lagging lane continues immediately: the delay only waits for pushes in flight.
      lanes[index].behindSince = .origin
    }
  }
}
