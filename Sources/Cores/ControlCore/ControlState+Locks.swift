internal import Primitives

extension ControlState {
  /// Acquires a lock or queues for it.
  mutating func acquireLock(
    _ name: ControlName, _ lease: LeaseID, _ wait: Bool
  ) -> ControlOutcome {
    guard leaseTable.contains(lease) else { return .refused(.leaseUnknown) }
    let position = lockTable.search(name)
    guard position.isFound else { return acquireFreeLock(name, lease, at: position) }
    let lock = lockTable[position]
    if lock.holder == lease { return claim(position) }
    if let ahead = lock.waiters.firstIndex(where: { $0.lease == lease }) {
      return .lockQueued(ahead: UInt32(ahead))
    }
    guard wait else { return .refused(.lockTaken(holder: lock.holder, token: lock.token)) }
    return queue(name, Waiter(lease: lease), at: position)
  }

  /// Acquires a lock or queues for it with a timeout.
  mutating func awaitLock(
    _ name: ControlName, _ lease: LeaseID, _ milliseconds: UInt32,
    _ notices: inout [ControlNotice]
  ) -> ControlOutcome {
    guard leaseTable.contains(lease) else { return .refused(.leaseUnknown) }
    let position = lockTable.search(name)
    guard position.isFound else { return acquireFreeLock(name, lease, at: position) }
    if lockTable[position].holder == lease { return claim(position) }
    let waiter = Waiter(lease: lease, wait: revision + 1, milliseconds: milliseconds)
    let outcome: ControlOutcome
    if let ahead = lockTable[position].waiters.firstIndex(where: { $0.lease == lease }) {
      advance()
      lockTable[position].waiters[ahead] = waiter
      outcome = .lockQueued(ahead: UInt32(ahead))
    } else {
      outcome = queue(name, waiter, at: position)
    }
    if case .lockQueued = outcome {
      notices.append(
        .waitArmed(
          ControlWait(name: name, lease: lease, wait: revision, milliseconds: milliseconds)))
    }
    return outcome
  }

  /// Returns the fencing token to the holder. The holder has requested the lock again, so
  /// abandoning the wait that acquired it no longer releases it.
  private mutating func claim(
    _ position: ChunkedMap<ControlName, LockRecord>.Position
  ) -> ControlOutcome {
    if lockTable[position].wait != 0 {
      advance()
      lockTable[position].wait = 0
    }
    return .lockHeld(token: lockTable[position].token)
  }

  private mutating func queue(
    _ name: ControlName, _ waiter: Waiter,
    at position: ChunkedMap<ControlName, LockRecord>.Position
  ) -> ControlOutcome {
    let ahead = lockTable[position].waiters.count
    guard ahead < ControlLimits.waitersPerLockMax, waiterCount < bounds.waiters else {
      return .refused(.tooManyWaiters)
    }
    if let refusal = attachmentRefusal(waiter.lease) { return .refused(refusal) }
    advance()
    waiterCount += 1
    attach(waiter.lease, .lock, name)
    lockTable[position].waiters.append(waiter)
    return .lockQueued(ahead: UInt32(ahead))
  }

  private mutating func acquireFreeLock(
    _ name: ControlName, _ lease: LeaseID, at position: ChunkedMap<ControlName, LockRecord>.Position
  ) -> ControlOutcome {
    guard lockTable.count < bounds.locks,
      storeBytes + name.bytes.count <= bounds.storeBytes
    else { return .refused(.storeFull) }
    if let refusal = attachmentRefusal(lease) { return .refused(refusal) }
    let token = advance()
    storeBytes += name.bytes.count
    attach(lease, .lock, name)
    lockTable.insert(name, LockRecord(holder: lease, token: token), at: position)
    history.append(.lockGranted(name: name, lease: lease), revision: token)
    return .lockHeld(token: token)
  }

