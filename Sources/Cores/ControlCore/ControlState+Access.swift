internal import Primitives
package import Records

/// Ownership of keys and leases, and agent suspension.
///
/// An agent's command arrives inside `asAgent`, and the agent is recorded as the owner of anything
/// it creates. Leases, with their keys and locks, and the operator's keys are always protected. The
/// `keys` setting adds all other keys, including those that exist.
extension ControlState {
  /// Whether the operator has suspended an agent.
  package func isSuspended(_ agent: AgentID) -> Bool { suspensions.contains(agent) }

  /// The suspended agents, ascending.
  package var suspendedAgents: [AgentID] { suspensions.map(\.key) }

  mutating func setSuspension(_ agent: AgentID, _ isSuspended: Bool) -> ControlOutcome {
    let position = suspensions.search(agent)
    guard position.isFound != isSuspended else { return .unchanged }
    guard !isSuspended || suspensions.count < bounds.suspensions else {
      return .refused(.tooManySuspensions)
    }
    advance()
    if isSuspended {
      suspensions.insert(agent, (), at: position)
    } else {
      suspensions.remove(at: position)
    }
    return .settingChanged
  }

  /// Returns the reason that an agent may not perform an operation, if any.
  func refusal(of operation: ControlOperation, by agent: AgentID, protectsOwners: Bool)
    -> ControlRefusal?
  {
    if isSuspended(agent) { return .suspended }
    if protectsOwners, let refusal = operation.ownershipRefusal(for: agent, reading: evaluate) {
      return refusal
    }
    guard settings.isOn(.ownership), let (key, lease) = operation.subjects else { return nil }
    if let record = key.flatMap({ keyTable[$0] }), record.owner != agent { return .notOwner }
    if let record = lease.flatMap({ leaseTable[$0] }), record.owner != agent { return .notOwner }
    return nil
  }
}

extension ControlOperation {
  /// The key and the lease that the operation changes or uses; `nil` unless it is one that
  /// `asAgent` accepts. A lock belongs to the owner of the lease that holds it.
  package var subjects: (key: ControlName?, lease: LeaseID?)? {
    switch self {
    case .put(let key, _, _, let lease): (key, lease)
    case .delete(let key, _): (key, nil)
    case .grantLease: (nil, nil)
    case .renewLease(let lease), .revokeLease(let lease), .acquireLock(_, let lease, _),
      .cancelWait(_, let lease), .releaseLock(_, let lease, _), .awaitLock(_, let lease, _),
      .endWait(_, let lease, _, _):
      (nil, lease)
    case .expireLease, .setMember, .removeMember, .restoreMember, .setSetting, .pruneIdempotency,
      .setWebhook, .deleteWebhook, .updateWebhooks, .setBackupRecipients, .setSuspension, .asAgent,
      .createSwarm, .swarm, .inSwarm, .expireSwarmTimers, .member:
      nil
    }
  }

  /// Returns a refusal if the operation would use another caller's lease, or change a key that is
  /// the operator's or attached to such a lease.
  package func ownershipRefusal(
    for agent: AgentID, reading read: (ControlQuery) -> ControlQueryResult
  ) -> ControlRefusal? {
    func isForeign(_ id: LeaseID?) -> Bool {
      guard let id, case .lease(let lease?) = read(.lease(id)).content else { return false }
      return lease.owner != agent
    }
    guard let (key, lease) = subjects else { return nil }
    if isForeign(lease) { return .foreignLease }
    // The loser of a compare-and-set must learn of the conflict, as when agents race for a job.
    guard let key, case .entry(let entry?) = read(.get(key: key)).content,
      condition.holds(for: entry.version)
    else { return nil }
    if entry.owner == nil { return .operatorKey }
    return isForeign(entry.lease) ? .leasedKey : nil
  }

  /// The precondition on the version of the operation's key.
  private var condition: ControlCondition {
    if case .put(_, _, let condition, _) = self { return condition }
    if case .delete(_, let version?) = self { return .version(version) }
    return .none
  }

  /// The operation without its `inSwarm` and `asAgent` wrappers.
  package var unwrapped: ControlOperation {
    if case .inSwarm(_, let operation) = self { return operation.unwrapped }
    return if case .asAgent(_, let operation) = self { operation } else { self }
  }
}
