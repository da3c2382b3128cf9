internal import Primitives

/// A circuit breaker that blocks requests to a failing server and probes for its recovery.
///
/// ```
/// closed ── consecutive failures, or one conclusive one ───► open ─ delay over ─► a probe request
///    ▲                                                        ▲                     │          │
///    └───────────────────── success ──────────────────────────┼─────────────────────┘          │
///                                                             └── failure: a longer delay ─────┘
/// ```
///
/// After M. Nygard, "Release It!" (2007). Times are milliseconds on any single clock.
package struct CircuitBreaker: Sendable {
  private enum State {
    case closed(failures: Int)
    case open(until: Int)
    /// Half-open: one probe request is in flight.
    case probing
  }

  /// The number of consecutive failures that open the breaker.
  private static let failuresMax = 3
  /// The number of consecutive openings after which recovery is considered unlikely.
  private static let openingsMax = 4

  /// The maximum delay while the server is unreachable. Probing it costs nothing, and a restarted
  /// server should receive requests promptly.
  private static let reconnectMillisecondsMax = 5_000

  private let backoff: ModelRetryPolicy
  private var generator: Xoshiro256
  private var state = State.closed(failures: 0)
  /// The number of times the breaker has opened since the last success.
  package private(set) var openings = 0
  /// The number of consecutive 403 responses.
  private var forbiddenCount = 0
  /// The end of the server's `Retry-After` delay.
  var throttledUntil = Int.min

  /// Creates a closed breaker.
  package init(backoff: ModelRetryPolicy = ModelRetryPolicy(delayMilliseconds: 2_000), seed: UInt64)
  {
    self.backoff = backoff
    generator = Xoshiro256(seed: seed)
  }

  /// Whether the server is considered unavailable.
  package var isOpen: Bool { openings > 0 }
  /// Whether the breaker has opened so often that recovery is unlikely.
  package var isExhausted: Bool { openings >= CircuitBreaker.openingsMax }

  /// Admits a request and returns `nil`, or returns the time to retry. The caller must report the
  /// result of an admitted request.
  package mutating func admit(at now: Int) -> Int? {
    if now < throttledUntil { return throttledUntil }
    switch state {
    case .closed: return nil
    case .open(let end) where now < end: return end
    case .open:
      state = .probing
      return nil
    case .probing: return now + max(1, backoff.delayMilliseconds)
    }
  }

  /// Records a reply from the server.
  package mutating func succeeded() {
    state = .closed(failures: 0)
    openings = 0
    forbiddenCount = 0
  }

  /// Records a failed request.
  package mutating func failed(_ fault: ModelFault, at now: Int) {
    if let retryAfter = fault.retryMilliseconds {
      throttledUntil = max(throttledUntil, now + retryAfter)
    }
    forbiddenCount = fault.isForbidden ? forbiddenCount + 1 : 0
    switch (forbiddenCount >= CircuitBreaker.failuresMax ? .blocked : fault.consequence, state) {
    case (.unanswered, _): succeeded()
    // The probe's result is unknown, so allow another.
    case (.abandoned, .probing): state = .open(until: now)
    case (.abandoned, _): break
    // Ignore requests that started before the breaker opened.
    case (_, .open): break
    case (.blocked, _):
      openings = CircuitBreaker.openingsMax - 1
      open(at: now, delay: backoff.delayMillisecondsMax)
    case (.unreachable, _):
      let delay = backoff.delay(after: openings + 1, &generator)
      open(at: now, delay: min(delay, CircuitBreaker.reconnectMillisecondsMax))
    case (_, .probing): open(at: now)
    case (.rejected, .closed(let failures)), (.transient, .closed(let failures)):
      state = .closed(failures: failures + 1)
      if failures + 1 >= CircuitBreaker.failuresMax { open(at: now) }
    }
  }

  private mutating func open(at now: Int, delay: Int? = nil) {
    openings += 1
    state = .open(until: now + (delay ?? backoff.delay(after: openings, &generator)))
  }
}
