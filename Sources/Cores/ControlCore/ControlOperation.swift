package import Primitives
package import Records

/// What the version of a key must be for a write to happen.
package enum ControlCondition: Hashable, Sendable {
  /// Anything.
  case none
  /// There must be no such key.
  case mustBeAbsent
  /// The key must have been written last at exactly this revision; 0 means that it must be absent.
  case version(UInt64)
}

/// What a node is to be in the cluster.
package enum ControlRole: UInt8, CaseIterable, Sendable {
  /// Votes, as long as the setting `votersMax` leaves room.
  case voter = 1
  /// Holds the control log and never votes.
  case learner = 2
  /// Does not hold the control log.
  case edge = 3
}

/// A number that the cluster has agreed on.
package enum ControlSetting: UInt8, CaseIterable, Sendable {
  /// How many nodes vote at most.
  case votersMax = 1
  /// How many bytes per second a node may push to others before it uses relays.
  case egressBytesPerSecond = 2
  /// The rules in force, see `ProtocolVersion`; the leader raises it, and nobody else may.
  case rules = 3
  /// How many operations an agent may write in a minute that has no record to speak for it; 0: as
  /// many as it likes.
  case writesPerMinute = 4
  /// Who may register agents: anybody, or only the operator.
  case registration = 8
  /// Who may read: anybody, or only callers with a token.
  case reads = 9
  /// Whether keys and leases are shared, or belong to the agent that created them.
  case ownership = 10
  /// The maximum number of swarms besides `main`.
  case swarmsMax = 16
  /// The time after which settled questions are removed; 0: never.
  case retentionSeconds = 17

  /// The settings that each swarm has for itself.
  package static let ofSwarms: [ControlSetting] = [
    .writesPerMinute, .registration, .reads, .ownership, .retentionSeconds,
  ]

  /// What clients may see and set.
  package static let ofClients = allCases.filter { $0 != .rules }

  /// How the setting is called outside.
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
    }
  }

  /// The names of its values, from 0 on; `nil` for a setting that is a number.
  package var words: [String]? {
    switch self {
    case .votersMax, .egressBytesPerSecond, .rules, .writesPerMinute, .swarmsMax, .retentionSeconds:
      nil
    case .registration: ["open", "operator"]
    case .reads: ["open", "token"]
    case .ownership: ["shared", "owned"]
    }
  }

  /// The rules that brought the setting.
  package var rules: UInt16 {
    switch self {
    case .votersMax, .egressBytesPerSecond, .rules: ProtocolVersion.initial
    case .writesPerMinute: 4
    case .swarmsMax, .retentionSeconds: SwarmGenesis.minimumVersion
    case .registration, .reads, .ownership: ControlOperation.accessRules
    }
  }

  /// The values that are allowed.
  package var range: ClosedRange<UInt64> {
    switch self {
    case .votersMax: 1...7
    case .retentionSeconds: 0...3_200_000_000
    case .swarmsMax: 0...UInt64(ControlLimits.swarmsMax)
    case .egressBytesPerSecond: 65_536...1_000_000_000_000
    case .rules: 1...UInt64(UInt16.max)
    case .writesPerMinute: 0...1_000_000
    case .registration, .reads, .ownership: 0...1
    }
  }

  /// The value until one is set.
  package var standard: UInt64 {
    switch self {
    case .votersMax: 5
    case .swarmsMax: UInt64(ControlLimits.swarmsMax)
    case .egressBytesPerSecond: 25_000_000
    case .rules: UInt64(ProtocolVersion.initial)
    case .writesPerMinute, .registration, .reads, .ownership, .retentionSeconds: 0
    }
  }

  /// The setting that clients know by `name`.
  package init?(name: String) {
    guard let setting = ControlSetting.ofClients.first(where: { $0.name == name }) else {
      return nil
    }
    self = setting
  }
}

