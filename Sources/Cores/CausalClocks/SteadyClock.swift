package import Primitives

/// A clock that follows another one and never goes back.
///
/// While it is ahead of the other one, it runs at nine tenths of the speed: deadlines still come,
/// and an hour is made good in ten.
package struct SteadyClock: Hashable, Sendable {
  /// What the clock showed at an instant, in milliseconds since 1970; it has run evenly since.
  private var milliseconds: UInt64
  private var instant: Instant
  /// Whether it waits for the other clock.
  package private(set) var isAhead = false

  package init(milliseconds: UInt64, at instant: Instant) {
    self.milliseconds = milliseconds
    self.instant = instant
  }

  /// What the clock shows, in milliseconds since 1970, at an instant that is not earlier than the
  /// last one it was given.
  package func reading(at now: Instant) -> UInt64 {
    let elapsed = now.since(instant).nanoseconds
    return milliseconds + (isAhead ? elapsed - elapsed / 10 : elapsed) / 1_000_000
  }

  /// Takes note of what the other clock shows, and what this one shows then.
  package mutating func follow(_ other: UInt64, at now: Instant) -> UInt64 {
    let shown = reading(at: now)
    if other > shown || isAhead != (other < shown) {
      self = SteadyClock(milliseconds: max(other, shown), at: now)
      isAhead = other < shown
    }
    return max(other, shown)
  }
}
