internal import Primitives
internal import Records

extension Coordinator {
  /// Whether a leader is known, alive and has a quorum.
  var hasLeader: Bool {
    guard let node = leader.node, leader.isQuorumAlive else { return false }
    return isAlive(node)
  }

  /// The instant at which a leaderless component gets a coordinator, if nothing changes.
  var settlesAt: Instant {
    max(stableSince, leaderlessSince, yieldedAt) + settings.settleDelay
  }

  /// The coordinator of a leaderless component: highest priority, then highest node ID. Edges are
  /// eligible only if all members are edges.
  var highestRanked: NodeID {
    let eligible = members.filter { $0.role != .edge }
    let candidates = eligible.isEmpty ? members : eligible
    return candidates.reduce(candidates[0]) { best, member in
      (best.priority, best.node) < (member.priority, member.node) ? member : best
    }.node
  }

  private func computeStatus(at now: Instant) -> CoordinatorStatus {
    if hasLeader, let node = leader.node { return .led(by: node) }
    return settlesAt <= now ? .partitioned(coordinator: highestRanked) : .settling
  }

  /// Updates the status, and starts a round if one is due.
  mutating func updateStatus(at now: Instant, into effects: inout CoordinatorEffects) {
    let newStatus = computeStatus(at: now)
    if newStatus != status {
      if case .led = status, !hasLeader { leaderlessSince = now }
      status = computeStatus(at: now)
      effects.notices.append(.status(status))
      changeTenure(into: &effects, at: now)
    }
    if tenure != nil, nextRoundAt <= now { startRound(at: now, into: &effects) }
  }

  /// Ends the current tenure (this node's period as coordinator), and begins a new one if this node
  /// coordinates. A switch between leader and partition coordinator starts a new tenure.
  private mutating func changeTenure(into effects: inout CoordinatorEffects, at now: Instant) {
    if let oldTenure = tenure { effects.notices.append(.tenureEnded(oldTenure)) }
    tenure = nil
    guard status.coordinator == node else { return }
    tenures += 1
    counters.tenures += 1
    let newTenure = CoordinatorIdentity(
      viewHash: viewHash, baseTerm: leader.term, baseCommitIndex: leader.commitIndex,
      sequence: tenures, node: node)
    tenure = newTenure
    nextRoundAt = now
    effects.notices.append(.tenureBegan(newTenure))
  }

  mutating func receive(
    _ message: CoordinatorMessage, from sender: NodeID, at now: Instant,
    into effects: inout CoordinatorEffects
  ) {
    switch message {
    case .assignment(let assignment):
      guard assignment.identity.node == sender, sender != node else {
        counters.assignmentsIgnored += 1
        return
      }
      yield(to: assignment, at: now)
      follow(assignment, at: now, into: &effects)
    case .dissemination(let mode):
      recordMode(mode, of: sender, at: now, into: &effects)
    }
  }

  /// Yields to a higher-ranked partition coordinator that this node does not yet see as alive:
  /// after a partition heals, its assignment may arrive before the membership update.
  private mutating func yield(to assignment: CoordinatorMessage.Assignment, at now: Instant) {
    let other = assignment.identity.node
    guard status == .partitioned(coordinator: node), !isAlive(other),
      let localMember = members.first(where: { $0.node == node })
    else { return }
    guard (localMember.priority, localMember.node) < (assignment.priority, other) else { return }
    counters.yields += 1
    yieldedAt = now
  }

  private mutating func follow(
    _ assignment: CoordinatorMessage.Assignment, at now: Instant,
    into effects: inout CoordinatorEffects
  ) {
    guard status.coordinator == assignment.identity.node else {
      counters.assignmentsIgnored += 1
      return
    }
    round = assignment.round
    guard let partner = assignment.partner else {
      counters.assignmentsFollowed += 1
      setComparePeer(with: .random, into: &effects)
      return
    }
    guard partner != node, isAlive(partner) else {
      counters.assignmentsIgnored += 1
      return
    }
    counters.assignmentsFollowed += 1
    setComparePeer(with: .node(partner), until: now + settings.assignmentLifetime, into: &effects)
  }

  /// Computes the next round's pairs and sends each member its assignment (K2).
  private mutating func startRound(at now: Instant, into effects: inout CoordinatorEffects) {
    guard let tenure, let localMember = members.first(where: { $0.node == node }) else { return }
    counters.rounds += 1
    round &+= 1
    nextRoundAt = now + settings.roundInterval
    let partners = PairSchedule.partners(of: members.map(\.node), in: round)
    for (member, partner) in zip(members, partners) {
      guard member.node != node else {
        if let partner {
          setComparePeer(
            with: .node(partner), until: now + settings.assignmentLifetime, into: &effects)
        } else {
          setComparePeer(with: .random, into: &effects)
        }
        continue
      }
      let assignment = CoordinatorMessage.Assignment(
        identity: tenure, priority: localMember.priority, round: round, partner: partner)
      effects.sends.append(.init(to: member.node, message: .assignment(assignment)))
    }
  }

  /// Sets the anti-entropy peer. `until` is set only for a specific node.
  mutating func setComparePeer(
    with peer: ComparePeer, until: Instant? = nil, into effects: inout CoordinatorEffects
  ) {
    assignmentExpiry = until
    guard comparePeer != peer else { return }
    comparePeer = peer
    effects.comparePeer = peer
  }
}
