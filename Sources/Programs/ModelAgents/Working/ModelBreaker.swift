internal import Crypto
internal import Platform

/// A thread-safe circuit breaker, shared by all agents that use one model.
package final class ModelBreaker: Sendable {
  /// A state change to report to the user.
  enum Change {
    /// The model became unavailable, or the reason changed.
    case unavailable
    /// The server requested a delay of this many milliseconds.
    case throttled(Int)
    /// The model is available again.
    case recovered
  }

  /// Shorter delays are not reported.
  private static let throttleMillisecondsMin = 10_000

  private struct State {
    var breaker: CircuitBreaker
    /// The last reported fault, while the model is unavailable.
    var reportedFault: ModelFault?

    mutating func recover() -> Change? {
      defer { reportedFault = nil }
      return reportedFault == nil ? nil : .recovered
    }
  }

  private let state: Lock<State>

  /// Creates a closed breaker. `backoff` sets the delays between probes of a failing model.
  package init(backoff: ModelRetryPolicy = ModelRetryPolicy(delayMilliseconds: 2_000)) {
    state = Lock(State(breaker: CircuitBreaker(backoff: backoff, seed: Entropy.seed())))
  }

  /// Whether the breaker has opened so often that recovery is unlikely.
  var isExhausted: Bool { state.withLock { $0.breaker.isExhausted } }

  /// Admits a request and returns `nil`, or returns the time to retry. The caller must record the
  /// result of an admitted request.
  func admit(at now: Int) -> Int? { state.withLock { $0.breaker.admit(at: now) } }

  /// Returns the rest of the server's `Retry-After` delay.
  func pausedMilliseconds(at now: Int) -> Int {
    state.withLock { max($0.breaker.throttledUntil, now) - now }
  }

  /// Delays all requests without counting a failure.
  func pause(until end: Int) {
    state.withLock { $0.breaker.throttledUntil = max($0.breaker.throttledUntil, end) }
  }

  /// Records the result of a request; `nil` means success.
  func record(_ fault: ModelFault?, at now: Int) -> Change? {
    state.withLock { state in
      guard let fault else {
        state.breaker.succeeded()
        return state.recover()
      }
      let openings = state.breaker.openings
      state.breaker.failed(fault, at: now)
      guard state.breaker.isOpen else {
        let delay = fault.retryMilliseconds ?? 0
        return state.recover()
          ?? (delay >= ModelBreaker.throttleMillisecondsMin ? .throttled(delay) : nil)
      }
      // Do not report repeated or stale faults.
      guard state.breaker.openings > openings || fault.consequence == .blocked,
        !fault.isSimilar(state.reportedFault)
      else {
        return nil
      }
      state.reportedFault = fault
      return .unavailable
    }
  }
}

extension Entropy {
  /// Returns a fresh seed for non-cryptographic randomness.
  static func seed() -> UInt64 { bytes(8).reduce(0) { $0 << 8 | UInt64($1) } }
}
