internal import Primitives

/// Recent samples of the applied index over time. The log has no timestamps, so the leader uses
/// these to find the age of entries.
struct IdempotencyKeyAges: Sendable {
  /// The number of samples per retention window.
  private static let samplesPerWindow: UInt64 = 40
  /// The delay before the next check when one command may not have dropped all expired keys.
  private static let recheckDelay = TimeSpan.milliseconds(100)

  private var samples: [(at: Instant, index: UInt64)] = []
  /// The time of the next check; `nil` before the first.
  private(set) var nextDue: Instant?

  /// Records the applied index, and returns the last index that is past retention.
  mutating func sample(at now: Instant, applied: UInt64, retaining window: TimeSpan) -> UInt64? {
    let step = TimeSpan(nanoseconds: window.nanoseconds / IdempotencyKeyAges.samplesPerWindow)
    if samples.last.map({ $0.at + step <= now }) ?? true { samples.append((now, applied)) }
    nextDue = now + step
    // Only the latest of the expired samples matters.
    while samples.count > 1, samples[1].at + window <= now { samples.removeFirst() }
    return samples.first.flatMap { $0.at + window <= now ? $0.index : nil }
  }

  mutating func scheduleRecheck(at now: Instant) { nextDue = now + IdempotencyKeyAges.recheckDelay }
}
