package import Primitives

/// A proposer's reasons to withhold expiry. They last for running time, which a wrong wall clock
/// cannot shorten, and so are not part of the ledger.
package struct ExpiryGuard: Sendable {
  private static let jumpMillisecondsMin: UInt64 = 60_000

  private var start: Instant?
  private var last: (now: Instant, milliseconds: UInt64)?
  private var jump: (at: Instant, length: TimeSpan) = (.origin, .zero)
  /// The time since which each exporter's report has been overdue.
  private var overdueSince = SortedMap<String, Instant>()

  package init() {}

  /// Compares the two clocks; returns whether the wall clock has jumped ahead.
  package mutating func observe(_ now: Instant, milliseconds: UInt64) -> Bool {
    if start == nil { start = now }
    defer { last = (now, milliseconds) }
    guard let last else { return false }
    let expected = last.milliseconds + now.since(last.now).nanoseconds / 1_000_000
    guard milliseconds >= expected + Self.jumpMillisecondsMin else { return false }
    let length = TimeSpan.milliseconds(min(milliseconds - expected, 1 << 40))
    let earlierEnd = jump.at + jump.length
    let remaining = earlierEnd > now ? earlierEnd.since(now) : .zero
    jump = (now, max(length, remaining))
    return true
  }

  /// Records the exporters that could have reported for a whole period, and have not.
  package mutating func observe(_ now: Instant, overdue names: [String]) {
    let earlier = exchange(&overdueSince, with: SortedMap())
    for name in names { overdueSince[name] = earlier[name] ?? now }
  }

  /// Whether the clock has jumped recently, or may have while the node was down.
  package func isPaused(at now: Instant, periodSeconds: UInt64, grace: TimeSpan) -> Bool {
    now < (start ?? now) + .seconds(min(periodSeconds / 16, 3_600))
      || now < jump.at + min(jump.length, .seconds(periodSeconds), grace)
  }

  /// Whether an exporter still holds the rows that it lacks.
  package func isHolding(_ exporter: String, at now: Instant, grace: TimeSpan) -> Bool {
    overdueSince[exporter].map { now < $0 + grace } ?? true
  }
}
