package import ControlCore
internal import CoreKit
internal import Primitives
internal import RaftCore
package import Records

/// What a leader does besides the log: the time of leases, and who votes.
extension ControlPlane {
  /// How long the leader's own commands may take; then they are made anew.
  static let dutySpan = TimeSpan.seconds(10)
  /// How much longer than it should a wait for a lock lasts when nobody ends it.
  private static let waitGrace = TimeSpan.seconds(2)
  /// How long a leader's disk may finish nothing before it hands its office over.
  private static let diskPatience = TimeSpan.seconds(1)
  /// How often a leader looks whether somebody has caught up.
  private static let reconcilePeriod = TimeSpan.milliseconds(500)
  /// How often it looks whether those who are to vote were heard.
  private static let hearingPeriod = TimeSpan.milliseconds(100)

  /// This node leads: every lease starts anew, so that none ends early for want of a clock that
  /// both leaders share.
  mutating func beginTerm(at now: Moment) {
    leases.removeAll()
    for lease in state.leases {
      leases.arm(
        lease.id, renewals: lease.renewals,
        at: now.instant + .milliseconds(UInt64(lease.ttlMilliseconds)))
    }
    waits.removeAll()
    for wait in state.waits { arm(wait, at: now) }
    names = NameAges()
    votersWanted = nil
    planReconciliation(at: now, after: .zero)
    isViewStale = true
  }

  mutating func endTerm() {
    leases.removeAll()
    waits.removeAll()
    names = NameAges()
    reconcileDue = nil
    isViewStale = true
  }

  /// Proposes the end of leases whose time is over. The number of renewals guards the race with a
  /// renewal that is in the log already.
  mutating func expireLeases(at now: Moment, into effects: inout ControlPlaneEffects) {
    guard raft.role == .leader else { return }
    while pending.count < configuration.commandsMax,
      let (lease, renewals) = leases.takeDue(at: now.instant)
    {
      counters.leasesExpired += 1
      // Should this command be lost, the next look at the same lease makes another.
      leases.arm(lease, renewals: renewals, at: now.instant + ControlPlane.dutySpan)
      submit(
        nil, state.routed(.expireLease(lease, renewals: renewals), toScopeOf: lease), name: nil,
        deadline: now.instant + ControlPlane.dutySpan, at: now, into: &effects)
    }
  }

  /// Lets a wait for a lock end when its time is over.
  mutating func arm(_ wait: ControlWait, at now: Moment) {
    waits.add(
      wait, at: now.instant + .milliseconds(UInt64(wait.milliseconds)) + ControlPlane.waitGrace)
  }

  /// Proposes the end of waits for locks whose time is over. The node that took the request does so
  /// by itself, unless it is gone.
  mutating func expireWaits(at now: Moment, into effects: inout ControlPlaneEffects) {
    guard raft.role == .leader else { return }
    while pending.count < configuration.commandsMax, let wait = waits.takeDue(at: now.instant) {
      guard state.isWaiting(wait.name, wait.lease, wait.wait) else { continue }
      // Should this command be lost, the next look at the same wait makes another.
      waits.add(wait, at: now.instant + ControlPlane.dutySpan)
      submit(
        nil,
        state.routed(
          .endWait(name: wait.name, lease: wait.lease, wait: wait.wait, isAbandoned: false),
          toScopeOf: wait.lease),
        name: nil,
        deadline: now.instant + ControlPlane.dutySpan, at: now, into: &effects)
    }
  }

  /// Proposes to forget clients' names of operations that were decided long enough ago, as this
  /// leader keeps time: a new one lets the time of all begin anew, as with leases.
  mutating func forgetNames(at now: Moment, into effects: inout ControlPlaneEffects) {
    guard raft.role == .leader, state.allows(.pruneIdempotency(through: 0)),
      names.nextDue ?? .origin <= now.instant
    else { return }
    let old = names.look(
      at: now.instant, applied: state.appliedIndex, keeping: configuration.nameSpan)
    guard let old, let oldest = state.oldestIdempotencyIndex, oldest <= old else { return }
    names.goOnSoon(at: now.instant)
    submit(
      nil, .pruneIdempotency(through: old), name: nil, deadline: now.instant + ControlPlane.dutySpan,
      at: now, into: &effects)
  }

