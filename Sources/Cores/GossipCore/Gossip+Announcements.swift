package import CoreKit
internal import Primitives
internal import Records

extension Gossip {
  /// Returns the progress to announce for a lane; for the local lane, only the durable part (G4).
  private func progress(ofLane index: Int) -> LaneProgress? {
    // Read single fields, because copying the lane state costs more.
    let lane = lanes[index].lane
    let synced = lanes[index].synced
    let applied = lane == ownLane ? synced : lanes[index].number
    // The local lane is always durable at least up to its base.
    guard applied > 0, let fingerprint = lanes[index].fingerprint(of: applied) else { return nil }
    return LaneProgress(
      lane: lane, applied: applied, synced: min(synced, applied),
      fingerprint: fingerprint)
  }

  /// Returns the full frontier, sorted by lane.
  func fullProgress() -> [LaneProgress] {
    laneIndexes.entries.compactMap { progress(ofLane: $0.value) }
  }

  /// Schedules a digest unless one is due sooner.
  mutating func scheduleDigest(at now: Moment) {
    let due = now.instant + limits.digestInterval
    digestDue = min(digestDue ?? due, due)
  }

  /// Acknowledges newly durable bundles to their authors immediately, because quorum writes wait
  /// for it.
  mutating func acknowledge(_ syncedLanes: [LaneID], into effects: inout GossipEffects) {
    let syncedLanes = syncedLanes.sorted()
    for peerIndex in peers.indices where peers[peerIndex].isConnected {
      var updates: [LaneProgress] = []
      for lane in syncedLanes {
        guard let index = laneIndexes[lane], lanes[index].origin?.node == peers[peerIndex].node,
          let entry = progress(ofLane: index), peers[peerIndex].announced[lane] != entry
        else { continue }
        if updates.last?.lane == lane { continue }
        updates.append(entry)
      }
      sendProgress(updates, peerIndex, into: &effects)
    }
  }

  /// Notifies every peer of a change in whether acknowledgements of local bundles may be delayed.
  package mutating func setLazy(_ isLazy: Bool, into effects: inout GossipEffects) {
    guard isLazy != isOwnLaneLazy ?? false else { return }
    isOwnLaneLazy = isLazy
    for index in peers.indices where peers[index].isConnected {
      effects.sends.append(.init(peer: peers[index].index, message: .lazy(isLazy)))
    }
  }

  /// Sends a scheduled digest early with other outgoing packets, if the digest interval allows.
  package mutating func piggybackDigest(at now: Moment, into effects: inout GossipEffects) {
    guard digestDue != nil, digestNotBefore <= now.instant,
      lanes.indices.allSatisfy({ lanes[$0].synced == lanes[$0].number })
    else { return }
    announceDelta(at: now, into: &effects)
  }

  /// Sends new progress to a few random peers that have not received it.
  mutating func announceDelta(at now: Moment, into effects: inout GossipEffects) {
    digestDue = nil
    digestNotBefore = now.instant + limits.digestInterval
    var order = peers.indices.filter { peers[$0].isConnected }
    random.shuffle(&order)
    let allProgress = fullProgress()
    var remaining = limits.digestFanout
    for peerIndex in order {
      let updates = allProgress.filter { peers[peerIndex].announced[$0.lane] != $0 }
      if updates.isEmpty { continue }
      guard remaining > 0 else {
        // By the next digest, any peer that lacks a bundle has learned of it from some node. The
        // remaining peers only need to learn which nodes hold it, and one digest can report that
        // for many bundles.
        digestNotBefore = now.instant + limits.digestIdleInterval
        digestDue = digestNotBefore
        return
      }
      sendProgress(updates, peerIndex, into: &effects)
      remaining -= 1
    }
  }

  /// Sends the full frontier to the designated peer, or a random one, to make up for lost digests.
  mutating func announceAll(into effects: inout GossipEffects) {
    let connected = peers.indices.filter { peers[$0].isConnected }
    guard !connected.isEmpty else { return }
    let preferred = antiEntropyPeer.flatMap { peerIndexes[$0] }.flatMap {
      peers[$0].isConnected ? $0 : nil
    }
    let peerIndex = preferred ?? connected[random.next(below: connected.count)]
    sendProgress(fullProgress(), peerIndex, into: &effects)
    if let isOwnLaneLazy {
      effects.sends.append(.init(peer: peers[peerIndex].index, message: .lazy(isOwnLaneLazy)))
    }
  }

  private mutating func sendProgress(
    _ updates: [LaneProgress], _ peerIndex: Int, into effects: inout GossipEffects
  ) {
    guard !updates.isEmpty else { return }
    for entry in updates { peers[peerIndex].announced[entry.lane] = entry }
    effects.sends.append(
      .init(peer: peers[peerIndex].index, message: .withVoters(voters, .progress(updates))))
  }
}
