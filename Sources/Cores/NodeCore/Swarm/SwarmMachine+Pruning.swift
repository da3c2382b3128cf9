internal import CoreKit
internal import GossipCore
package import Primitives
internal import Records

/// When a node lets go of bundles that are final.
package struct PruningConfiguration: Hashable, Sendable {
  /// Milliseconds for which every bundle is kept.
  package var keepMilliseconds: UInt64
  /// Milliseconds after that for which a bundle is kept that some member has not got.
  package var absenceMilliseconds: UInt64
  /// How often it is looked at what can go.
  package var period: TimeSpan
  /// How long other writes have the disk for themselves between two steps.
  package var pause = TimeSpan.milliseconds(100)

  package init(keepMilliseconds: UInt64, absenceMilliseconds: UInt64, period: TimeSpan) {
    precondition(period > .zero, "a node that looks all the time what it can let go of")
    self.keepMilliseconds = keepMilliseconds
    self.absenceMilliseconds = absenceMilliseconds
    self.period = period
  }
}

/// Decides what a node lets go of, so that its disk and its memory do not grow with all that ever
/// was.
///
/// ```
/// idle ── due, something can go ──► asked of storage ── a part of it is gone ──► pause ─┐
///   ▲                                                └─ all of it is gone ──► idle      │
///   └───────────────────────────────────────────────────────────────────────────────────┘
/// ```
///
/// Invariants:
/// - P1: nothing goes above the cut of the oldest snapshot that this node serves: who comes later
///   takes that snapshot and finds here what follows it.
/// - P2: nothing goes before its time, and what a member has not got for as much longer as members
///   may be away. Times are their authors' words, so for as long this node must have known it to be
///   final, too.
///
/// `PruningTests` and the simulator's `history-is-kept` check P1 and P2.
struct Pruner: Sendable {
  let configuration: PruningConfiguration
  /// The cut of the oldest snapshot that this node serves.
  private var snapshot = Frontier()
  /// Such cuts of late, oldest first, with when they were heard of in this run.
  private var cuts: [(at: Instant, cut: Frontier)] = []
  /// Cuts that are remembered: so many parts of the time for which members may be away.
  private static let cutsMax: UInt64 = 16
  /// Whether storage is at it.
  var isUnderWay = false
  /// When to look again.
  var due: Instant
  /// Bundles let go of in this run.
  var count: UInt64 = 0

  init(_ configuration: PruningConfiguration, at now: Moment) {
    self.configuration = configuration
    due = now.instant + configuration.period
  }

  /// When something is to be done; `nil` while storage is.
  var nextDeadline: Instant? { isUnderWay ? nil : due }

  /// Takes note of the cut of the oldest snapshot that this node serves.
  mutating func keep(_ cut: Frontier, at now: Moment) {
    snapshot = cut
    let step = configuration.absenceMilliseconds / Pruner.cutsMax
    if let last = cuts.last, now.instant < last.at + .milliseconds(step) { return }
    cuts.append((now.instant, cut))
    // The first one that is old enough is all that is wanted of the past.
    while cuts.count > 1, isOld(cuts[1].at, at: now) { cuts.removeFirst() }
  }

  private func isOld(_ instant: Instant, at now: Moment) -> Bool {
    now.instant >= instant + .milliseconds(configuration.absenceMilliseconds)
  }

  /// Asks for what can go, if it is time.
  mutating func handleDeadline(_ gossip: Gossip, at now: Moment) -> [LanePosition] {
    guard !isUnderWay, due <= now.instant else { return [] }
    due = now.instant + configuration.period
    let positions = gossip.prunable(
      below: snapshot, settled: time(configuration.keepMilliseconds, before: now),
      abandoned: (
        time: time(
          configuration.keepMilliseconds + configuration.absenceMilliseconds, before: now),
        below: cuts.last { isOld($0.at, at: now) }?.cut ?? Frontier()
      ))
    isUnderWay = !positions.isEmpty
    return positions
  }

  private func time(_ milliseconds: UInt64, before now: Moment) -> HybridTime {
    let wall = now.wallMilliseconds
    return HybridTime(milliseconds: wall - min(wall, milliseconds), counter: 0)
  }

  /// Takes note of what storage has done; there may be more to do when it has done something.
  mutating func end(_ heads: [LaneHead], _ gossip: inout Gossip, at now: Moment) {
    precondition(isUnderWay, "\(heads.count) lanes begin later, and nobody asked for it")
    isUnderWay = false
    for head in heads {
      count += head.number - gossip.base(of: head.lane)
      gossip.moveBase(to: head)
    }
    if !heads.isEmpty { due = now.instant + configuration.pause }
  }
}

extension SwarmMachine {
  /// Bundles that storage let go of in this run.
  package var bundlesPruned: UInt64 { pruner?.count ?? 0 }

  /// Lets go of what can go, if it is time.
  mutating func prune(at now: Moment, into effects: inout SwarmEffects) {
    guard pruner != nil else { return }
    effects.prune += pruner?.handleDeadline(gossip, at: now) ?? []
  }
}
