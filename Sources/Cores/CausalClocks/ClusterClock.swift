package import CoreKit
package import Primitives
package import Records

/// Cluster time: the median of the voters' clocks. Nodes use it to issue and validate timestamps,
/// end questions and date blocks.
///
/// A clock that is wrong, or jumps, thus does no harm while most are right; and when most were
/// wrong and are corrected, the time they have written down goes on from where it was.
///
/// ```
/// host's clock ──► own clock, which is told ──┐
///                  others' clocks, as told ───┴─ median ──► difference to the own clock
///                                                                 │
///                  own clock + difference ──► the cluster's time ◄┘
/// ```
///
/// The own clock starts at the latest of the host's clock and whatever time is stored, and never
/// goes back (`SteadyClock`). A node that hears no majority keeps the difference that it knew last.
/// What others tell is kept as a difference, too, so that clocks that all run slower to make good a
/// lead stay together between two words.
///
/// Invariants:
/// - T1: the time goes back only when a majority tells one that is earlier by more than others
///   accept: whatever this node stamped would be held back.
/// - T2: a jump of the host's clock does not move the time of a node that hears a majority.
/// - T3: while a majority is heard, the own clock is told at most `toleranceMilliseconds` earlier
///   than the time, and later only as far as the host's clock itself is: the median stays where it
///   is when somebody falls silent.
///
/// `ClusterClockTests` checks T1 to T3 across nodes.
///
/// Voters alone count: they become voters one at a time, and know the cluster's time by then.
package struct ClusterClock: Sendable {
  /// How far a host's clock may be off before somebody should set it; also how far ahead of the
  /// time a stamp may be.
  package static let toleranceMilliseconds = Int64(HybridClock.leadMillisecondsMax)

  /// For how long a majority must tell an earlier time until it is believed. When a cut is healed,
  /// what was said during it arrives first; everybody speaks again within a second.
  private static let returnSpan = TimeSpan.milliseconds(1_500)
  /// Between two looks at the own clock: a difference that is more than time has passed is a jump.
  private static let jumpMilliseconds: Int64 = 100
  /// Words of each node that count. The way only makes a clock seem late, so the earliest does.
  private static let wordsMax = 3
  /// No word is so long on its way: the clock was set back.
  private static let delayMilliseconds: Int64 = 5_000
  /// How often the median is taken anew.
  private static let reviewPeriod = TimeSpan.milliseconds(100)
  /// How long a host's clock must be off, or right again, to be called so.
  private static let verdictSpan = TimeSpan.seconds(3)
  /// How much later than all that is stored a host's clock may be at the start to be trusted before
  /// others were heard.
  private static let absenceMilliseconds: UInt64 = 5_000
  /// How long others are waited for to confirm it.
  private static let patience = TimeSpan.seconds(2)
  /// No reading is later: what is stamped must fit a `HybridTime`, with room to count on.
  private static let millisecondsMax: UInt64 = 1 << 47

  private var own: SteadyClock
  private var common: SteadyClock
  /// How much the cluster's time is later than the own clock.
  private var difference: Int64 = 0
  /// How much others' clocks are later than the own one, as they last told; the latest word last.
  private var heard = SortedMap<NodeID, [Int64]>()
  /// Since when a majority tells a time so early that the clock would have to go back.
  private var earlierSince: Instant?
  /// Whether the clock has gone by a majority's word before.
  private var hasAgreed = false
  /// Whether a majority of the voters was heard when that was last looked at.
  package private(set) var hearsMajority = false
  private var reviewDue: Instant
  /// Until when nothing should be stamped, unless a majority is heard.
  package private(set) var doubtEnds: Instant?

  /// How much the host's clock is later than the cluster's time, in milliseconds.
  package private(set) var hostOffset: Int64 = 0
  /// Whether the host's clock has been off by more than `toleranceMilliseconds` for a while.
  package private(set) var isHostOff = false
  /// Since when it is otherwise than `isHostOff` says.
  private var changedSince: Instant?

  /// Starts the clock of a node whose storage holds stamps and blocks up to a time, in milliseconds
  /// since 1970; 0 when it holds none.
  package init(latestStored: UInt64, at host: Moment) {
    let wall = ClusterClock.bounded(host.wallMilliseconds)
    let start = max(wall, ClusterClock.bounded(latestStored))
    own = SteadyClock(milliseconds: start, at: host.instant)
    common = own
    reviewDue = host.instant
    let isAway = latestStored > 0 && wall > latestStored + ClusterClock.absenceMilliseconds
    if isAway { doubtEnds = host.instant + ClusterClock.patience }
  }

  // MARK: The time

  /// Takes what the host's clocks show; gives the time, and what is to be told of the own clock.
  package mutating func read(_ host: Moment) -> Moment {
    let now = host.instant
    let wall = ClusterClock.bounded(host.wallMilliseconds)
    let expected = own.reading(at: now)
    let told = own.follow(wall, at: now)
    let jump = Int64(told) - Int64(expected)
    if jump >= ClusterClock.jumpMilliseconds {
      shiftHeard(by: jump)
      if hearsMajority { difference -= jump }
    }
    let time = common.follow(ClusterClock.sum(told, difference), at: now)
    hostOffset = Int64(wall) - Int64(time)
    if let end = doubtEnds, end <= now { doubtEnds = nil }
    return Moment(instant: now, wallMilliseconds: time, toldMilliseconds: told)
  }

  /// The time in milliseconds since 1970, for who only looks. A jump of the host's clock shows once
  /// `read` has judged it.
  package func time(at host: Moment) -> UInt64 {
    let told = own.reading(at: host.instant)
    let wall = ClusterClock.bounded(host.wallMilliseconds)
    return max(
      common.reading(at: host.instant),
      ClusterClock.sum(hearsMajority ? told : max(told, wall), difference))
  }

  // MARK: Others' clocks

  /// Takes what another node tells of its clock.
  package mutating func hear(_ milliseconds: UInt64, from node: NodeID, at host: Moment) {
    let told = read(host).toldMilliseconds
    var words = heard[node] ?? []
    let word = Int64(ClusterClock.bounded(milliseconds)) - Int64(told)
    if words.count == ClusterClock.wordsMax { words.removeFirst() }
    if let last = words.last, last - word > ClusterClock.delayMilliseconds { words.removeAll() }
    words.append(word)
    heard[node] = words
    if !hearsMajority { reviewDue = host.instant }
  }

  /// Forgets what a node told: its process may be another one now.
  package mutating func forget(_ node: NodeID) { heard[node] = nil }

  /// Whether it is time to look at all clocks.
  package func isReviewDue(at now: Instant) -> Bool { reviewDue <= now }

  /// Takes the median of the clocks of those voters that live. There is more than one set of voters
  /// while they change; a majority of each is wanted.
  package mutating func review(
    _ voterSets: [[NodeID]], living: [NodeID], node: NodeID, at host: Moment
  ) {
    reviewDue = host.instant + ClusterClock.reviewPeriod
    let now = read(host)
    var clocks = SortedMap<NodeID, Int64>()
    hearsMajority = true
    for voters in voterSets {
      var count = 0
      for voter in voters {
        let told = living.contains(voter) ? heard[voter]?.max() : nil
        guard let told = voter == node ? 0 : told else { continue }
        clocks[voter] = told
        count += 1
      }
      if count <= voters.count / 2 { hearsMajority = false }
    }
    if !hearsMajority { earlierSince = nil }
    if hearsMajority {
      // Of two in the middle the earlier one: what is stamped too late cannot be taken back.
      let sorted = clocks.entries.map(\.value).sorted()
      let median = sorted[(sorted.count - 1) / 2]
      if isBelieved(median, now) {
        doubtEnds = nil
        difference = median
        hasAgreed = true
        agree(host, now)
      }
    }
    judgeHost(at: host.instant)
  }

  /// Whether the clock may go by a difference at once: one that turns it back must last (T1),
  /// unless it is the first.
  private mutating func isBelieved(_ difference: Int64, _ now: Moment) -> Bool {
    let time = ClusterClock.sum(now.toldMilliseconds, difference)
    let tolerance = ClusterClock.toleranceMilliseconds
    guard hasAgreed, Int64(now.wallMilliseconds) - Int64(time) > tolerance else {
      earlierSince = nil
      return true
    }
    let since = earlierSince ?? now.instant
    earlierSince = since
    // What is stamped now might have to wait at others until its time has come.
    doubtEnds = since + ClusterClock.returnSpan
    guard now.instant.since(since) >= ClusterClock.returnSpan else { return false }
    earlierSince = nil
    return true
  }

  /// Brings both clocks of this node near the median (T1, T3).
  private mutating func agree(_ host: Moment, _ now: Moment) {
    let tolerance = ClusterClock.toleranceMilliseconds
    let time = ClusterClock.sum(now.toldMilliseconds, difference)
    if Int64(now.wallMilliseconds) - Int64(time) > tolerance {
      common = SteadyClock(milliseconds: time, at: now.instant)
    }
    if difference > tolerance {
      moveOwn(to: ClusterClock.sum(time, -tolerance), from: now)
    } else if difference < -tolerance {
      moveOwn(to: max(time, ClusterClock.bounded(host.wallMilliseconds)), from: now)
    }
  }

  private mutating func moveOwn(to milliseconds: UInt64, from now: Moment) {
    let step = Int64(milliseconds) - Int64(now.toldMilliseconds)
    guard step != 0 else { return }
    own = SteadyClock(milliseconds: milliseconds, at: now.instant)
    shiftHeard(by: step)
    difference -= step
  }

  /// Keeps what others told where it was while the own clock moves.
  private mutating func shiftHeard(by step: Int64) {
    for node in heard.entries.map(\.key) { heard[node] = heard[node]?.map { $0 - step } }
  }

  private mutating func judgeHost(at now: Instant) {
    guard isHostOff != (abs(hostOffset) > ClusterClock.toleranceMilliseconds) else {
      changedSince = nil
      return
    }
    let since = changedSince ?? now
    changedSince = since
    guard now.since(since) >= ClusterClock.verdictSpan else { return }
    isHostOff.toggle()
    changedSince = nil
  }

  // MARK: Numbers from outside

  private static func bounded(_ milliseconds: UInt64) -> UInt64 {
    min(milliseconds, millisecondsMax)
  }

  /// Both are bounded, so that this cannot overflow.
  private static func sum(_ milliseconds: UInt64, _ difference: Int64) -> UInt64 {
    UInt64(max(0, Int64(milliseconds) + difference))
  }
}
