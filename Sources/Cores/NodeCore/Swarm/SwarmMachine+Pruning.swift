internal import CoreKit
internal import GossipCore
package import Primitives
internal import Records

/// The retention policy for final bundles.
package struct PruningConfiguration: Hashable, Sendable {
  /// The time for which every bundle is retained.
  package var retentionMilliseconds: UInt64
  /// The additional time for which a bundle is retained while some member lacks it.
  package var absenceMilliseconds: UInt64
  /// The interval between checks for prunable bundles.
  package var interval: TimeSpan
  /// The delay between two steps, which yields the disk to other writes.
  package var stepDelay = TimeSpan.milliseconds(100)

  package init(retentionMilliseconds: UInt64, absenceMilliseconds: UInt64, interval: TimeSpan) {
    precondition(interval > .zero, "the pruning interval is zero")
    self.retentionMilliseconds = retentionMilliseconds
    self.absenceMilliseconds = absenceMilliseconds
    self.interval = interval
  }
}

/// The state machine that selects bundles to prune, so that disk and memory use do not grow with
/// history.
///
/// ```
/// idle ── due, bundles prunable ──► sent to storage ──┬─ partly pruned ──► delay ─┐
///   ▲                                                 └─ fully pruned ──► idle    │
///   └─────────────────────────────────────────────────────────────────────────────┘
/// ```
///
/// Invariants:
/// - P1: nothing is pruned above the cut of the oldest snapshot that this node serves, so a new
///   node can install that snapshot and fetch the later bundles here.
/// - P2: nothing is pruned within the retention time, extended by the permitted absence for bundles
///   that a member lacks. Timestamps are only their authors' claims, so this node must also have
///   known such a bundle to be final for that long.
///
/// `PruningTests` and the simulator's `history-is-kept` check P1 and P2.
struct Pruner: Sendable {
  let configuration: PruningConfiguration
  /// The cut of the oldest snapshot that this node serves.
  private var snapshot = Frontier()
  /// Recent values of `snapshot` since startup, oldest first, with the time each was recorded.
  private var cuts: [(at: Instant, cut: Frontier)] = []
  /// The number of cuts sampled per `absenceMilliseconds`.
  private static let cutsMax: UInt64 = 16
  /// Final bundles that storage has found to be older than the retention time, and when it did.
  var aged: (frontier: Frontier, at: Instant) = (Frontier(), .origin)
  /// Whether storage is pruning.
  var isInFlight = false
  /// The time of the next check.
  var due: Instant
  /// Bundles pruned since startup.
  var count: UInt64 = 0

  init(_ configuration: PruningConfiguration, at now: Moment) {
    self.configuration = configuration
    due = now.instant + configuration.interval
  }

  /// The time of the next check; `nil` while a request is in flight.
  var nextDeadline: Instant? { isInFlight ? nil : due }

  /// Records the cut of the oldest snapshot that this node serves.
  mutating func recordSnapshot(_ cut: Frontier, at now: Moment) {
    snapshot = cut
    let step = configuration.absenceMilliseconds / Pruner.cutsMax
    if let last = cuts.last, now.instant < last.at + .milliseconds(step) { return }
    cuts.append((now.instant, cut))
    // Only the latest of the cuts that are old enough is needed.
    while cuts.count > 1, isOld(cuts[1].at, at: now) { cuts.removeFirst() }
  }

  private func isOld(_ instant: Instant, at now: Moment) -> Bool {
    now.instant >= instant + .milliseconds(configuration.absenceMilliseconds)
  }

  /// Returns the positions to prune to, if a check is due.
  mutating func handleDeadline(_ gossip: Gossip, at now: Moment) -> [LanePosition] {
    guard !isInFlight, due <= now.instant else { return [] }
    due = now.instant + configuration.interval
    let positions = gossip.prunable(
      below: snapshot, settled: time(configuration.retentionMilliseconds, before: now),
      abandoned: (
        time: time(
          configuration.retentionMilliseconds + configuration.absenceMilliseconds, before: now),
        below: cuts.last { isOld($0.at, at: now) }?.cut ?? Frontier()
      ), known: (aged.frontier, isOld(aged.at, at: now) ? aged.frontier : Frontier()))
    isInFlight = !positions.isEmpty
    return positions
  }

  private func time(_ milliseconds: UInt64, before now: Moment) -> HybridTime {
    let wall = now.wallMilliseconds
    return HybridTime(milliseconds: wall - min(wall, milliseconds), counter: 0)
  }

  /// Records storage's result. If it pruned anything, more may remain, so the next check is soon.
  mutating func complete(_ heads: [LaneHead], _ gossip: inout Gossip, at now: Moment) {
    precondition(isInFlight, "\(heads.count) lanes were rebased without a request")
    isInFlight = false
    for head in heads {
      count += head.number - gossip.base(of: head.lane)
      gossip.moveBase(to: head)
    }
    if !heads.isEmpty { due = now.instant + configuration.stepDelay }
  }
}

extension SwarmMachine {
  /// Bundles pruned since startup.
  package var bundlesPruned: UInt64 { pruner?.count ?? 0 }

  /// Requests pruning, if it is due.
  mutating func prune(at now: Moment, into effects: inout SwarmEffects) {
    guard pruner != nil else { return }
    effects.prune += pruner?.handleDeadline(gossip, at: now) ?? []
  }
}
