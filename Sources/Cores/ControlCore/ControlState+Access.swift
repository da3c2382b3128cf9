internal import Primitives
package import Records

/// Who owns keys and leases, and which agents are suspended.
///
/// An agent's command arrives inside `asAgent`, and what it creates is recorded as the agent's
/// whatever the setting `keys` says. The setting only decides whether ownership is enforced, so
/// turning it on also protects what exists.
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

  /// Why an agent may not have an operation carried out.
  func refusal(of operation: ControlOperation, by agent: AgentID) -> ControlRefusal? {
    if isSuspended(agent) { return .suspended }
    guard settings.isOn(.ownership), let (key, lease) = operation.subjects else { return nil }
    if let record = key.flatMap({ keyTable[$0] }), record.owner != agent { return .notOwner }
    if let record = lease.flatMap({ leaseTable[$0] }), record.owner != agent { return .notOwner }
    return nil
  }
}

extension ControlOperation {
  /// The protocol version that brought access control.
  package static let accessRules: UInt16 = 7

  /// The key and the lease that the operation changes or uses; `nil` unless it is one that
  /// `asAgent` takes. A lock belongs to whoever owns the lease that holds it.
  package var subjects: (key: ControlName?, lease: LeaseID?)? {
    switch self {
    case .put(let key, _, _, let lease): (key, lease)
    case .delete(let key, _): (key, nil)
    case .grantLease: (nil, nil)
    case .renewLease(let lease), .revokeLease(let lease), .acquireLock(_, let lease, _),
      .cancelWait(_, let lease), .releaseLock(_, let lease, _), .awaitLock(_, let lease, _),
      .endWait(_, let lease, _, _):
      (nil, lease)
    case .expireLease, .setMember, .removeMember, .restoreMember, .setSetting, .forgetNames,
      .setWebhook, .deleteWebhook, .noteWebhooks, .setBackupRecipients, .setSuspension, .asAgent,
      .createSwarm, .swarm, .inSwarm, .expireSwarmTimers:
      nil
    }
  }

  /// The operation without the swarm and the agent that it is carried out for.
  package var unwrapped: ControlOperation {
    if case .inSwarm(_, let operation) = self { return operation.unwrapped }
    return if case .asAgent(_, let operation) = self { operation } else { self }
  }
}
