package import CoreKit
internal import Primitives
internal import Records

extension Gossip {
  /// What may be told of a lane: of the own one only what is durable (G4).
  private func progress(ofLane index: Int) -> LaneProgress? {
    // Fields one by one: a copy of a lane's state costs more than all of them.
    let lane = lanes[index].lane
    let synced = lanes[index].synced
    let applied = lane == ownLane ? synced : lanes[index].number
    // An own lane that is not durable beyond its base cannot be: what is below was.
    guard applied > 0, let mark = lanes[index].mark(of: applied) else { return nil }
    return LaneProgress(
      lane: lane, applied: applied, synced: min(synced, applied),
      mark: mark)
  }

  /// The whole frontier, in ascending order of lane.
  func wholeProgress() -> [LaneProgress] {
    laneIndexes.entries.compactMap { progress(ofLane: $0.value) }
  }

  /// Plans a digest unless one is planned sooner.
  mutating func scheduleDigest(at now: Moment) {
    let due = now.instant + limits.digestPeriod
    digestDue = min(digestDue ?? due, due)
  }

  /// Tells the nodes whose lanes became durable here, at once: their quorums wait for it.
  mutating func acknowledge(_ moved: [LaneID], into effects: inout GossipEffects) {
    let moved = moved.sorted()
    for peerIndex in peers.indices where peers[peerIndex].isConnected {
      var news: [LaneProgress] = []
      for lane in moved {
        guard let index = laneIndexes[lane], lanes[index].origin?.node == peers[peerIndex].node,
          let entry = progress(ofLane: index), peers[peerIndex].told[lane] != entry
        else { continue }
        if news.last?.lane == lane { continue }
        news.append(entry)
      }
      tell(news, peerIndex, into: &effects)
    }
  }

  /// Tells every peer when it changes whether acknowledgements of own bundles may be delayed.
  package mutating func setLazy(_ isLazy: Bool, into effects: inout GossipEffects) {
    guard isLazy != isOwnLaneLazy ?? false else { return }
    isOwnLaneLazy = isLazy
    for index in peers.indices where peers[index].isConnected {
      effects.sends.append(.init(peer: peers[index].index, message: .lazy(isLazy)))
    }
  }

  /// Sends a planned digest early, with packets that leave anyway, if its period allows.
  package mutating func piggybackDigest(at now: Moment, into effects: inout GossipEffects) {
    guard digestDue != nil, digestNotBefore <= now.instant,
      lanes.indices.allSatisfy({ lanes[$0].synced == lanes[$0].number })
    else { return }
    announceDelta(at: now, into: &effects)
  }

  /// Tells what moved to a few of the peers that were not told it yet, by chance.
  mutating func announceDelta(at now: Moment, into effects: inout GossipEffects) {
    (digestDue, digestNotBefore) = (nil, now.instant + limits.digestPeriod)
    var order = peers.indices.filter { peers[$0].isConnected }
    random.shuffle(&order)
    let whole = wholeProgress()
    var left = limits.digestFanout
    for peerIndex in order {
      let news = whole.filter { peers[peerIndex].told[$0.lane] != $0 }
      if news.isEmpty { continue }
      guard left > 0 else {
        // Whoever lacks a bundle has heard of it from some node by then. What the others learn is
        // who holds it, and one digest tells them that of many.
        digestNotBefore = now.instant + limits.digestRestPeriod
        digestDue = digestNotBefore
        return
      }
      tell(news, peerIndex, into: &effects)
      left -= 1
    }
  }

  /// Tells one peer everything, the one named or one by chance: whatever was lost is made good.
  mutating func announceAll(into effects: inout GossipEffects) {
    let connected = peers.indices.filter { peers[$0].isConnected }
    guard !connected.isEmpty else { return }
    let named = comparePeer.flatMap { peerIndexes[$0] }.flatMap { peers[$0].isConnected ? $0 : nil }
    let peerIndex = named ?? connected[random.next(below: connected.count)]
    tell(wholeProgress(), peerIndex, into: &effects)
    if let isOwnLaneLazy {
      effects.sends.append(.init(peer: peers[peerIndex].index, message: .lazy(isOwnLaneLazy)))
    }
  }

  private mutating func tell(
    _ news: [LaneProgress], _ peerIndex: Int, into effects: inout GossipEffects
  ) {
    guard !news.isEmpty else { return }
    for entry in news { peers[peerIndex].told[entry.lane] = entry }
    effects.sends.append(
      .init(peer: peers[peerIndex].index, message: statement(.progress(news))))
  }

  /// What this node says of lanes, with the voters it knows.
  func statement(_ message: GossipMessage) -> GossipMessage {
    guard let voters else { return message }
    return .knowing(voters, message)
  }
}
