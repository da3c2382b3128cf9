package import ControlCore
internal import CoreKit
internal import Primitives
internal import RaftCore
package import Records

/// The leader's tasks besides replication: expiring leases and reconciling the voter set.
extension ControlPlane {
  /// The timeout after which the leader resubmits one of its own commands.
  static let leaderCommandTimeout = TimeSpan.seconds(10)
  /// The grace period before the leader ends a lock wait that has timed out.
  private static let waitGrace = TimeSpan.seconds(2)
  /// The time without a completed disk write after which a leader transfers leadership.
  private static let diskStallTimeout = TimeSpan.seconds(1)
  /// The interval at which the leader checks whether a member has caught up.
  private static let reconcileInterval = TimeSpan.milliseconds(500)
  /// The interval at which the leader checks whether the proposed voters have responded.
  private static let contactCheckInterval = TimeSpan.milliseconds(100)

  /// Starts a term as leader. Every lease restarts its TTL: leaders share no clock, and no lease
  /// may expire early.
  mutating func beginTerm(at now: Moment) {
    leases.removeAll()
    for lease in state.leases {
      leases.arm(
        lease.id, renewals: lease.renewals,
        at: now.instant + .milliseconds(UInt64(lease.ttlMilliseconds)))
    }
    waits.removeAll()
    for wait in state.waits { arm(wait, at: now) }
    keyAges = IdempotencyKeyAges()
    proposedVoters = nil
    scheduleReconciliation(at: now, after: .zero)
    isViewStale = true
  }

  mutating func endTerm() {
    leases.removeAll()
    waits.removeAll()
    keyAges = IdempotencyKeyAges()
    reconcileDue = nil
    isViewStale = true
  }

  /// Proposes the expiry of overdue leases. The renewal count guards against a race with a renewal
  /// that is already in the log.
  mutating func expireLeases(at now: Moment, into effects: inout ControlPlaneEffects) {
    guard raft.role == .leader else { return }
    while pending.count < configuration.commandsMax,
      let (lease, renewals) = leases.takeDue(at: now.instant)
    {
      if isServing { counters.leasesExpired += 1 }
      // Re-arm the timer, to retry if this command is lost.
      leases.arm(lease, renewals: renewals, at: now.instant + ControlPlane.leaderCommandTimeout)
      let expiry = ControlOperation.expireLease(lease, renewals: renewals)
      submitExpiry(state.routed(expiry, toScopeOf: lease), at: now, into: &effects)
    }
  }

  /// Arms the timeout of a lock wait.
  mutating func arm(_ wait: ControlWait, at now: Moment) {
    waits.add(
      wait, at: now.instant + .milliseconds(UInt64(wait.milliseconds)) + ControlPlane.waitGrace)
  }

  /// Proposes ending lock waits that have timed out. The node that accepted the request normally
  /// does that, unless it is down.
  mutating func expireWaits(at now: Moment, into effects: inout ControlPlaneEffects) {
    guard raft.role == .leader else { return }
    while pending.count < configuration.commandsMax, let wait = waits.takeDue(at: now.instant) {
      guard state.isWaiting(wait.name, wait.lease, wait.wait) else { continue }
      // Re-arm the timer, to retry if this command is lost.
      waits.add(wait, at: now.instant + ControlPlane.leaderCommandTimeout)
      let expiry = ControlOperation.endWait(
        name: wait.name, lease: wait.lease, wait: wait.wait, isAbandoned: false)
      submitExpiry(state.routed(expiry, toScopeOf: wait.lease), at: now, into: &effects)
    }
  }

  /// Proposes dropping idempotency keys that are past retention by this leader's clock. A new
  /// leader restarts their age, as with leases.
  mutating func expireIdempotencyKeys(at now: Moment, into effects: inout ControlPlaneEffects) {
    guard raft.role == .leader else { return }
    if let due = keyAges.nextDue, due > now.instant { return }
    let expired = keyAges.sample(
      at: now.instant, applied: state.appliedIndex, retaining: configuration.idempotencyRetention)
    guard let expired, let oldest = state.oldestIdempotencyIndex, oldest <= expired else { return }
    keyAges.scheduleRecheck(at: now.instant)
    submitExpiry(.pruneIdempotency(through: expired), at: now, into: &effects)
  }

