package import Primitives

/// A monotonic clock that tracks a reference clock.
///
/// While ahead of the reference, it slews at 90% speed: deadlines still expire, and a one-hour lead
/// is absorbed in ten hours.
package struct SteadyClock: Hashable, Sendable {
  /// The reading at `instant`, in Unix milliseconds. The rate has been constant since.
  private var milliseconds: UInt64
  private var instant: Instant
  /// Whether the clock is slewing until the reference catches up.
  package private(set) var isAhead = false

  package init(milliseconds: UInt64, at instant: Instant) {
    self.milliseconds = milliseconds
    self.instant = instant
  }

  /// Returns the reading in Unix milliseconds. `now` must not precede the last update.
  package func reading(at now: Instant) -> UInt64 {
    let elapsed = now.since(instant).nanoseconds
    return milliseconds + (isAhead ? elapsed - elapsed / 10 : elapsed) / 1_000_000
  }

  /// Updates the clock from a reading of the reference, and returns its own reading.
  package mutating func follow(_ reference: UInt64, at now: Instant) -> UInt64 {
    let current = reading(at: now)
    if reference > current || isAhead != (reference < current) {
      self = SteadyClock(milliseconds: max(reference, current), at: now)
      isAhead = reference < current
    }
    return max(reference, current)
  }
}
