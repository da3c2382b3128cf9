internal import Primitives

/// Keeps requests from a server that does not answer them, and finds out when it does again.
///
/// ```
/// closed ─ failures in a row, or one that leaves no doubt ─► open ─ pause over ─► one request goes
///    ▲                                                        ▲                     │          │
///    └───────────────────── success ──────────────────────────┼─────────────────────┘          │
///                                                             └── failure: a longer pause ─────┘
/// ```
///
/// After M. Nygard, "Release It!" (2007). Times are milliseconds of any one clock.
package struct CircuitBreaker: Sendable {
  private enum State {
    case closed(failures: Int)
    case open(until: Int)
    /// One request is on its way to find out.
    case probing
  }

  /// Failures in a row that open it.
  private static let failuresMax = 3
  /// Openings without a success between them after which there is little hope.
  private static let openingsMax = 4

  /// The longest pause while nobody is there, in milliseconds: finding that out costs nothing, and
  /// a server that was started anew should not wait for its questions.
  private static let absenceMillisecondsMax = 5_000

  private let pauses: RetryPlan
  private var generator: Xoshiro256
  private var state = State.closed(failures: 0)
  /// How often it has opened since the last success.
  package private(set) var openings = 0
  /// Replies with status 403 in a row.
  private var forbidden = 0
  /// Until when the server wants to be left alone.
  private var restsUntil = Int.min

  /// Makes a closed one.
  package init(pauses: RetryPlan = RetryPlan(pauseMilliseconds: 2_000), seed: UInt64) {
    self.pauses = pauses
    generator = Xoshiro256(seed: seed)
  }

  /// Whether the server counts as gone.
  package var isOpen: Bool { openings > 0 }
  /// Whether waiting for the server is in vain, as far as one can tell.
  package var isHopeless: Bool { openings >= CircuitBreaker.openingsMax }

  /// Lets a request begin, whose outcome must be told; otherwise says when to ask again.
  package mutating func admit(at now: Int) -> Int? {
    if now < restsUntil { return restsUntil }
    switch state {
    case .closed: return nil
    case .open(let end) where now < end: return end
    case .open:
      state = .probing
      return nil
    case .probing: return now + max(1, pauses.pauseMilliseconds)
    }
  }

  /// Tells that the server has replied.
  package mutating func succeeded() {
    state = .closed(failures: 0)
    (openings, forbidden) = (0, 0)
  }

  /// Tells what a request failed for.
  package mutating func failed(_ fault: ModelFault, at now: Int) {
    if let rest = fault.retryMilliseconds { restsUntil = max(restsUntil, now + rest) }
    forbidden = fault.isForbidden ? forbidden + 1 : 0
    switch (forbidden >= CircuitBreaker.failuresMax ? .blocked : fault.consequence, state) {
    case (.unanswered, _): succeeded()
    // Nobody knows what would have come of it.
    case (.abandoned, .probing): state = .open(until: now)
    case (.abandoned, _): break
    // Requests from before it opened say nothing new.
    case (_, .open): break
    case (.blocked, _):
      openings = CircuitBreaker.openingsMax - 1
      open(at: now, pause: pauses.pauseMillisecondsMax)
    case (.gone, _):
      let pause = pauses.pause(after: openings + 1, &generator)
      open(at: now, pause: min(pause, CircuitBreaker.absenceMillisecondsMax))
    case (_, .probing): open(at: now)
    case (.rejected, .closed(let failures)), (.passing, .closed(let failures)):
      state = .closed(failures: failures + 1)
      if failures + 1 >= CircuitBreaker.failuresMax { open(at: now) }
    }
  }

  private mutating func open(at now: Int, pause: Int? = nil) {
    openings += 1
    state = .open(until: now + (pause ?? pauses.pause(after: openings, &generator)))
  }
}
