package import CoreKit
package import Primitives
package import Records

extension Gossip {
  /// Records a connection and sends a hello. The peer's index is the next free one, or its earlier
  /// index.
  package mutating func connect(
    _ peer: PeerIndex, _ node: NodeID, at now: Moment, into effects: inout GossipEffects
  ) {
    precondition(Int(peer.value) <= peers.count, "peer \(peer.value) of \(peers.count)")
    if Int(peer.value) == peers.count {
      peers.append(PeerState(index: peer, node: node))
      peerIndexes[node] = Int(peer.value)
    }
    let index = Int(peer.value)
    precondition(peers[index].node == node, "peer \(peer.value) is another node")
    peers[index].isConnected = true
    peers[index].hasHello = false
    peers[index].isEager = true
    peers[index].isLazy = false
    peers[index].pullNotBefore = .origin
    peers[index].announced.removeAll()
    let progress = fullProgress()
    for entry in progress { peers[index].announced[entry.lane] = entry }
    let hello = GossipMessage.Hello(
      version: GossipMessage.version, cluster: cluster, swarm: swarm, progress: progress)
    effects.sends.append(.init(peer: peer, message: .withVoters(voters, .hello(hello))))
    for lane in lanes {
      if case .equivocation(let proof) = lane.fault {
        effects.sends.append(.init(peer: peer, message: .proof(proof)))
      }
    }
  }

  /// Records a lost connection and fails the pulls from that peer.
  package mutating func disconnect(
    _ peer: PeerIndex, at now: Moment, into effects: inout GossipEffects
  ) {
    guard Int(peer.value) < peers.count else { return }
    peers[Int(peer.value)].isConnected = false
    peers[Int(peer.value)].isLazy = false
    peers[Int(peer.value)].hasHello = false
    for index in lanes.indices {
      if let pull = lanes[index].pull, pull.peer == peer {
        end(pull.identifier, .failed, at: now, into: &effects)
      }
      updateLag(ofLane: index, at: now)
    }
  }

  /// The connected peers that have reported their frontier.
  package var handshakenPeers: [NodeID] { peers.filter(\.hasHello).map(\.node) }

  /// Makes a peer pull-only because its push channel is full, or eager again.
  package mutating func setEager(_ isEager: Bool, _ peer: PeerIndex) {
    guard Int(peer.value) < peers.count else { return }
    if !isEager && peers[Int(peer.value)].isEager { counters.pushesBlocked += 1 }
    peers[Int(peer.value)].isEager = isEager
  }

  /// Handles a message from a connected peer.
  package mutating func receive(
    _ message: GossipMessage, from peer: PeerIndex, at now: Moment,
    into effects: inout GossipEffects
  ) {
    guard Int(peer.value) < peers.count, peers[Int(peer.value)].isConnected else { return }
    switch message {
    case .hello(let hello):
      receiveHello(hello, votersVersion: nil, from: peer, at: now, into: &effects)
    case .progress(let progress):
      receiveProgress(progress, votersVersion: nil, from: peer, at: now, into: &effects)
    case .withVoters(let voters, .hello(let hello)):
      receiveHello(hello, votersVersion: voters, from: peer, at: now, into: &effects)
    case .withVoters(let voters, .progress(let progress)):
      receiveProgress(progress, votersVersion: voters, from: peer, at: now, into: &effects)
    case .withVoters:
      // The decoder accepts no other inner message.
      return
    case .lazy(let isLazy): peers[Int(peer.value)].isLazy = isLazy
    case .proof(let proof):
      acceptProof(proof, into: &effects)
      applyParked(at: now, into: &effects)
    }
  }

  private mutating func receiveHello(
    _ hello: GossipMessage.Hello, votersVersion voters: VotersVersion?, from peer: PeerIndex,
    at now: Moment, into effects: inout GossipEffects
  ) {
    guard hello.version == GossipMessage.version else {
      effects.disconnects.append((peer, "uses a different protocol version"))
      return
    }
    guard hello.cluster == cluster, hello.swarm == swarm else {
      effects.disconnects.append((peer, "belongs to another cluster"))
      return
    }
    peers[Int(peer.value)].hasHello = true
    peers[Int(peer.value)].progress.removeAll()
    peers[Int(peer.value)].voters.removeAll()
    peers[Int(peer.value)].bases.removeAll()
    peers[Int(peer.value)].confirmed.removeAll()
    receiveProgress(hello.progress, votersVersion: voters, from: peer, at: now, into: &effects)
    // No push is in flight for bundles announced in a hello, so pull them immediately.
    for entry in hello.progress {
      if let index = laneIndexes[entry.lane], lanes[index].behindSince != nil {
        lanes[index].behindSince = .origin
        lanes[index].pullNotBefore = min(lanes[index].pullNotBefore, now.instant)
      }
    }
  }

  /// Sets the Raft voter configuration that this node knows.
  package mutating func setVoters(_ version: VotersVersion) {
    guard version != voters else { return }
    // The configuration was rolled back, so resend the progress that was tagged with it.
    if version.index <= voters.index {
      for index in peers.indices { peers[index].announced.removeAll() }
    }
    voters = version
  }

  private mutating func receiveProgress(
    _ progress: [LaneProgress], votersVersion voters: VotersVersion?, from peer: PeerIndex,
    at now: Moment, into effects: inout GossipEffects
  ) {
    guard peers[Int(peer.value)].hasHello else { return }
    for entry in progress {
      guard let index = laneIndexes[entry.lane] ?? addUnverifiedLane(entry.lane) else { continue }
      peers[Int(peer.value)].merge(entry, votersVersion: voters)
      let number = lanes[index].number
      if entry.lane == ownLane && entry.applied > number {
        // Any peer can claim this. Only a bundle with our own signature is a reason to stop.
        requestEvidence(inLane: index, at: number + 1, from: peer, now, into: &effects)
      }
      if entry.applied <= number, let fingerprint = lanes[index].fingerprint(of: entry.applied),
        fingerprint != entry.fingerprint
      {
        requestEvidence(inLane: index, at: entry.applied, from: peer, now, into: &effects)
      }
      updateLag(ofLane: index, at: now)
    }
  }

  /// Adds a lane known only by its id. The limit is small because ids are not signed.
  private mutating func addUnverifiedLane(_ lane: LaneID) -> Int? {
    let unverifiedCount = lanes.indices.count { lanes[$0].origin == nil }
    guard lanes.count < limits.lanesMax, unverifiedCount < 64 else { return nil }
    laneIndexes[lane] = lanes.count
    lanes.append(LaneState(lane: lane, origin: nil))
    return lanes.count - 1
  }

  /// Runs the repairs and announcements that are due.
  package mutating func handleDeadline(at now: Moment, into effects: inout GossipEffects) {
    repair(at: now, into: &effects)
    if let due = digestDue, due <= now.instant { announceDelta(at: now, into: &effects) }
    if fullDigestDue <= now.instant {
      fullDigestDue = now.instant + limits.fullDigestInterval
      announceAll(into: &effects)
    }
  }

  /// The time at which to call `handleDeadline`.
  package var nextDeadline: Instant {
    var next = min(fullDigestDue, digestDue ?? fullDigestDue)
    for index in lanes.indices {
      if let due = pullDue(ofLane: index) { next = min(next, due) }
      if let due = evidenceDue(ofLane: index) { next = min(next, due) }
      if let pull = lanes[index].pull { next = min(next, pull.deadline) }
      if let retryAt = lanes[index].retryAt { next = min(next, retryAt) }
    }
    return next
  }
}