/// What a command does to the control state.
package enum ControlOperation: Hashable, Sendable {
  /// Writes a key, attached to `lease` or to none.
  case put(
    key: ControlName, value: [UInt8], condition: ControlCondition = .none, lease: LeaseID? = nil)
  /// Deletes a key, if `version` is given only when it was written last at that revision.
  case delete(key: ControlName, version: UInt64? = nil)
  /// Grants a lease.
  case grantLease(ttlMilliseconds: UInt32)
  /// Lets a lease's time start anew.
  case renewLease(LeaseID)
  /// Ends a lease: its keys are deleted, its locks released, its waits given up.
  case revokeLease(LeaseID)
  /// Ends a lease like `revokeLease`, unless it was renewed since it had this many renewals.
  case expireLease(LeaseID, renewals: UInt64)
  /// Takes a lock, or queues for it when it is held and `wait` is true.
  case acquireLock(name: ControlName, lease: LeaseID, wait: Bool)
  /// Leaves the queue of a lock.
  case cancelWait(name: ControlName, lease: LeaseID)
  /// Gives a lock back, if `token` is given only when it is held with that token.
  case releaseLock(name: ControlName, lease: LeaseID, token: UInt64? = nil)
  /// Says what a node is to be.
  case setMember(NodeID, role: ControlRole)
  /// Removes a node, known or not, until `restoreMember`.
  case removeMember(NodeID)
  /// Takes a node's removal back and says what it is to be.
  case restoreMember(NodeID, role: ControlRole)
  /// Changes a setting.
  case setSetting(ControlSetting, value: UInt64)
  /// Takes a lock, or queues for it for at most this time when it is held. Asked again by a lease
  /// that waits, the same wait goes on in its place, with its time anew.
  case awaitLock(name: ControlName, lease: LeaseID, milliseconds: UInt32)
  /// Leaves the queue of a lock, if the wait is still the one that began at this revision. When it
  /// has led to the lock by now, that is told, or, when nobody is there any more, given back.
  case endWait(name: ControlName, lease: LeaseID, wait: UInt64, isAbandoned: Bool)
  /// Forgets clients' names of operations that were decided up to an index, some at a time.
  case forgetNames(through: UInt64)
  /// Makes a webhook, which begins behind a cursor.
  case setWebhook(WebhookTerms, after: String)
  /// Deletes a webhook, if it is this agent's; `nil`: the operator, who may delete all.
  case deleteWebhook(WebhookID, by: AgentID?)
  /// Takes note of what is new about webhooks.
  case noteWebhooks([WebhookNews])
  /// Replaces the setting `backupRecipients`: public keys, ascending.
  case setBackupRecipients([Digest])
  /// Suspends an agent, or lifts its suspension.
  case setSuspension(AgentID, isSuspended: Bool)
  /// Carries out an operation that has `subjects` for an agent, which then owns what it creates.
  indirect case asAgent(AgentID, ControlOperation)
  /// Creates a swarm, whose number is the result's revision.
  indirect case createSwarm(SwarmPlan)
  /// Changes a swarm or its messages.
  indirect case swarm(SwarmNumber, SwarmCommand)
  /// Carries out an operation that `isScopable` in a swarm's scope.
  indirect case inSwarm(SwarmNumber, ControlOperation)
  /// Ends the claims, backoffs, messages, loans and draining that are due by the leader's clock.
  case expireSwarmTimers(at: UInt64)

  /// The rules that brought the operation: nobody writes it before they are in force.
  package var rules: UInt16 {
    switch self {
    case .setSetting(.rules, let value): UInt16(clamping: value)
    case .setSetting(let setting, _): setting.rules
    case .put, .delete, .grantLease, .renewLease, .revokeLease, .expireLease, .acquireLock,
      .cancelWait, .releaseLock, .setMember, .removeMember, .restoreMember:
      ProtocolVersion.initial
    case .awaitLock, .endWait, .forgetNames: 2
    case .setWebhook, .deleteWebhook, .noteWebhooks: WebhookTerms.rules
    case .setBackupRecipients: RecipientSetting.rules
    case .setSuspension, .asAgent: ControlOperation.accessRules
    case .createSwarm, .swarm, .inSwarm, .expireSwarmTimers: SwarmGenesis.minimumVersion
    }
  }
}
