internal import ControlCore
internal import Primitives

/// When leases end, as the leader keeps time.
///
/// What was disarmed or armed anew stays among the deadlines until its time comes, and is known as
/// void by its number of renewals.
struct LeaseTimers: Sendable {
  private var deadlines = Deadlines<(lease: LeaseID, renewals: UInt64)>()
  /// The renewals of each armed lease. Never iterated.
  private var armed: [LeaseID: UInt64] = [:]

  /// When the first lease ends, or a void entry stands; `nil` when nothing is armed.
  var nextDue: Instant? { deadlines.nextDue }

  /// Lets a lease end at an instant unless it is armed anew.
  mutating func arm(_ lease: LeaseID, renewals: UInt64, at due: Instant) {
    armed[lease] = renewals
    deadlines.add((lease, renewals), at: due)
    // Renewals by the thousand must not fill the memory until their time comes.
    if deadlines.count > 2 * armed.count + 1_024 {
      deadlines.filter { [armed] in armed[$0.lease] == $0.renewals }
    }
  }

  /// Forgets a lease.
  mutating func disarm(_ lease: LeaseID) {
    armed[lease] = nil
  }

  /// Forgets all leases.
  mutating func removeAll() {
    deadlines.removeAll()
    armed.removeAll()
  }

  /// Takes the next lease whose time has come; it stays armed until it is gone or armed anew.
  mutating func takeDue(at now: Instant) -> (lease: LeaseID, renewals: UInt64)? {
    while let due = deadlines.takeDue(at: now) {
      if armed[due.lease] == due.renewals { return due }
    }
    return nil
  }
}