  /// Removes a lease from a lock's queue. Returns `lockHeld` if it has acquired the lock meanwhile.
  mutating func cancelWait(
    _ name: ControlName, _ lease: LeaseID, _ notices: inout [ControlNotice]
  ) -> ControlOutcome {
    guard let lock = lockTable[name] else { return .unchanged }
    if lock.holder == lease { return .lockHeld(token: lock.token) }
    guard lock.waiters.contains(where: { $0.lease == lease }) else { return .unchanged }
    advance()
    _ = withdraw(from: name, lease, &notices)
    detach(lease, .lock, name)
    return .waitCancelled
  }

  /// Ends one wait. A later wait by the same lease is unaffected.
  mutating func endWait(
    _ name: ControlName, _ lease: LeaseID, _ wait: UInt64, _ isAbandoned: Bool,
    _ notices: inout [ControlNotice]
  ) -> ControlOutcome {
    guard let lock = lockTable[name] else { return .unchanged }
    if lock.holder == lease {
      if !isAbandoned { return .lockHeld(token: lock.token) }
      guard lock.wait == wait else { return .unchanged }
      return releaseLock(name, lease, lock.token, &notices)
    }
    guard leaseTable.contains(lease), isWaiting(name, lease, wait) else { return .unchanged }
    return cancelWait(name, lease, &notices)
  }

  /// Whether a wait is still pending.
  package func isWaiting(_ name: ControlName, _ lease: LeaseID, _ wait: UInt64) -> Bool {
    lockTable[name]?.waiters.contains { $0.lease == lease && $0.wait == wait } == true
      || scopes.contains(where: { $0.value.isWaiting(name, lease, wait) })
  }

  /// All waits with a timeout, ordered by lock. A new leader starts their timers.
  package var waits: [ControlWait] {
    scopes.flatMap(\.value.waits)
      + lockTable.flatMap { name, lock in
        lock.waiters.lazy.filter { $0.wait != 0 }.map {
          ControlWait(
            name: name, lease: $0.lease, wait: $0.wait, milliseconds: $0.milliseconds)
        }
      }
  }

  mutating func releaseLock(
    _ name: ControlName, _ lease: LeaseID, _ token: UInt64?, _ notices: inout [ControlNotice]
  ) -> ControlOutcome {
    guard let lock = lockTable[name], lock.holder == lease else { return .refused(.notHolder) }
    if let token, token != lock.token { return .refused(.staleToken(token: lock.token)) }
    advance()
    _ = withdraw(from: name, lease, &notices)
    detach(lease, .lock, name)
    return .lockReleased
  }

  /// Removes a lease as a lock's holder or waiter. A released lock passes to the next waiter.
  /// Returns whether the lease held the lock.
  mutating func withdraw(
    from name: ControlName, _ lease: LeaseID, _ notices: inout [ControlNotice]
  ) -> Bool {
    let position = lockTable.search(name)
    let lock = lockTable[position]
    guard lock.holder == lease else {
      guard let index = lock.waiters.firstIndex(where: { $0.lease == lease }) else {
        preconditionFailure("lease \(lease) neither holds nor awaits \(name)")
      }
      lockTable[position].waiters.remove(at: index)
      waiterCount -= 1
      notices.append(.waitEnded(name: name, lease: lease))
      return false
    }
    history.append(
      .lockReleased(name: name, lease: lease, token: lock.token), revision: revision)
    guard let next = lock.waiters.first else {
      lockTable.remove(at: position)
      storeBytes -= name.bytes.count
      return true
    }
    precondition(lock.token < revision, "token \(lock.token) at revision \(revision)")
    lockTable[position].waiters.removeFirst()
    lockTable[position].holder = next.lease
    lockTable[position].token = revision
    lockTable[position].wait = next.wait
    waiterCount -= 1
    history.append(.lockGranted(name: name, lease: next.lease), revision: revision)
    notices.append(.lockGranted(name: name, lease: next.lease, token: revision))
    return true
  }
}