  /// Proposes the timeouts of swarms and their messages, whose deadlines are in cluster time.
  private mutating func expireSwarmTimers(at now: Moment, into effects: inout ControlPlaneEffects) {
    guard let due = state.nextSwarmTimeout, due <= now.wallMilliseconds else { return }
    submitExpiry(.expireSwarmTimers(at: now.wallMilliseconds), at: now, into: &effects)
  }

  /// Whether the control state has reached the version floor.
  private var isServing: Bool { protocolVersion >= ProtocolVersion.floor }

  /// Proposes an expiry. Below the version floor it is left to its timer's retry.
  private mutating func submitExpiry(
    _ operation: ControlOperation, at now: Moment, into effects: inout ControlPlaneEffects
  ) {
    guard isServing else { return }
    submit(
      nil, operation, idempotencyKey: nil,
      deadline: now.instant + ControlPlane.leaderCommandTimeout, at: now, into: &effects)
  }

  // MARK: Reconfiguration

  mutating func scheduleReconciliation(at now: Moment, after delay: TimeSpan) {
    guard raft.role == .leader else { return }
    let due = now.instant + delay
    reconcileDue = min(reconcileDue ?? due, due)
  }

  /// Moves the Raft configuration toward the desired roles, one change at a time.
  mutating func reconcile(at now: Moment, into effects: inout ControlPlaneEffects) {
    guard let due = reconcileDue, due <= now.instant else { return }
    reconcileDue = nil
    guard raft.role == .leader else { return }
    reconcileDue = now.instant + ControlPlane.reconcileInterval
    raiseVersion(at: now, into: &effects)
    assignEdgeRoles(at: now, into: &effects)
    expireSwarmTimers(at: now, into: &effects)
    if let since = diskPendingSince, now.instant.since(since) >= ControlPlane.diskStallTimeout {
      // The other nodes can commit without this disk, but this node cannot, so it should not lead.
      counters.diskHandovers += 1
      raft.handle(.transferLeadership(nil), at: now, into: &raftEffects)
      return
    }
    guard !isReconfiguring, !raft.configuration.isJoint else { return }
    guard let target = targetMembers(at: now) else {
      proposedVoters = nil
      return
    }
    guard hasMajorityResponded(of: target.target.voters, at: now) else {
      scheduleReconciliation(at: now, after: ControlPlane.contactCheckInterval)
      return
    }
    proposedVoters = nil
    guard target.target.voters.contains(member.id) else {
      // A leader that is being demoted first transfers leadership to a remaining voter. Otherwise
      // two departing voters could pass it back and forth forever.
      if let transferee = successor(among: target.target.voters) {
        raft.handle(.transferLeadership(transferee), at: now, into: &raftEffects)
      }
      return
    }
    isReconfiguring = true
    counters.reconfigurations += 1
    raft.handle(
      .changeConfiguration(target, requestID: RaftRequestID.reconfiguration.value), at: now,
      into: &raftEffects)
  }

  /// Whether a majority of the proposed voters has responded since they were chosen. A node that
  /// has just crashed seems ready for a while, and a change that needs it would never complete.
  private mutating func hasMajorityResponded(of voters: [RaftID], at now: Moment) -> Bool {
    guard voters != raft.configuration.voters else { return true }
    let since = proposedVoters.flatMap { $0.voters == voters ? $0.since : nil } ?? now.instant
    proposedVoters = (voters, since)
    let responded = voters.count { voter in
      voter == member.id || raft.peers.contains { $0.id == voter && $0.lastContact > since }
    }
    return responded > voters.count / 2
  }

  /// Returns the reachable voter with the longest log among those that remain voters.
  private func successor(among nextVoters: [RaftID]) -> RaftID? {
    raft.peers.filter { other in
      nextVoters.contains(other.id) && raft.configuration.voters.contains(other.id)
        && peers.peerIndex(of: other.id) != nil
    }.max { $0.match < $1.match }?.id
  }

  /// Returns a node's desired role; initial members are voters unless the control state overrides
  /// it.
  package func desiredRole(of node: NodeID) -> ControlRole? {
    if let member = state.member(node) { return member.role }
    return configuration.founders.contains(node) ? .voter : .learner
  }

  /// Returns the Raft member that a connected node announced in its handshake.
  func currentIncarnation(of node: NodeID) -> RaftMember? {
    if node == member.node { return member }
    return peers.first { $0.node == node && $0.isConnected }?.member
  }
}
