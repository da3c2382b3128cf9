internal import ControlCore
internal import CoordinatorCore
package import CoreKit
package import MembershipCore
internal import Primitives
internal import RaftCore
package import Records

/// Membership and coordination.
extension ControlPlane {
  /// Sets the eligible members: initial members and announced nodes, including this one.
  package mutating func setKnownMembers(
    _ members: [KnownMember], at now: Moment, into effects: inout ControlPlaneEffects
  ) {
    let sorted = members.sorted { $0.node < $1.node }
    guard sorted != knownMembers else { return }
    knownMembers = sorted
    admitKnownMembers(at: now)
    isViewStale = true
    scheduleReconciliation(at: now, after: .zero)
  }

  /// Passes the eligible members to the membership protocol.
  mutating func admitKnownMembers(at now: Moment) {
    let admitted = knownMembers.filter { desiredRole(of: $0.node) != nil }
    membership.handle(.setMembers(admitted), at: now, into: &membershipEffects)
  }

  /// Updates membership and connections for removed and restored members.
  mutating func applyRemovals(at now: Moment, into effects: inout ControlPlaneEffects) {
    for member in state.members { applyRemovalStatus(member, at: now) }
    admitKnownMembers(at: now)
    dropRemoved(into: &effects)
  }

  /// Notifies the membership protocol that a node is removed or restored.
  mutating func applyRemovalStatus(_ member: ControlMember, at now: Moment) {
    membership.handle(
      member.role == nil ? .removed(member.node) : .restored(member.node), at: now,
      into: &membershipEffects)
  }

  /// Disconnects banned nodes.
  mutating func dropRemoved(into effects: inout ControlPlaneEffects) {
    for (index, peer) in peers.enumerated()
    where peer.isConnected && isBanned(peer.node) {
      effects.disconnects.append((PeerIndex(UInt16(index)), "was removed from the cluster"))
    }
  }

  /// Whether a node may not connect: it was removed and has left the Raft configuration.
  ///
  /// Until then Raft may need its vote, even to learn that it is a member again: the entry that
  /// restores it can be in other nodes' logs before they know that it is committed.
  package func isBanned(_ node: NodeID) -> Bool {
    isRemoved(node) && raft.configuration.members(of: node).isEmpty
  }

  /// Whether the state has caught up with a leader since this node started.
  package var hasBeenCurrent: Bool { freshAt != nil }

  /// Whether this node, in its current incarnation, is a Raft voter.
  package var hasVote: Bool { raft.configuration.isVoter(member.id) }

  /// The term of the last entry that `state` reflects.
  package var appliedTerm: UInt64 { raft.entryTerm(at: raft.applied) ?? 0 }

  /// Whether a node is removed, as far as this one knows.
  package func isRemoved(_ node: NodeID) -> Bool {
    state.member(node).map { $0.role == nil } ?? false
  }

  /// Records the rate at which this node produces bundles.
  mutating func recordDemand(bytesPerSecond: UInt64, at now: Moment) {
    guard bytesPerSecond != demand else { return }
    demand = bytesPerSecond
    coordinator.handle(
      .demand(bytesPerSecond: bytesPerSecond), at: now, into: &coordinatorEffects)
  }

  /// Records this node's write rate, which is advertised to members as its load.
  mutating func recordLoad(_ writesPerSecond: UInt64, at now: Moment) {
    let load = UInt16(clamping: writesPerSecond)
    guard load != membership.localMember.load else { return }
    membership.handle(.setLoad(load), at: now, into: &membershipEffects)
  }

  mutating func processMembershipEffects(at now: Moment, into effects: inout ControlPlaneEffects) {
    for send in membershipEffects.sends {
      guard let peer = peers.peerIndex(of: send.node) else { continue }
      effects.sends.append(
        .init(
          peer: peer, message: .membership(send.message), isDatagram: send.channel == .datagram))
    }
    for change in membershipEffects.changes {
      isViewStale = true
      effects.notices.append(.member(change))
    }
    if let incarnation = membershipEffects.persistIncarnation { pendingIncarnation = incarnation }
    for link in membershipEffects.brokenLinks { effects.notices.append(.linkBroken(link)) }
    let hasMeasured = membershipEffects.hasRoundTripSample
    membershipEffects.removeAll()
    if hasMeasured {
      updateRoundTrip(at: now)
      updatePeerRoundTrips()
    }
  }

