package import CoreKit
internal import Primitives
package import Records

extension Gossip {
  /// Compares a header with the applied header of the same number.
  mutating func compare(
    _ other: SignedHeader, inLane index: Int, into effects: inout GossipEffects
  ) {
    let number = other.header.number
    precondition(number <= lanes[index].number, "nothing is applied at \(number)")
    let localHeader = lanes[index].recentHeader(number)
    if lanes[index].holds(other.digest, at: number) {
      counters.duplicates += 1
    } else if let localHeader {
      acceptProof(EquivocationProof(checking: localHeader, against: other), into: &effects)
    } else {
      let position = LanePosition(lane: lanes[index].lane, number: number)
      effects.headerRequests.append(.init(position: position, conflicting: other))
    }
  }

  /// Builds an equivocation proof from a requested stored header and the conflicting one.
  package mutating func completeProof(
    _ stored: SignedHeader, against conflicting: SignedHeader, at now: Moment,
    into effects: inout GossipEffects
  ) {
    acceptProof(EquivocationProof(checking: stored, against: conflicting), into: &effects)
    applyParked(at: now, into: &effects)
  }

  /// Accepts a local or received proof: freezes the lane, then stores and broadcasts the proof.
  mutating func acceptProof(_ proof: EquivocationProof?, into effects: inout GossipEffects) {
    // Anyone can generate keys and equivocate with them, so only members' lanes are tracked.
    guard let proof, proof.first.header.swarm == swarm, isMember(proof.first.header.node)
    else { return }
    let index: Int
    if let existingIndex = laneIndexes[proof.lane] {
      index = existingIndex
    } else {
      guard lanes.count < limits.lanesMax else { return }
      index = lanes.count
      laneIndexes[proof.lane] = index
      let header = proof.first.header
      lanes.append(
        LaneState(
          lane: proof.lane, origin: .init(node: header.node, epoch: header.epoch)))
    }
    if lanes[index].isForked { return }
    counters.equivocations += 1
    freeze(index, .equivocation(proof))
    effects.proofs.append(proof)
    for peer in peers where peer.isConnected {
      effects.sends.append(.init(peer: peer.index, message: .proof(proof)))
    }
  }

  /// Pulls a peer's bundle at a number where its copy of the lane must differ from ours.
  mutating func requestEvidence(
    inLane index: Int, at number: UInt64, from peer: PeerIndex, _ now: Moment,
    into effects: inout GossipEffects
  ) {
    guard number > 0, lanes[index].fault == nil, lanes[index].pull == nil,
      lanes[index].pullNotBefore <= now.instant,
      Int(peer.value) < peers.count, peers[Int(peer.value)].isConnected,
      peers[Int(peer.value)].pullNotBefore <= now.instant,
      number > peers[Int(peer.value)].bases[lanes[index].lane] ?? 0
    else { return }
    lanes[index].pullNotBefore = now.instant + limits.pullBackoffMin
    startPull(ofLane: index, number...number, from: peer, now, into: &effects)
  }
}
