import ControlCore
import Primitives
import Records

/// An idempotency key with its operation and result.
struct ReferenceIdempotencyEntry {
  let name: Identifier<ControlIdempotency>
  let operation: ControlOperation
  let result: ControlResult
  let index: UInt64
}

/// The reference model of the control state. It uses linear scans and shares no index, counter or
/// bookkeeping with the state under test.
struct ReferenceState {
  struct Key {
    var name: [UInt8]
    var value: [UInt8]
    var version: UInt64
    var created: UInt64
    var lease: UInt64
    var owner: AgentID?
  }

  struct Lease {
    var ttl: UInt32
    var renewals: UInt64
    var owner: AgentID?
  }

  struct Lock {
    var name: [UInt8]
    var token: UInt64
    /// The holder, followed by the waiters.
    var queue: [UInt64]
    /// The revision of each lease's latest timed wait. Untimed waits have no entry.
    var waits: [UInt64: UInt64] = [:]
  }

  struct Session {
    var lastUsed: UInt64
    var acknowledged: UInt64
    var results: [UInt64: ControlResult] = [:]
  }

  let bounds: ControlBounds
  var revision: UInt64 = 0
  var keys: [Key] = []
  var leases: [UInt64: Lease] = [:]
  var locks: [Lock] = []
  var roles: [NodeID: ControlRole?] = [:]
  var settings: [ControlSetting: UInt64] = [:]
  var sessions: [UInt64: Session] = [:]
  var evictedThrough: UInt64 = 0
  var idempotencyEntries: [ReferenceIdempotencyEntry] = []
  /// The index of the command being applied.
  var index: UInt64 = 0
  /// The agent of the command being applied; `nil` for the operator.
  var agent: AgentID?
  /// The complete event history.
  var events: [ControlEventRecord] = []

  init(bounds: ControlBounds) {
    self.bounds = bounds
  }

  var bytes: Int {
    keys.map { $0.name.count + $0.value.count }.reduce(0, +) + locks.map(\.name.count).reduce(0, +)
  }

  /// Returns the number of keys attached to a lease plus the locks that it holds or waits for.
  func attachments(_ lease: UInt64) -> Int {
    keys.count { $0.lease == lease } + locks.count { $0.queue.contains(lease) }
  }

  var isVersion2Active: Bool { settings[.rules] ?? 1 >= 2 }

  mutating func apply(_ command: ControlCommand, index: UInt64) -> ControlResult {
    self.index = index
    let number = command.session.number
    if number == 0 { return decide(command) }
    if sessions[number] == nil {
      if command.session.openedAt < evictedThrough { return refused(.sessionExpired) }
      sessions[number] = Session(lastUsed: index, acknowledged: command.acknowledgedBelow)
      if sessions.count > bounds.sessions { evictOldestSession(except: number) }
    }
    guard var session = sessions[number] else { preconditionFailure("session \(number)") }
    session.lastUsed = index
    session.acknowledged = max(session.acknowledged, command.acknowledgedBelow)
    session.results = session.results.filter { $0.key >= session.acknowledged }
    sessions[number] = session
    if command.sequence < session.acknowledged { return refused(.stale) }
    if let result = session.results[command.sequence] { return result }
    if session.results.count == bounds.resultsPerSession { return refused(.tooManyUnacknowledged) }
    let result = decide(command)
    sessions[number]?.results[command.sequence] = result
    while sessions.values.map(\.results.count).reduce(0, +) > bounds.results {
      evictOldestSession(except: number)
    }
    return result
  }

  private mutating func evictOldestSession(except number: UInt64) {
    let oldest = sessions.filter { $0.key != number }.min { $0.value.lastUsed < $1.value.lastUsed }
    guard let oldest else { return }
    sessions[oldest.key] = nil
    evictedThrough = max(evictedThrough, oldest.value.lastUsed)
  }

  private mutating func decide(_ command: ControlCommand) -> ControlResult {
    if let name = command.idempotency,
      let known = idempotencyEntries.first(where: { $0.name == name })
    {
      return known.operation.unwrapped == command.operation.unwrapped
        ? known.result : refused(.idempotencyReused)
    }
    let wasVersion2Active = isVersion2Active
    if command.idempotency != nil, wasVersion2Active,
      idempotencyEntries.count >= bounds.idempotencyKeys
    {
      return refused(.tooManyNames)
    }
    agent = nil
    let outcome = perform(command.operation)
    let result = ControlResult(revision: revision, outcome: outcome)
    if let name = command.idempotency {
      idempotencyEntries.append(
        ReferenceIdempotencyEntry(
          name: name, operation: command.operation, result: result,
          index: isVersion2Active ? index : 0))
      if !isVersion2Active, idempotencyEntries.count > bounds.legacyIdempotencyKeys {
        idempotencyEntries.removeFirst()
      }
    }
    return result
  }

  private func refused(_ refusal: ControlRefusal) -> ControlResult {
    ControlResult(revision: revision, outcome: .refused(refusal))
  }

  mutating func record(_ event: ControlEvent) {
    events.append(ControlEventRecord(revision: revision, event: event))
  }

