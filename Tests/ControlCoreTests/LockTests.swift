import ControlCore
import Primitives
import Records
import Testing

@Suite struct LockTests {
  @Test func `waiters acquire the lock in FIFO order with increasing tokens`() throws {
    var harness = StateHarness()
    let lockName = try name("door")
    let leases = try (0..<5).map { _ in try harness.lease() }
    for (number, lease) in leases.enumerated() {
      let outcome = harness.apply(.acquireLock(name: lockName, lease: lease, wait: true))
      #expect(
        outcome
          == (number == 0
            ? .lockHeld(token: harness.state.revision) : .lockQueued(ahead: UInt32(number - 1))))
    }
    var tokens: [UInt64] = []
    for (number, lease) in leases.enumerated() {
      let lock = try #require(harness.lock(lockName))
      #expect(lock.holder == lease && lock.waiters == Array(leases.dropFirst(number + 1)))
      tokens.append(lock.token)
      // Acquiring again returns the same token and changes nothing.
      let revision = harness.state.revision
      #expect(
        harness.apply(.acquireLock(name: lockName, lease: lease, wait: false))
          == .lockHeld(token: lock.token))
      #expect(harness.state.revision == revision)
      #expect(
        harness.apply(.releaseLock(name: lockName, lease: lease, token: lock.token))
          == .lockReleased)
      let next = leases.dropFirst(number + 1).first
      #expect(
        harness.notices.contains { notice in
          guard case .lockGranted(lockName, let lease, let token) = notice else { return false }
          return lease == next && token == harness.state.revision
        } == (next != nil))
    }
    #expect(harness.lock(lockName) == nil && harness.state.counts.storeBytes == 0)
    #expect(zip(tokens, tokens.dropFirst()).allSatisfy { $0 < $1 })
  }

  @Test(arguments: 0..<10 as Range<UInt64>)
  func `fencing tokens are monotonic across every change of holder`(
    seed: UInt64
  ) throws {
    var generator = CommandGenerator(seed: seed)
    var harness = StateHarness(bounds: EquivalenceTests.small)
    var latest: [ControlName: (token: UInt64, holder: LeaseID)] = [:]
    var takeovers = 0
    for _ in 0..<600 {
      harness.apply(from: &generator)
      for name in CommandGenerator.names {
        guard let lock = harness.lock(name) else { continue }
        if let previous = latest[name] {
          #expect(lock.token >= previous.token)
          if lock.holder != previous.holder { #expect(lock.token > previous.token) }
          if lock.token != previous.token { takeovers += 1 }
        }
        latest[name] = (lock.token, lock.holder)
      }
    }
    #expect(takeovers > 0)
  }

  @Test func `a stale token cannot release a reacquired lock`() throws {
    var harness = StateHarness()
    let lockName = try name("door")
    let lease = try harness.lease()
    harness.apply(.acquireLock(name: lockName, lease: lease, wait: false))
    let old = harness.state.revision
    harness.apply(.releaseLock(name: lockName, lease: lease))
    harness.apply(.acquireLock(name: lockName, lease: lease, wait: false))
    let new = harness.state.revision
    #expect(
      harness.apply(.releaseLock(name: lockName, lease: lease, token: old))
        == .refused(.staleToken(token: new)))
    #expect(harness.lock(lockName)?.token == new)
  }

  @Test func `a failed non-blocking acquire reports the holder`() throws {
    var harness = StateHarness()
    let lockName = try name("door")
    let (first, second) = (try harness.lease(), try harness.lease())
    harness.apply(.acquireLock(name: lockName, lease: first, wait: true))
    let token = harness.state.revision
    #expect(
      harness.apply(.acquireLock(name: lockName, lease: second, wait: false))
        == .refused(.lockTaken(holder: first, token: token)))
    #expect(
      harness.apply(.releaseLock(name: lockName, lease: second)) == .refused(.notHolder))
    #expect(harness.state.revision == token)
  }

  @Test func `the wait queue of a lock is bounded`() throws {
    var harness = StateHarness()
    let lockName = try name("door")
    var leases: [LeaseID] = []
    for _ in 0..<ControlLimits.waitersPerLockMax + 2 { leases.append(try harness.lease()) }
    let outcomes = leases.map { harness.apply(.acquireLock(name: lockName, lease: $0, wait: true)) }
    #expect(outcomes.dropLast().last == .lockQueued(ahead: 1_023))
    #expect(outcomes.last == .refused(.tooManyWaiters))
    let restored = try ControlState(snapshot: harness.state.snapshotBytes, through: harness.index)
    #expect(restored.snapshotBytes == harness.state.snapshotBytes)
    // A cancelled wait frees a slot.
    harness.apply(.cancelWait(name: lockName, lease: leases[5]))
    let last = try #require(leases.last)
    #expect(
      harness.apply(.acquireLock(name: lockName, lease: last, wait: true))
        == .lockQueued(ahead: 1_023))
  }

  @Test func `cancelling a wait that was already granted reports the lock as held`() throws {
    var harness = StateHarness()
    let lockName = try name("door")
    let (first, second) = (try harness.lease(), try harness.lease())
    harness.apply(.acquireLock(name: lockName, lease: first, wait: true))
    harness.apply(.acquireLock(name: lockName, lease: second, wait: true))
    #expect(harness.apply(.cancelWait(name: lockName, lease: second)) == .waitCancelled)
    #expect(harness.notices == [.waitEnded(name: lockName, lease: second)])
    #expect(harness.apply(.cancelWait(name: lockName, lease: second)) == .unchanged)
    harness.apply(.acquireLock(name: lockName, lease: second, wait: true))
    harness.apply(.releaseLock(name: lockName, lease: first))
    #expect(
      harness.apply(.cancelWait(name: lockName, lease: second))
        == .lockHeld(token: harness.state.revision))
    #expect(harness.lock(lockName)?.holder == second)
  }

  @Test func `an expiring lease releases its keys, locks and waits in one revision`() throws {
    var harness = StateHarness()
    let (lockName, otherLock) = (try name("door"), try name("gate"))
    let (leasedKey, other) = (try name("mine"), try name("other"))
    let (expiring, surviving) = (try harness.lease(), try harness.lease())
    harness.apply(.put(key: leasedKey, value: [1], lease: expiring))
    let version = harness.state.revision
    // A key that is overwritten without its lease survives.
    harness.apply(.put(key: other, value: [1], lease: expiring))
    harness.apply(.put(key: other, value: [2]))
    harness.apply(.acquireLock(name: lockName, lease: expiring, wait: false))
    let token = harness.state.revision
    harness.apply(.acquireLock(name: lockName, lease: surviving, wait: true))
    harness.apply(.acquireLock(name: otherLock, lease: surviving, wait: true))
    harness.apply(.acquireLock(name: otherLock, lease: expiring, wait: true))
    let before = harness.state.revision
    #expect(
      harness.apply(.expireLease(expiring, renewals: 0)) == .leaseEnded(expiring, keys: 1, locks: 1)
    )
    #expect(harness.state.revision == before + 1)
    let events: [ControlEvent] = [
      .deleted(key: leasedKey, formerVersion: version),
      .lockReleased(name: lockName, lease: expiring, token: token),
      .lockGranted(name: lockName, lease: surviving),
      .leaseGone(expiring, expired: true),
    ]
    let filter = ControlFilter(keyPrefixes: [[]], lockPrefixes: [[]], leases: true)
    #expect(
      harness.state.events(after: before, matching: filter)
        == .events(
          events.map { ControlEventRecord(revision: before + 1, event: $0) }, through: before + 1))
    #expect(
      harness.notices == [
        .lockGranted(name: lockName, lease: surviving, token: before + 1),
        .waitEnded(name: otherLock, lease: expiring), .leaseGone(expiring),
        .eventsAdded(revision: before + 1),
      ])
    #expect(harness.entry(leasedKey) == nil && harness.entry(other)?.value == [2])
    #expect(harness.lock(otherLock)?.waiters == [])
    #expect(harness.state.brokenInvariant == nil)
  }

  @Test func `a lease that was renewed in time does not expire`() throws {
    var harness = StateHarness()
    let lease = try harness.lease()
    #expect(
      harness.notices == [.leaseArmed(lease, ttlMilliseconds: 1_000, renewals: 0)])
    #expect(
      harness.apply(.renewLease(lease))
        == .leaseRenewed(lease, ttlMilliseconds: 1_000, renewals: 1))
    #expect(
      harness.notices == [.leaseArmed(lease, ttlMilliseconds: 1_000, renewals: 1)])
    #expect(harness.apply(.expireLease(lease, renewals: 0)) == .unchanged)
    #expect(
      harness.apply(.expireLease(lease, renewals: 1)) == .leaseEnded(lease, keys: 0, locks: 0))
    #expect(harness.apply(.renewLease(lease)) == .refused(.leaseUnknown))
    #expect(harness.apply(.revokeLease(lease)) == .refused(.leaseUnknown))
  }

  @Test func `an abandoned wait never keeps the lock`() throws {
    var harness = StateHarness(protocolVersion: 2)
    let lockName = try name("door")
    let (holder, abandoning, next) = (try harness.lease(), try harness.lease(), try harness.lease())
    harness.apply(.acquireLock(name: lockName, lease: holder, wait: false))
    func wait(_ lease: LeaseID) -> UInt64 {
      #expect(
        harness.apply(.awaitLock(name: lockName, lease: lease, milliseconds: 9_000))
          == .lockQueued(ahead: UInt32(harness.lock(lockName)?.waiters.firstIndex(of: lease) ?? 9)))
      return harness.state.revision
    }
    let (abandonedWait, first) = (wait(abandoning), wait(next))
    #expect(harness.state.waits.map(\.wait) == [abandonedWait, first])
    #expect(
      harness.apply(
        .endWait(name: lockName, lease: abandoning, wait: abandonedWait, isAbandoned: true))
        == .waitCancelled)
    // A repeated request gives the wait a new id, and ending the old id has no effect.
    let renewedWait = wait(next)
    #expect(renewedWait > first && harness.state.waits.map(\.wait) == [renewedWait])
    #expect(
      harness.apply(.endWait(name: lockName, lease: next, wait: first, isAbandoned: true))
        == .unchanged)
    harness.apply(.releaseLock(name: lockName, lease: holder))
    #expect(harness.lock(lockName)?.holder == next)
    // The client disconnected while the grant was in flight.
    #expect(
      harness.apply(.endWait(name: lockName, lease: next, wait: renewedWait, isAbandoned: true))
        == .lockReleased)
    #expect(harness.lock(lockName) == nil)
  }

  @Test func `a reacquired lock is not released when an earlier wait is abandoned`() throws {
    var harness = StateHarness(protocolVersion: 2)
    let lockName = try name("door")
    let (holder, next) = (try harness.lease(), try harness.lease())
    harness.apply(.acquireLock(name: lockName, lease: holder, wait: false))
    harness.apply(.awaitLock(name: lockName, lease: next, milliseconds: 9_000))
    let wait = harness.state.revision
    harness.apply(.releaseLock(name: lockName, lease: holder))
    let token = harness.state.revision
    // The wait timed out just as the lock was granted, so the grant is reported.
    #expect(
      harness.apply(.endWait(name: lockName, lease: next, wait: wait, isAbandoned: false))
        == .lockHeld(token: token))
    harness.state = try ControlState(snapshot: harness.state.snapshotBytes, through: harness.index)
    #expect(
      harness.apply(.acquireLock(name: lockName, lease: next, wait: false))
        == .lockHeld(token: token))
    #expect(
      harness.apply(.endWait(name: lockName, lease: next, wait: wait, isAbandoned: true))
        == .unchanged)
    #expect(harness.lock(lockName)?.holder == next)
  }
}