  private mutating func updateRoundTrip(at now: Moment) {
    let current = raft.configuration
    let measured = membership.quorumRoundTrip(
      among: current.voters.compactMap { current.member($0)?.node })
    guard Self.exceedsNoise(measured, roundTrip) else { return }
    roundTrip = measured
    raft.handle(.measured(roundTrip: measured), at: now, into: &raftEffects)
  }

  private mutating func updatePeerRoundTrips() {
    var current = SortedMap<NodeID, TimeSpan>()
    for node in membership.liveNodes {
      let measured = membership.quorumRoundTrip(among: [node])
      guard measured > .zero else { continue }
      let known = peerRoundTrips[node] ?? measured
      current[node] = Self.exceedsNoise(measured, known) ? measured : known
    }
    peerRoundTrips = current
  }

  /// Whether two round-trip times differ enough to be tracked: every change wakes every swarm.
  private static func exceedsNoise(_ one: TimeSpan, _ other: TimeSpan) -> Bool {
    let high = max(one, other)
    return high > .milliseconds(10) && high * 4 > min(one, other) * 5
  }

  /// Updates the coordinator's inputs if they have changed.
  mutating func updateCoordinator(at now: Moment) {
    guard isViewStale else { return }
    isViewStale = false
    updateCommonVersion()
    var settings = configuration.coordinator
    settings.egressBytesPerSecond = state.settings.egressBytesPerSecond
    settings.protocolPeriod = configuration.membership.period
    if settings != coordinator.settings {
      coordinator.handle(.settings(settings), at: now, into: &coordinatorEffects)
    }
    // The local node is alive, even before it can announce that under a durable incarnation.
    let alive = membership.members.filter { $0.state.isPresent || $0.node == member.node }
    coordinator.handle(
      .members(alive.map(coordinatorMember), stableSince: membership.stableSince), at: now,
      into: &coordinatorEffects)
    let nodes = alive.map(\.node)
    let isQuorumAlive = raft.configuration.isQuorum { id in
      node(of: id).map(nodes.contains) ?? false
    }
    coordinator.handle(
      .leader(
        CoordinatorLeader(
          node: leaderNode, isQuorumAlive: isQuorumAlive, term: raft.term,
          commitIndex: raft.commit)), at: now, into: &coordinatorEffects)
  }

  private func coordinatorMember(_ member: Member) -> CoordinatorMember {
    let role: CoordinatorMember.Role =
      switch desiredRole(of: member.node) {
      case .voter: .voter
      case .learner, nil: .learner
      case .edge: .edge
      }
    return CoordinatorMember(
      node: member.node, region: member.attributes.region, zone: member.attributes.zone,
      role: role, priority: member.node == self.member.node ? configuration.priority : 0)
  }

  /// Performs the coordinator's effects, leaving those for gossip to the owner.
  mutating func processCoordinatorEffects(into effects: inout ControlPlaneEffects) {
    for send in coordinatorEffects.sends {
      guard let peer = peers.peerIndex(of: send.to) else { continue }
      // An assignment is repeated each round; a member's relay updates must arrive in order.
      let isDatagram = if case .assignment = send.message { true } else { false }
      effects.sends.append(
        .init(peer: peer, message: .coordinator(send.message), isDatagram: isDatagram))
    }
    for notice in coordinatorEffects.notices { effects.notices.append(.coordination(notice)) }
    if let peer = coordinatorEffects.comparePeer { effects.comparePeer = peer }
    if let routes = coordinatorEffects.routes { effects.routes = routes }
    coordinatorEffects.removeAll()
  }
}