  private mutating func perform(_ operation: ControlOperation) -> ControlOutcome {
    switch operation {
    case .put(let key, let value, let condition, let lease):
      put(key, value, condition, lease?.value ?? 0)
    case .delete(let key, let version): delete(key, version)
    case .grantLease(let ttl): grant(ttl)
    case .renewLease(let lease): renew(lease)
    case .revokeLease(let lease): end(lease, expired: false)
    case .expireLease(let lease, let renewals):
      leases[lease.value]?.renewals == renewals ? end(lease, expired: true) : .unchanged
    case .acquireLock(let name, let lease, let wait): acquire(name, lease, wait)
    case .cancelWait(let name, let lease): cancel(name, lease)
    case .releaseLock(let name, let lease, let token): release(name, lease, token)
    case .setMember(let node, let role): setMember(node, role, isRestored: false)
    case .restoreMember(let node, let role): setMember(node, role, isRestored: true)
    case .removeMember(let node): setMember(node, nil, isRestored: true)
    case .setSetting(let setting, let value): set(setting, value)
    case .awaitLock(let name, let lease, _): awaitLock(name, lease)
    case .endWait(let name, let lease, let wait, let isAbandoned):
      endWait(name, lease, wait, isAbandoned)
    case .pruneIdempotency(let last):
      forget(through: last)
    case .asAgent(let agent, let operation): perform(operation, as: agent)
    case .setWebhook, .deleteWebhook, .updateWebhooks, .setBackupRecipients, .setSuspension,
      .createSwarm, .swarm, .inSwarm, .expireSwarmTimers, .member:
      preconditionFailure("random commands omit webhooks and swarms, which have their own tests")
    }
  }

  private var protectsOwners: Bool { settings[.rules] ?? 1 >= 10 }

  private mutating func perform(_ operation: ControlOperation, as caller: AgentID) -> ControlOutcome
  {
    agent = caller
    let foreignLeases = leases.filter { $0.value.owner != caller }.keys
    var changed: Key?
    switch operation {
    case .put(let name, _, let condition, let lease):
      if protectsOwners, foreignLeases.contains(lease?.value ?? 0) {
        return .refused(.foreignLease)
      }
      changed = keys.first {
        $0.name == name.bytes && [.none, .version($0.version)].contains(condition)
      }
    case .delete(let name, let version):
      changed = keys.first { $0.name == name.bytes && [nil, $0.version].contains(version) }
    case .renewLease(let lease), .revokeLease(let lease), .acquireLock(_, let lease, _),
      .awaitLock(_, let lease, _), .cancelWait(_, let lease), .releaseLock(_, let lease, _),
      .endWait(_, let lease, _, _):
      if protectsOwners, foreignLeases.contains(lease.value) { return .refused(.foreignLease) }
    default: break
    }
    if protectsOwners, let changed {
      if changed.owner == nil { return .refused(.operatorKey) }
      if foreignLeases.contains(changed.lease) { return .refused(.leasedKey) }
    }
    return perform(operation)
  }

  private mutating func forget(through last: UInt64) -> ControlOutcome {
    idempotencyEntries.removeAll { $0.index <= last }
    return .unchanged
  }

  private mutating func put(
    _ key: ControlName, _ value: [UInt8], _ condition: ControlCondition, _ lease: UInt64
  ) -> ControlOutcome {
    let old = keys.first { $0.name == key.bytes }
    let version = old?.version ?? 0
    switch condition {
    case .none: break
    case .mustBeAbsent: if version != 0 { return .refused(.conditionFailed(version: version)) }
    case .version(let expected):
      if version != expected { return .refused(.conditionFailed(version: version)) }
    }
    if lease != 0, leases[lease] == nil { return .refused(.leaseUnknown) }
    var after = self
    after.revision += 1
    after.keys.removeAll { $0.name == key.bytes }
    let created = old?.created ?? after.revision
    var owner = old.map(\.owner) ?? agent
    if protectsOwners, agent == nil { owner = nil }
    let isNewAttachment = lease != 0 && old?.lease != lease
    if isNewAttachment, attachments(lease) >= bounds.attachmentsPerLease {
      return .refused(.leaseFull)
    }
    after.keys.append(
      Key(
        name: key.bytes, value: value, version: after.revision, created: created, lease: lease,
        owner: owner))
    if after.bytes > bounds.storeBytes || after.keys.count > bounds.keyCount {
      return .refused(.storeFull)
    }
    self = after
    record(.put(key: key, value: value, created: created, lease: LeaseID(lease), owner: owner))
    return .put(created: created, formerVersion: version)
  }

  private mutating func delete(_ key: ControlName, _ version: UInt64?) -> ControlOutcome {
    let current = keys.first { $0.name == key.bytes }?.version ?? 0
    if version ?? current != current { return .refused(.conditionFailed(version: current)) }
    if current == 0 { return .unchanged }
    revision += 1
    keys.removeAll { $0.name == key.bytes }
    record(.deleted(key: key, formerVersion: current))
    return .deleted(formerVersion: current)
  }
}
