package import CoreKit
package import Primitives
package import Records

/// Cluster time: the median of the voters' clocks. Nodes use it to issue and validate timestamps,
/// end questions and date blocks.
///
/// A wrong or jumping clock is therefore harmless while a majority is right. If a majority was
/// wrong and is corrected, cluster time continues from the last recorded time.
///
/// ```
/// host clock ──► local clock, sent to peers ──┐
///                     peers' reported clocks ─┴─ median ──► offset from the local clock
///                                                                 │
///                          local clock + offset ──► cluster time ◄┘
/// ```
///
/// The local clock starts at the later of the host clock and the latest stored time, and is
/// monotonic (`SteadyClock`). A node that cannot reach a majority keeps its last offset. Peers'
/// reports are stored as offsets too, so that clocks that are all slewing back stay together
/// between reports.
///
/// Invariants:
/// - T1: cluster time steps back only when a majority reports a time that is earlier by more than
///   peers tolerate, since they would hold back everything that this node stamped.
/// - T2: a jump of the host clock does not move the time of a node that reaches a majority.
/// - T3: while a majority is reachable, the reported local clock is at most `toleranceMilliseconds`
///   behind cluster time, and ahead only as far as the host clock is, so the median is stable when
///   a voter fails.
///
/// `ClusterClockTests` checks T1 to T3 across nodes.
///
/// Only voters count: nodes are promoted one at a time, and know cluster time by then.
package struct ClusterClock: Sendable {
  /// The host clock skew above which an operator should correct it; also the maximum lead of a
  /// stamp over cluster time.
  package static let toleranceMilliseconds = Int64(HybridClock.leadMillisecondsMax)

  /// The time for which a majority must report an earlier time before it is adopted. When a
  /// partition heals, stale reports arrive first; every node reports again within a second.
  private static let stepBackDelay = TimeSpan.milliseconds(1_500)
  /// The advance of the local clock beyond elapsed time, between two reads, that counts as a jump.
  private static let jumpMilliseconds: Int64 = 100
  /// The number of samples kept per peer. Network delay only makes a clock seem behind, so the
  /// largest offset is used.
  private static let samplesMax = 3
  /// An upper bound on network delay; a larger drop means that the peer's clock was set back.
  private static let delayMilliseconds: Int64 = 5_000
  /// The interval at which the median is recomputed.
  private static let reviewInterval = TimeSpan.milliseconds(100)
  /// The time for which skew must persist, or be gone, before `isHostSkewed` changes.
  private static let skewDebounce = TimeSpan.seconds(3)
  /// The maximum lead of the host clock over the latest stored time for it to be trusted at startup
  /// without confirmation by peers.
  private static let downtimeMilliseconds: UInt64 = 5_000
  /// The time to wait for that confirmation.
  private static let confirmationTimeout = TimeSpan.seconds(2)
  /// The upper bound of a reading: stamps must fit a `HybridTime`, with headroom.
  private static let millisecondsMax: UInt64 = 1 << 47

  /// The distance from the host clock beyond which `isAnchored` ignores the voters.
  private static let anchorMilliseconds: Int64 = 60_000

  /// Whether the host clock bounds how far voters can move cluster time. A Byzantine node can make
  /// itself the only voter.
  package var isAnchored = false
  private var local: SteadyClock
  private var cluster: SteadyClock
  /// Cluster time minus the local clock, in milliseconds.
  private var offset: Int64 = 0
  /// Recent samples of each peer's clock minus the local clock, oldest first.
  private var peerOffsets = SortedMap<NodeID, [Int64]>()
  /// The instant since which a majority has reported a time that would require a step back.
  private var earlierSince: Instant?
  /// Whether the clock has ever adopted a majority's median.
  private var hasSynchronized = false
  /// Whether a majority of the voters was reachable at the last review.
  package private(set) var hasMajority = false
  private var reviewDue: Instant
  /// The instant until which nothing should be stamped, unless a majority confirms the time.
  package private(set) var untrustedUntil: Instant?

  /// The host clock minus cluster time, in milliseconds.
  package private(set) var hostOffset: Int64 = 0
  /// Whether the host's clock has been off by more than `toleranceMilliseconds` for a while.
  package private(set) var isHostSkewed = false
  /// The instant since which the measured skew has disagreed with `isHostSkewed`.
  private var changedSince: Instant?

  /// Starts the clock of a node whose storage holds stamps and blocks up to a time, in milliseconds
  /// since 1970; 0 when it holds none.
  package init(latestStored: UInt64, at host: Moment) {
    let wall = ClusterClock.bounded(host.wallMilliseconds)
    let start = max(wall, ClusterClock.bounded(latestStored))
    local = SteadyClock(milliseconds: start, at: host.instant)
    cluster = local
    reviewDue = host.instant
    let wasDown = latestStored > 0 && wall > latestStored + ClusterClock.downtimeMilliseconds
    if wasDown { untrustedUntil = host.instant + ClusterClock.confirmationTimeout }
  }

  // MARK: Reading the time

  /// Advances from the host's clocks, and returns cluster time with the local reading to report to
  /// peers.
  package mutating func read(_ host: Moment) -> Moment {
    let now = host.instant
    let wall = ClusterClock.bounded(host.wallMilliseconds)
    let expected = local.reading(at: now)
    let reported = local.follow(wall, at: now)
    let jump = Int64(reported) - Int64(expected)
    if jump >= ClusterClock.jumpMilliseconds {
      shiftPeerOffsets(by: jump)
      if hasMajority { offset -= jump }
    }
    let time = cluster.follow(ClusterClock.sum(reported, offset), at: now)
    hostOffset = Int64(wall) - Int64(time)
    if let end = untrustedUntil, end <= now { untrustedUntil = nil }
    return Moment(instant: now, wallMilliseconds: time, reportedMilliseconds: reported)
  }

  /// Returns cluster time in Unix milliseconds without changing state. A jump of the host clock
  /// shows only after `read` has processed it.
  package func time(at host: Moment) -> UInt64 {
    let reported = local.reading(at: host.instant)
    let wall = ClusterClock.bounded(host.wallMilliseconds)
    return max(
      cluster.reading(at: host.instant),
      ClusterClock.sum(hasMajority ? reported : max(reported, wall), offset))
  }

  // MARK: Peer clocks

  /// Records a peer's clock report.
  package mutating func record(_ milliseconds: UInt64, from node: NodeID, at host: Moment) {
    let reported = read(host).reportedMilliseconds
    var samples = peerOffsets[node] ?? []
    let sample = Int64(ClusterClock.bounded(milliseconds)) - Int64(reported)
    if samples.count == ClusterClock.samplesMax { samples.removeFirst() }
    if let last = samples.last, last - sample > ClusterClock.delayMilliseconds {
      samples.removeAll()
    }
    samples.append(sample)
    peerOffsets[node] = samples
    if !hasMajority { reviewDue = host.instant }
  }

  /// Discards a peer's samples, since it may have restarted.
  package mutating func forget(_ node: NodeID) { peerOffsets[node] = nil }

  /// Whether the median is due to be recomputed.
  package func isReviewDue(at now: Instant) -> Bool { reviewDue <= now }

  /// Recomputes the median of the live voters' clocks. During a membership change there are several
  /// voter sets, and a majority of each is required.
  package mutating func review(
    _ voterSets: [[NodeID]], alive: [NodeID], node: NodeID, at host: Moment
  ) {
    reviewDue = host.instant + ClusterClock.reviewInterval
    let now = read(host)
    var clocks = SortedMap<NodeID, Int64>()
    hasMajority = true
    for voters in voterSets {
      var count = 0
      for voter in voters {
        let reported = alive.contains(voter) ? peerOffsets[voter]?.max() : nil
        guard let reported = voter == node ? 0 : reported else { continue }
        clocks[voter] = reported
        count += 1
      }
      if count <= voters.count / 2 { hasMajority = false }
    }
    if !hasMajority { earlierSince = nil }
    if hasMajority {
      // Use the lower median, because a stamp in the future cannot be retracted.
      let sorted = clocks.entries.map(\.value).sorted()
      let median = sorted[(sorted.count - 1) / 2]
      var target = median
      if isAnchored {
        let own = Int64(Self.bounded(host.wallMilliseconds)) - Int64(now.reportedMilliseconds)
        // The current offset stays allowed, so that a jump of the host clock is not followed (T2).
        target = max(target, min(offset, own - Self.anchorMilliseconds))
        target = min(target, max(offset, own + Self.anchorMilliseconds))
      }
      if shouldAdopt(target, now) {
        // Peers would hold back whatever is stamped ahead of their time.
        let isAhead = target - median > Self.toleranceMilliseconds
        untrustedUntil = isAhead ? host.instant + Self.confirmationTimeout : nil
        offset = target
        hasSynchronized = true
        converge(host, now)
      }
    }
    checkHostSkew(at: host.instant)
  }

  /// Whether an offset may be adopted now. One that steps the clock back must persist (T1), unless
  /// it is the first.
  private mutating func shouldAdopt(_ offset: Int64, _ now: Moment) -> Bool {
    let time = ClusterClock.sum(now.reportedMilliseconds, offset)
    let tolerance = ClusterClock.toleranceMilliseconds
    guard hasSynchronized, Int64(now.wallMilliseconds) - Int64(time) > tolerance else {
      earlierSince = nil
      return true
    }
    let since = earlierSince ?? now.instant
    earlierSince = since
    // Peers might hold back anything stamped now until their clocks reach it. The step comes with
    // the first review after the delay, so the distrust must last longer.
    untrustedUntil = since + ClusterClock.stepBackDelay + ClusterClock.confirmationTimeout
    guard now.instant.since(since) >= ClusterClock.stepBackDelay else { return false }
    earlierSince = nil
    return true
  }

  /// Brings both clocks of this node near the median (T1, T3).
  private mutating func converge(_ host: Moment, _ now: Moment) {
    let tolerance = ClusterClock.toleranceMilliseconds
    let time = ClusterClock.sum(now.reportedMilliseconds, offset)
    if Int64(now.wallMilliseconds) - Int64(time) > tolerance {
      cluster = SteadyClock(milliseconds: time, at: now.instant)
    }
    if offset > tolerance {
      stepLocalClock(to: ClusterClock.sum(time, -tolerance), from: now)
    } else if offset < -tolerance {
      stepLocalClock(to: max(time, ClusterClock.bounded(host.wallMilliseconds)), from: now)
    }
  }

  private mutating func stepLocalClock(to milliseconds: UInt64, from now: Moment) {
    let step = Int64(milliseconds) - Int64(now.reportedMilliseconds)
    guard step != 0 else { return }
    local = SteadyClock(milliseconds: milliseconds, at: now.instant)
    shiftPeerOffsets(by: step)
    offset -= step
  }

  /// Compensates the peer samples for a step of the local clock.
  private mutating func shiftPeerOffsets(by step: Int64) {
    for node in peerOffsets.entries.map(\.key) {
      peerOffsets[node] = peerOffsets[node]?.map { $0 - step }
    }
  }

  private mutating func checkHostSkew(at now: Instant) {
    guard isHostSkewed != (abs(hostOffset) > ClusterClock.toleranceMilliseconds) else {
      changedSince = nil
      return
    }
    let since = changedSince ?? now
    changedSince = since
    guard now.since(since) >= ClusterClock.skewDebounce else { return }
    isHostSkewed.toggle()
    changedSince = nil
  }

  // MARK: Untrusted input

  private static func bounded(_ milliseconds: UInt64) -> UInt64 {
    min(milliseconds, millisecondsMax)
  }

  /// Both operands are bounded, so the sum cannot overflow.
  private static func sum(_ milliseconds: UInt64, _ offset: Int64) -> UInt64 {
    UInt64(max(0, Int64(milliseconds) + offset))
  }
}
