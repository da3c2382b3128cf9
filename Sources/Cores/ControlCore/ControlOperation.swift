package import Primitives
package import Records

/// The precondition of a compare-and-set write.
package enum ControlCondition: Hashable, Sendable {
  /// The write is unconditional.
  case none
  /// There must be no such key.
  case mustBeAbsent
  /// The key must have been written last at exactly this revision; 0 means that it must be absent.
  case version(UInt64)
}

/// A node's desired role in the cluster.
package enum ControlRole: UInt8, CaseIterable, Sendable {
  /// Votes, within the limit of the `votersMax` setting.
  case voter = 1
  /// Holds the control log and never votes.
  case learner = 2
  /// Does not hold the control log.
  case edge = 3
}

/// A replicated cluster setting with a numeric value.
package enum ControlSetting: UInt8, CaseIterable, Sendable {
  /// The maximum number of voters.
  case votersMax = 1
  /// The bytes per second that a node may push to peers before it uses relays.
  case egressBytesPerSecond = 2
  /// The active `ProtocolVersion`. Only the leader may raise it.
  case rules = 3
  /// The write rate limit of an agent without a track record; 0 means unlimited.
  case writesPerMinute = 4
  /// Whether agent registration is open or restricted to the operator.
  case registration = 8
  /// Whether reads are open or require a token.
  case reads = 9
  /// Whether agents share their keys, or each belongs to the agent that created it.
  case ownership = 10
  /// The maximum number of swarms besides `main`.
  case swarmsMax = 16
  /// The time after which settled questions are removed; 0: never.
  case retentionSeconds = 17
  /// The number of node failures for which invited nodes are promoted.
  case failureTolerance = 18
  /// Whether retention covers only questions, or all history.
  case retentionScope = 19
  /// A value that stored commands and snapshots contain. It has no effect.
  case matching = 20
  /// Whether requests that name no consistency level are `quorum` or `local`.
  case consistency = 21

  /// The settings that each swarm has for itself.
  package static let perSwarm: [ControlSetting] = [
    .writesPerMinute, .registration, .reads, .ownership, .retentionSeconds, .retentionScope,
    .consistency,
  ]

  /// The settings that clients may read and change.
  package static let clientVisible = allCases.filter { $0 != .rules && $0 != .matching }

  /// The setting's name in the API.
  package var name: String {
    switch self {
    case .votersMax: "votersMax"
    case .egressBytesPerSecond: "egressBytesPerSecond"
    case .rules: "rules"
    case .writesPerMinute: "writesPerMinute"
    case .registration: "registration"
    case .reads: "reads"
    case .ownership: "keys"
    case .swarmsMax: "swarmsMax"
    case .retentionSeconds: "retentionSeconds"
    case .retentionScope: "retentionScope"
    case .failureTolerance: "failureTolerance"
    case .matching: "matching"
    case .consistency: "consistency"
    }
  }

  /// The names of its values, from 0 on; `nil` for a setting that is a number.
  package var valueNames: [String]? {
    switch self {
    case .votersMax, .egressBytesPerSecond, .rules, .writesPerMinute, .swarmsMax, .retentionSeconds,
      .failureTolerance, .matching:
      nil
    case .registration: ["open", "operator"]
    case .reads: ["open", "token"]
    case .ownership: ["shared", "owned"]
    case .retentionScope: ["questions", "all"]
    case .consistency: ["quorum", "local"]
    }
  }

  /// The protocol version that introduced the setting.
  package var requiredVersion: UInt16 {
    switch self {
    case .votersMax, .egressBytesPerSecond, .rules, .writesPerMinute, .registration, .reads,
      .ownership, .swarmsMax, .retentionSeconds, .failureTolerance, .retentionScope, .matching:
      earlierVersion
    case .consistency: 10
    }
  }

  /// The values that are allowed.
  package var range: ClosedRange<UInt64> {
    switch self {
    case .votersMax: 1...7
    case .failureTolerance: 0...3
    case .retentionSeconds: 0...3_200_000_000
    case .swarmsMax: 0...UInt64(ControlLimits.swarmsMax)
    case .egressBytesPerSecond: 65_536...1_000_000_000_000
    case .rules: 1...UInt64(UInt16.max)
    case .writesPerMinute: 0...1_000_000
    case .registration, .reads, .ownership, .retentionScope, .matching, .consistency: 0...1
    }
  }

  package var defaultValue: UInt64 {
    switch self {
    case .votersMax: 5
    case .failureTolerance: 1
    case .swarmsMax: UInt64(ControlLimits.swarmsMax)
    case .egressBytesPerSecond: 25_000_000
    case .rules: range.lowerBound
    case .writesPerMinute, .registration, .reads, .ownership, .retentionSeconds, .retentionScope,
      .matching, .consistency:
      0
    }
  }

  /// The setting that clients know by `name`.
  package init?(name: String) {
    guard let setting = ControlSetting.clientVisible.first(where: { $0.name == name }) else {
      return nil
    }
    self = setting
  }
}

