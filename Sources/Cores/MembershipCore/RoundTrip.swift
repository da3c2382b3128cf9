internal import Primitives

/// An estimator of the smoothed round-trip time and its variation (RFC 6298, in integers).
struct RoundTrip: Hashable, Sendable {
  private(set) var smoothed: TimeSpan?
  private var variation = TimeSpan.zero
  /// The lower of the last two samples. It follows a change within two probes, and ignores a single
  /// response that a pause has delayed.
  private(set) var recent: TimeSpan?
  private var last: TimeSpan?

  /// Records a sample, clamped to ten seconds.
  mutating func record(_ sample: TimeSpan) {
    let sample = min(sample, .seconds(10)).nanoseconds
    recent = last.map { min($0, TimeSpan(nanoseconds: sample)) }
    last = TimeSpan(nanoseconds: sample)
    guard let old = smoothed?.nanoseconds else {
      smoothed = TimeSpan(nanoseconds: sample)
      variation = TimeSpan(nanoseconds: sample / 2)
      return
    }
    let difference = old > sample ? old - sample : sample - old
    variation = TimeSpan(nanoseconds: (variation.nanoseconds * 3 + difference) / 4)
    smoothed = TimeSpan(nanoseconds: (old * 7 + sample) / 8)
  }

  /// Returns the smoothed time plus four times its variation, clamped to the limits.
  func ackTimeout(_ limits: MembershipLimits) -> TimeSpan {
    guard let smoothed else { return limits.ackTimeoutInitial }
    let timeout = TimeSpan(nanoseconds: smoothed.nanoseconds + variation.nanoseconds * 4)
    return min(max(timeout, limits.ackTimeoutMin), max(limits.ackTimeoutMax, (recent ?? .zero) * 2))
  }
}
