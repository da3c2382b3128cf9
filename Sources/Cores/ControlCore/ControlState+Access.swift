internal import Primitives
package import Records

/// Ownership of keys and leases, and agent suspension.
///
/// An agent's command arrives inside `asAgent`, and the agent is recorded as the owner of anything
/// it creates, regardless of the `keys` setting. The setting only controls enforcement, so turning
/// it on also protects existing keys and leases.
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
  func refusal(of operation: ControlOperation, by agent: AgentID) -> ControlRefusal? {
    if isSuspended(agent) { return .suspended }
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

  /// The operation without its `inSwarm` and `asAgent` wrappers.
  package var unwrapped: ControlOperation {
    if case .inSwarm(_, let operation) = self { return operation.unwrapped }
    return if case .asAgent(_, let operation) = self { operation } else { self }
  }
}
