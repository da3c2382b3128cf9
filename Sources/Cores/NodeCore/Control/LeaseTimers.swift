internal import ControlCore
internal import Primitives

/// Lease expiry timers, on the leader's clock.
///
/// Deletion is lazy: a disarmed or re-armed entry stays in the heap until it is due, and its
/// renewal count identifies it as stale.
struct LeaseTimers: Sendable {
  private var deadlines = Deadlines<(lease: LeaseID, renewals: UInt64)>()
  /// The renewals of each armed lease. Never iterated.
  private var armed: [LeaseID: UInt64] = [:]

  /// The earliest deadline, possibly of a stale entry; `nil` if there is none.
  var nextDue: Instant? { deadlines.nextDue }

  /// Sets or replaces a lease's expiry time.
  mutating func arm(_ lease: LeaseID, renewals: UInt64, at due: Instant) {
    armed[lease] = renewals
    deadlines.add((lease, renewals), at: due)
    // Compact, so that frequent renewals cannot fill memory with stale entries.
    if deadlines.count > 2 * armed.count + 1_024 {
      deadlines.filter { [armed] in armed[$0.lease] == $0.renewals }
    }
  }

  mutating func disarm(_ lease: LeaseID) {
    armed[lease] = nil
  }

  mutating func removeAll() {
    deadlines.removeAll()
    armed.removeAll()
  }

  /// Returns the next expired lease, which stays armed until it is disarmed or re-armed.
  mutating func takeDue(at now: Instant) -> (lease: LeaseID, renewals: UInt64)? {
    while let due = deadlines.takeDue(at: now) {
      if armed[due.lease] == due.renewals { return due }
    }
    return nil
  }
}
