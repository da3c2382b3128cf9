internal import Primitives

/// The delays that faults add to a link or a disk. Each lasts for its own duration.
struct Slowdowns {
  private var entries: [(delay: TimeSpan, until: Instant)] = []

  /// The time at which the last one ends.
  var end: Instant { entries.lazy.map(\.until).max() ?? .origin }

  mutating func add(_ delay: TimeSpan, at now: Instant, until: Instant) {
    entries.removeAll { $0.until <= now }
    entries.append((delay, until))
  }

  /// Returns the largest delay in effect.
  func delay(at now: Instant) -> TimeSpan {
    entries.lazy.filter { $0.until > now }.map(\.delay).max() ?? .zero
  }
}
