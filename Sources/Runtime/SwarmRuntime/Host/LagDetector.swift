package import Primitives

/// Distinguishes a lagging node from a busy one: a lagging node still lacks what its peers had some
/// time ago.
///
/// It samples the peers' progress as a target, and samples again only after reaching it.
package struct LagDetector<Target: Sendable>: Sendable {
  /// The time allowed for reaching a target.
  package static var timeout: TimeSpan { .seconds(10) }
  /// The minimum time between samples, which may be expensive.
  private static var sampleInterval: TimeSpan { .seconds(2) }

  private var target: (value: Target, at: Instant)?

  package init() {}

  /// Returns the distance to a target that is at least `timeout` old, or else 0. `next` returns the
  /// peers' current progress, and `remaining` the distance to a target.
  package mutating func check(
    at now: Instant, next: () -> Target, remaining: (Target) -> UInt64
  ) -> UInt64 {
    if let target {
      let missing = remaining(target.value)
      let elapsed = now.since(target.at)
      if missing > 0 { return elapsed >= Self.timeout ? missing : 0 }
      guard elapsed >= Self.sampleInterval else { return 0 }
    }
    target = (next(), now)
    return 0
  }
}
