import ControlCore
import Records

extension ReferenceState {
  mutating func grant(_ ttl: UInt32) -> ControlOutcome {
    guard ttl >= 500, ttl <= 24 * 60 * 60 * 1_000 else { return .refused(.leaseOutOfRange) }
    if leases.count >= bounds.leases { return .refused(.tooManyLeases) }
    revision += 1
    leases[revision] = Lease(ttl: ttl, renewals: 0, owner: agent)
    return LeaseID(revision).map { .leaseGranted($0, ttlMilliseconds: ttl) } ?? .unchanged
  }

  mutating func renew(_ lease: LeaseID) -> ControlOutcome {
    guard var found = leases[lease.value] else { return .refused(.leaseUnknown) }
    revision += 1
    found.renewals += 1
    leases[lease.value] = found
    return .leaseRenewed(lease, ttlMilliseconds: found.ttl, renewals: found.renewals)
  }

  mutating func end(_ lease: LeaseID, expired: Bool) -> ControlOutcome {
    guard leases.removeValue(forKey: lease.value) != nil else { return .refused(.leaseUnknown) }
    revision += 1
    let deleted = keys.filter { $0.lease == lease.value }
    keys.removeAll { $0.lease == lease.value }
    for key in deleted.sorted(by: { $0.name.lexicographicallyPrecedes($1.name) }) {
      guard let name = ControlName(validating: key.name) else { continue }
      record(.deleted(key: name, formerVersion: key.version))
    }
    let lockNames = locks.filter { $0.queue.contains(lease.value) }.map(\.name)
    var held: UInt32 = 0
    for name in lockNames.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
      if dequeue(name, lease.value) { held += 1 }
    }
    record(.leaseGone(lease, expired: expired))
    return .leaseEnded(lease, keys: UInt32(deleted.count), locks: held)
  }

  /// Removes a lease from a lock's queue, whose first entry then holds the lock. Returns whether
  /// the lease held it.
  private mutating func dequeue(_ bytes: [UInt8], _ lease: UInt64) -> Bool {
    guard let index = locks.firstIndex(where: { $0.name == bytes }),
      let name = ControlName(validating: bytes), let id = LeaseID(lease)
    else { return false }
    let previous = locks[index]
    locks[index].queue = previous.queue.filter { $0 != lease }
    locks[index].waits[lease] = nil
    if previous.queue[0] != lease { return false }
    record(.lockReleased(name: name, lease: id, token: previous.token))
    if let next = locks[index].queue.first.flatMap(LeaseID.init) {
      locks[index].token = revision
      record(.lockGranted(name: name, lease: next))
    } else {
      locks.remove(at: index)
    }
    return true
  }

  mutating func acquire(_ name: ControlName, _ lease: LeaseID, _ wait: Bool) -> ControlOutcome {
    if leases[lease.value] == nil { return .refused(.leaseUnknown) }
    guard let index = locks.firstIndex(where: { $0.name == name.bytes }) else {
      if locks.count >= bounds.locks || bytes + name.bytes.count > bounds.storeBytes {
        return .refused(.storeFull)
      }
      if attachments(lease.value) >= bounds.attachmentsPerLease { return .refused(.leaseFull) }
      revision += 1
      locks.append(Lock(name: name.bytes, token: revision, queue: [lease.value]))
      record(.lockGranted(name: name, lease: lease))
      return .lockHeld(token: revision)
    }
    let lock = locks[index]
    if lock.queue[0] == lease.value { return claim(index) }
    if let position = lock.queue.firstIndex(of: lease.value) {
      return .lockQueued(ahead: UInt32(position - 1))
    }
    if !wait, let holder = LeaseID(lock.queue[0]) {
      return .refused(.lockTaken(holder: holder, token: lock.token))
    }
    let waiting = locks.map { $0.queue.count - 1 }.reduce(0, +)
    if lock.queue.count > 1_024 || waiting >= bounds.waiters { return .refused(.tooManyWaiters) }
    if attachments(lease.value) >= bounds.attachmentsPerLease { return .refused(.leaseFull) }
    revision += 1
    locks[index].queue.append(lease.value)
    return .lockQueued(ahead: UInt32(lock.queue.count - 1))
  }

  /// Handles a request from the lock's holder, which clears its remaining wait record.
  private mutating func claim(_ index: Int) -> ControlOutcome {
    if locks[index].waits.removeValue(forKey: locks[index].queue[0]) != nil { revision += 1 }
    return .lockHeld(token: locks[index].token)
  }

  mutating func awaitLock(_ name: ControlName, _ lease: LeaseID) -> ControlOutcome {
    let index = locks.firstIndex { $0.name == name.bytes }
    if let index, let position = locks[index].queue.firstIndex(of: lease.value), position > 0 {
      revision += 1
      locks[index].waits[lease.value] = revision
      return .lockQueued(ahead: UInt32(position - 1))
    }
    let outcome = acquire(name, lease, true)
    if case .lockQueued = outcome, let index { locks[index].waits[lease.value] = revision }
    return outcome
  }

  mutating func endWait(
    _ name: ControlName, _ lease: LeaseID, _ wait: UInt64, _ isAbandoned: Bool
  ) -> ControlOutcome {
    guard let lock = locks.first(where: { $0.name == name.bytes }) else { return .unchanged }
    let isHeld = lock.queue[0] == lease.value
    if isHeld, !isAbandoned { return .lockHeld(token: lock.token) }
    guard lock.waits[lease.value] == wait else { return .unchanged }
    return isHeld ? release(name, lease, nil) : cancel(name, lease)
  }

  mutating func cancel(_ name: ControlName, _ lease: LeaseID) -> ControlOutcome {
    guard let lock = locks.first(where: { $0.name == name.bytes }),
      lock.queue.contains(lease.value)
    else { return .unchanged }
    if lock.queue[0] == lease.value { return .lockHeld(token: lock.token) }
    revision += 1
    _ = dequeue(name.bytes, lease.value)
    return .waitCancelled
  }

  mutating func release(
    _ name: ControlName, _ lease: LeaseID, _ token: UInt64?
  ) -> ControlOutcome {
    guard let lock = locks.first(where: { $0.name == name.bytes }), lock.queue[0] == lease.value
    else { return .refused(.notHolder) }
    if token ?? lock.token != lock.token { return .refused(.staleToken(token: lock.token)) }
    revision += 1
    _ = dequeue(name.bytes, lease.value)
    return .lockReleased
  }

  mutating func setMember(
    _ node: NodeID, _ role: ControlRole?, isRestored: Bool
  ) -> ControlOutcome {
    if let known = roles[node] {
      if known == nil, !isRestored { return .refused(.memberRemoved) }
      if known == role { return .unchanged }
    } else if roles.count >= ControlLimits.membersMax {
      return .refused(.tooManyMembers)
    }
    var after = roles
    after.updateValue(role, forKey: node)
    if roles.contains(where: { $0.value == .voter }), !after.contains(where: { $0.value == .voter })
    {
      return .refused(.lastVoter)
    }
    roles = after
    revision += 1
    return .memberChanged
  }

  mutating func set(_ setting: ControlSetting, _ value: UInt64) -> ControlOutcome {
    let isAllowed =
      switch setting {
      case .votersMax: value >= 1 && value <= 7
      case .egressBytesPerSecond: value >= 65_536 && value <= 1_000_000_000_000
      case .rules: value >= settings[setting] ?? 1 && value <= 65_535
      case .writesPerMinute: value <= 1_000_000
      case .swarmsMax: value <= 64
      case .failureTolerance: value <= 3
      case .retentionSeconds: value <= 3_200_000_000
      case .registration, .reads, .ownership, .retentionScope, .matching, .consistency: value <= 1
      }
    if !isAllowed { return .refused(.settingOutOfRange) }
    if settings[setting] ?? ReferenceState.defaultValue(of: setting) == value { return .unchanged }
    let isNewCluster = setting == .rules && settings[.rules] == nil
    if isNewCluster && value == 9 { settings[.matching] = 1 }
    settings[setting] = value
    revision += 1
    return .settingChanged
  }

  private static func defaultValue(of setting: ControlSetting) -> UInt64 {
    switch setting {
    case .votersMax: 5
    case .egressBytesPerSecond: 25_000_000
    case .rules: 1
    case .swarmsMax: 64
    case .retentionSeconds: 0
    case .failureTolerance: 1
    case .writesPerMinute, .registration, .reads, .ownership, .retentionScope, .matching,
      .consistency:
      0
    }
  }
}