/// A mutation of the control state.
package enum ControlOperation: Hashable, Sendable {
  /// Writes a key, attached to `lease` or to none.
  case put(
    key: ControlName, value: [UInt8], condition: ControlCondition = .none, lease: LeaseID? = nil)
  /// Deletes a key. If `version` is given, it must match the key's version.
  case delete(key: ControlName, version: UInt64? = nil)
  /// Grants a lease.
  case grantLease(ttlMilliseconds: UInt32)
  /// Restarts a lease's TTL.
  case renewLease(LeaseID)
  /// Ends a lease: its keys are deleted, its locks released, its waits cancelled.
  case revokeLease(LeaseID)
  /// Ends a lease like `revokeLease`, unless it was renewed since it had this many renewals.
  case expireLease(LeaseID, renewals: UInt64)
  /// Acquires a lock, or queues for it when it is held and `wait` is true.
  case acquireLock(name: ControlName, lease: LeaseID, wait: Bool)
  /// Leaves the queue of a lock.
  case cancelWait(name: ControlName, lease: LeaseID)
  /// Releases a lock. If `token` is given, it must match the lock's fencing token.
  case releaseLock(name: ControlName, lease: LeaseID, token: UInt64? = nil)
  /// Sets a node's desired role.
  case setMember(NodeID, role: ControlRole)
  /// Removes a node, known or not, until `restoreMember`.
  case removeMember(NodeID)
  /// Reverts a node's removal and sets its desired role.
  case restoreMember(NodeID, role: ControlRole)
  /// Changes a setting.
  case setSetting(ControlSetting, value: UInt64)
  /// Acquires a lock, or queues for it with a timeout. If the lease is already waiting, it keeps
  /// its queue position and its timeout restarts.
  case awaitLock(name: ControlName, lease: LeaseID, milliseconds: UInt32)
  /// Leaves a lock's queue if the current wait began at the revision `wait`. If that wait has
  /// already acquired the lock, reports so, or releases the lock if `isAbandoned`.
  case endWait(name: ControlName, lease: LeaseID, wait: UInt64, isAbandoned: Bool)
  /// Removes a bounded batch of the idempotency keys of operations applied up to an index.
  case pruneIdempotency(through: UInt64)
  /// Creates a webhook that delivers the events after a cursor.
  case setWebhook(WebhookSpec, after: String)
  /// Deletes a webhook if the agent owns it; `nil` is the operator, who may delete any.
  case deleteWebhook(WebhookID, by: AgentID?)
  /// Records updates to the delivery state of webhooks.
  case updateWebhooks([WebhookUpdate])
  /// Replaces the setting `backupRecipients`: public keys, ascending.
  case setBackupRecipients([Digest])
  /// Suspends an agent, or lifts its suspension.
  case setSuspension(AgentID, isSuspended: Bool)
  /// Performs an operation that has `subjects` for an agent, which then owns what it creates.
  indirect case asAgent(AgentID, ControlOperation)
  /// Creates a swarm, whose number is the result's revision.
  indirect case createSwarm(SwarmPlan)
  /// Changes a swarm or its messages.
  indirect case swarm(SwarmNumber, SwarmCommand)
  /// Performs an operation that `isScopable` in a swarm's scope.
  indirect case inSwarm(SwarmNumber, ControlOperation)
  /// Ends the claims, backoffs, messages, loans and draining that are due by the leader's clock.
  case expireSwarmTimers(at: UInt64)
  /// Updates a membership change, or the access policy.
  indirect case member(MemberCommand)

  /// The protocol version that must be active before the operation is proposed. A new operation
  /// declares it here.
  package var requiredVersion: UInt16 {
    switch self {
    case .setSetting(.rules, let value): UInt16(clamping: value)
    case .setSetting(let setting, _): setting.requiredVersion
    case .asAgent(_, let operation), .inSwarm(_, let operation):
      max(earlierVersion, operation.requiredVersion)
    case .put, .delete, .grantLease, .renewLease, .revokeLease, .expireLease, .acquireLock,
      .cancelWait, .releaseLock, .setMember, .removeMember, .restoreMember, .awaitLock, .endWait,
      .pruneIdempotency, .setWebhook, .deleteWebhook, .updateWebhooks, .setBackupRecipients,
      .setSuspension, .createSwarm, .swarm, .expireSwarmTimers, .member(.begin), .member(.enroll),
      .member(.advance), .member(.declareLost), .member(.setPolicy), .member(.admit):
      earlierVersion
    }
  }
}
