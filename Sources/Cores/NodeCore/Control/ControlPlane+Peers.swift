internal import CoordinatorCore
internal import CoreKit
internal import MembershipCore
internal import Primitives
internal import RaftCore
package import Records

/// Peer lookups. They are on the array because a non-mutating call on the control plane during a
/// step copies all of it.
extension [ControlPeer] {
  /// Returns the connected peer with this Raft id, which identifies one incarnation.
  func peerIndex(of id: RaftID) -> PeerIndex? {
    firstIndex { $0.isConnected && $0.member?.id == id }.map { PeerIndex(UInt16($0)) }
  }

  /// Returns the connected peer with this node id.
  func peerIndex(of node: NodeID) -> PeerIndex? {
    firstIndex { $0.isConnected && $0.node == node }.map { PeerIndex(UInt16($0)) }
  }
}

extension ControlPlane {
  /// Returns the node of a Raft member.
  package func node(of id: RaftID) -> NodeID? {
    if id == member.id { return member.node }
    return raft.configuration.member(id)?.node
      ?? peers.first { $0.member?.id == id }?.node
  }

  /// The leader, as far as this node knows.
  package var leaderNode: NodeID? { raft.leader.flatMap { node(of: $0) } }

  mutating func connect(
    _ peer: PeerIndex, _ node: NodeID, at now: Moment, into effects: inout ControlPlaneEffects
  ) {
    precondition(Int(peer.value) <= peers.count, "peer \(peer.value) of \(peers.count)")
    if Int(peer.value) == peers.count { peers.append(ControlPeer(node: node)) }
    precondition(peers[Int(peer.value)].node == node, "peer \(peer.value) is another node")
    peers[Int(peer.value)].isConnected = true
    peers[Int(peer.value)].member = nil
    let hello = ControlHello(cluster: configuration.cluster, incarnation: member.incarnation)
    effects.sends.append(.init(peer: peer, message: .hello(hello), isDatagram: false))
    membership.handle(.connected(node), at: now, into: &membershipEffects)
    isViewStale = true
  }

  mutating func disconnect(_ peer: PeerIndex, at now: Moment) {
    guard Int(peer.value) < peers.count, peers[Int(peer.value)].isConnected else { return }
    peers[Int(peer.value)].isConnected = false
    if let member = peers[Int(peer.value)].member {
      raft.handle(.disconnected(member.id), at: now, into: &raftEffects)
    }
    membership.handle(
      .disconnected(peers[Int(peer.value)].node), at: now, into: &membershipEffects)
    if let sentTo, sentTo.leader == peers[Int(peer.value)].member?.id { self.sentTo = nil }
    isViewStale = true
  }

  /// Handles a host's report that the peer's process is down. Both failure detectors treat it only
  /// as a hint.
  mutating func suspect(_ peer: PeerIndex, at now: Moment) {
    guard Int(peer.value) < peers.count else { return }
    let node = peers[Int(peer.value)].node
    raft.handle(.suspectLeader(node), at: now, into: &raftEffects)
    membership.handle(.crashHint(node), at: now, into: &membershipEffects)
  }

  mutating func receive(
    _ message: ControlMessage, from peer: PeerIndex, isDatagram: Bool, at now: Moment,
    into effects: inout ControlPlaneEffects
  ) {
    guard Int(peer.value) < peers.count, peers[Int(peer.value)].isConnected else { return }
    let node = peers[Int(peer.value)].node
    switch message {
    case .hello(let hello):
      receiveHello(hello, peer, at: now, into: &effects)
    case .raft(let raftMessage):
      // The connection authenticates the node, and the handshake identified its incarnation.
      guard let sender = peers[Int(peer.value)].member, raftMessage.from == sender.id,
        raftMessage.to == member.id
      else {
        counters.misdirected += 1
        return
      }
      raft.handle(.received(raftMessage), at: now, into: &raftEffects)
      if raft.leader == sender.id { leaderContactAt = now.instant }
    case .forward(let forward):
      process(forward, from: peer, at: now, into: &effects)
    case .forwardRefused(let refusal):
      process(refusal, from: peer, at: now, into: &effects)
    case .membership(let membershipMessage):
      if let attributes = membershipMessage.attributes(of: node),
        attributes.protocolVersion < requiredVersion
      {
        return refuseOutdated(peer, attributes, at: now, into: &effects)
      }
      membership.handle(
        .received(membershipMessage, from: node, over: isDatagram ? .datagram : .reliable), at: now,
        into: &membershipEffects)
    case .coordinator(let coordinatorMessage):
      coordinator.handle(
        .received(coordinatorMessage, from: node), at: now, into: &coordinatorEffects)
    }
  }

  private mutating func receiveHello(
    _ hello: ControlHello, _ peer: PeerIndex, at now: Moment,
    into effects: inout ControlPlaneEffects
  ) {
    guard hello.version == ControlHello.version else {
      effects.disconnects.append((peer, "uses a different version of the control plane protocol"))
      return
    }
    guard hello.cluster == configuration.cluster else {
      effects.disconnects.append((peer, "belongs to another cluster"))
      return
    }
    if let previousMember = peers[Int(peer.value)].member {
      if previousMember.incarnation != hello.incarnation {
        effects.disconnects.append((peer, "changed its incarnation"))
      }
      return
    }
    let sender = RaftMember(node: peers[Int(peer.value)].node, incarnation: hello.incarnation)
    peers[Int(peer.value)].member = sender
    raft.handle(.connected(sender.id), at: now, into: &raftEffects)
    handleLeaderChange(at: now, into: &effects)
    scheduleReconciliation(at: now, after: .milliseconds(50))
  }

  /// Sends a Raft message to its recipient, if that is reachable.
  mutating func send(_ message: RaftMessage, into effects: inout ControlPlaneEffects) {
    guard let peer = peers.peerIndex(of: message.to) else { return }
    effects.sends.append(
      .init(peer: peer, message: .raft(message), isDatagram: message.prefersDatagram))
  }
}
