package import Primitives

/// Decides when a node dials its configured seeds.
///
/// Members are dialled at their announced addresses. If these changed while no two nodes were
/// connected, only seeds can help. A node continues until it reaches a majority, so that nodes that
/// have found each other in pairs do not stop there.
package struct SeedSearch: Sendable {
  /// The part of the cluster that is connected.
  package enum Connectivity: Sendable {
    /// No other member.
    case isolated
    /// Some, but no majority of the voters.
    case minority
    /// A majority of the voters.
    case quorum
  }

  /// The time that members get to respond at their known addresses.
  static let initialDelay = TimeSpan.milliseconds(500)
  /// The backoff limits with no reachable member, and with a minority.
  static let isolatedDelayMax = TimeSpan.seconds(5)
  static let minorityDelayMax = TimeSpan.seconds(30)

  private var delay = SeedSearch.initialDelay
  /// The time of the next attempt; `nil` while a quorum is reachable.
  package private(set) var deadline: Instant?

  package init() {}

  /// Records the connectivity at `now`, and returns whether to dial the seeds.
  package mutating func shouldDial(_ connectivity: Connectivity, at now: Instant) -> Bool {
    let delayMax: TimeSpan
    switch connectivity {
    case .quorum:
      self = SeedSearch()
      return false
    case .minority: delayMax = SeedSearch.minorityDelayMax
    case .isolated: delayMax = SeedSearch.isolatedDelayMax
    }
    let isDue = deadline.map { $0 <= now } ?? false
    if isDue { delay = min(TimeSpan(nanoseconds: delay.nanoseconds * 2), delayMax) }
    if isDue || deadline == nil { deadline = now + delay }
    return isDue
  }
}