  /// Proposes the timeouts of swarms and their messages, whose deadlines are in cluster time.
  private mutating func expireSwarmTimers(at now: Moment, into effects: inout ControlPlaneEffects) {
    guard let due = state.nextSwarmTimeout, due <= now.wallMilliseconds else { return }
    submit(
      nil, .expireSwarmTimers(at: now.wallMilliseconds), name: nil,
      deadline: now.instant + ControlPlane.dutySpan, at: now, into: &effects)
  }

  // MARK: Who votes

  mutating func planReconciliation(at now: Moment, after span: TimeSpan) {
    guard raft.role == .leader else { return }
    let due = now.instant + span
    reconcileDue = min(reconcileDue ?? due, due)
  }

  /// Brings the members of the log in line with what they are to be, one change at a time.
  mutating func reconcile(at now: Moment, into effects: inout ControlPlaneEffects) {
    guard let due = reconcileDue, due <= now.instant else { return }
    reconcileDue = nil
    guard raft.role == .leader else { return }
    reconcileDue = now.instant + ControlPlane.reconcilePeriod
    raiseRules(at: now, into: &effects)
    assignEdgeRoles(at: now, into: &effects)
    expireSwarmTimers(at: now, into: &effects)
    if let since = diskWaitsSince, now.instant.since(since) >= ControlPlane.diskPatience {
      // Others can commit without this disk, and this node cannot: it should not lead them.
      counters.diskHandovers += 1
      raft.handle(.transferLeadership(nil), at: now, into: &raftEffects)
      return
    }
    guard !isReconfiguring, !raft.configuration.isJoint else { return }
    guard let target = targetMembers(at: now) else {
      votersWanted = nil
      return
    }
    guard hasHeardMajority(of: target.target.voters, at: now) else {
      planReconciliation(at: now, after: ControlPlane.hearingPeriod)
      return
    }
    votersWanted = nil
    guard target.target.voters.contains(member.id) else {
      // Whoever is to leave office hands it over first, and to somebody who stays: two leaders that
      // are both to go would hand it to each other for ever.
      if let heir = heir(among: target.target.voters) {
        raft.handle(.transferLeadership(heir), at: now, into: &raftEffects)
      }
      return
    }
    isReconfiguring = true
    counters.reconfigurations += 1
    raft.handle(
      .changeConfiguration(target, ticket: Ticket.reconfiguration.value), at: now,
      into: &raftEffects)
  }

  /// Whether most of those who are to vote were heard since they were chosen: one that has just
  /// died seems ready for a while, and a change that needs it would never end.
  private mutating func hasHeardMajority(of voters: [RaftID], at now: Moment) -> Bool {
    guard voters != raft.configuration.voters else { return true }
    let since = votersWanted.flatMap { $0.voters == voters ? $0.since : nil } ?? now.instant
    votersWanted = (voters, since)
    let heard = voters.count { voter in
      voter == member.id || raft.peers.contains { $0.id == voter && $0.lastHeard > since }
    }
    return heard > voters.count / 2
  }

  /// The voter in reach that has most of the log, of those that are to vote on.
  private func heir(among staying: [RaftID]) -> RaftID? {
    raft.peers.filter { other in
      staying.contains(other.id) && raft.configuration.voters.contains(other.id)
        && peers.place(of: other.id) != nil
    }.max { $0.match < $1.match }?.id
  }

  /// What a node is to be; founders vote unless something else was agreed on.
  package func desiredRole(of node: NodeID) -> ControlRole? {
    if let member = state.member(node) { return member.role }
    return configuration.founders.contains(node) ? .voter : .learner
  }

  /// The lives by which nodes are known at present: what they said on their connections.
  func presentLife(of node: NodeID) -> RaftMember? {
    if node == member.node { return member }
    return peers.first { $0.node == node && $0.isConnected }?.member
  }
}
