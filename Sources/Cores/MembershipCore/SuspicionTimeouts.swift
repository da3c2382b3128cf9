internal import Primitives

/// The suspicion timeouts for the current cluster size and local health.
struct SuspicionTimeouts: Sendable {
  /// The minimum timeout on a healthy node.
  private let minimum: TimeSpan
  /// The timeouts by number of confirmations, up to the expected number.
  private let timeouts: [TimeSpan]
  private let checkAfter: TimeSpan

  /// With c of k expected confirmations, the timeout is max - (max - min) * log(c + 1) / log(k + 1)
  /// (Lifeguard, section IV-B), times the local health multiplier. k is at most the number of
  /// unsuspected members.
  init(minimum: TimeSpan, maxFactor: UInt64, expectedCount: Int, health: UInt64) {
    precondition(maxFactor > 0 && health > 0, "a suspicion times \(maxFactor) times \(health)")
    self.minimum = minimum
    checkAfter = (minimum * health).scaled(by: 1, over: 3)
    var timeouts: [TimeSpan] = []
    for confirmations in 0..<max(expectedCount, 0) {
      let spread = minimum * (maxFactor - 1)
      let reduction = spread.scaled(
        by: Scale.decimalLogarithm(UInt64(confirmations + 1)),
        over: Scale.decimalLogarithm(UInt64(expectedCount + 1)))
      let timeout = minimum.nanoseconds + spread.nanoseconds - reduction.nanoseconds
      timeouts.append(TimeSpan(nanoseconds: timeout) * health)
    }
    timeouts.append(minimum * health)
    self.timeouts = timeouts
  }

  /// Returns the time at which a suspicion expires. A crash hint needs no confirmation and is
  /// independent of local health.
  func end(of suspicion: Suspicion) -> Instant {
    if suspicion.hasCrashHint { return suspicion.start + minimum }
    let confirmations = min(max(suspicion.accusers.count - 1, 0), timeouts.count - 1)
    return suspicion.start + timeouts[confirmations]
  }

  /// Returns the time of a suspicion's one-time check or of its expiry, whichever is next.
  func deadline(of suspicion: Suspicion) -> Instant {
    let end = end(of: suspicion)
    return suspicion.isChecked ? end : min(end, suspicion.start + checkAfter)
  }
}
