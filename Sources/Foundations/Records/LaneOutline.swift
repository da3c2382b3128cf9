internal import Primitives

/// What is kept in memory of the bundles of a lane after its base: next to nothing of most.
///
/// Of the latest bundles the times of their last operations, which say how old they are, and the
/// first words of their digests, which tell another bundle in their place; of earlier ones one time
/// in `step`. What is asked beyond that is on the disk.
package struct LaneOutline: Sendable {
  /// Of so many earlier bundles one time is kept.
  package static let step = 1_024
  /// So many of the latest bundles are kept whole, and up to twice as many.
  package static let recentMin = 4 * step

  /// The bundle after which the lane is held.
  package private(set) var base: UInt64
  /// The last bundle.
  package private(set) var last: UInt64
  /// Times of bundles whose numbers are multiples of `step`, without gaps up to the recent ones.
  private var times = Tail<HybridTime>()
  /// The first of the recent bundles.
  private var firstRecent: UInt64
  private var recent: [(time: HybridTime, mark: UInt64)] = []

  /// The outline of a lane that is held after `base` and holds nothing yet.
  package init(base: UInt64 = 0) {
    self.base = base
    last = base
    firstRecent = base + 1
  }

  /// The outline of a lane that holds bundles after `base` up to `last`, none of them recent.
  /// `time` is asked for the times that are kept; what follows is to be appended.
  package init<Failure>(
    base: UInt64, earlierUpTo last: UInt64, time: (UInt64) throws(Failure) -> HybridTime
  ) throws(Failure) {
    self.init(base: base)
    let step = UInt64(LaneOutline.step)
    var number = (base / step + 1) * step
    while number <= last {
      times.append(try time(number))
      number += step
    }
    self.last = last
    firstRecent = last + 1
  }

  /// The outline of a lane that holds these bundles after `base`.
  package init(base: UInt64, of bundles: some Sequence<SignedBundle>) {
    self.init(base: base)
    for bundle in bundles {
      append(bundle.header.lastTime, mark: bundle.digest.words.0)
      if isFull { thin() }
    }
  }

  /// How many bundles are held.
  package var count: UInt64 { last - base }

  /// Whether the recent bundles are so many that half of them should go.
  package var isFull: Bool { recent.count >= 2 * LaneOutline.recentMin }

  /// Takes note of the bundle that follows the last one.
  package mutating func append(_ time: HybridTime, mark: UInt64) {
    recent.append((time, mark))
    last += 1
  }

  /// Forgets the earlier half of the recent bundles but for a few of their times.
  package mutating func thin() {
    let count = recent.count - LaneOutline.recentMin
    precondition(count > 0, "\(recent.count) recent bundles are to be half as many")
    for offset in 0..<count
    where (firstRecent + UInt64(offset)).isMultiple(of: UInt64(LaneOutline.step)) {
      times.append(recent[offset].time)
    }
    recent = Array(recent[count...])
    firstRecent += UInt64(count)
  }

  /// The first word of the digest of a bundle; `nil` when only the disk knows.
  package func mark(of number: UInt64) -> UInt64? {
    guard number >= firstRecent, number <= last else { return nil }
    return recent[Int(number - firstRecent)].mark
  }

  /// A late bundle of those up to `end` whose operations are not later than `time`: the latest one,
  /// or up to `step` before it; the base when there is none. Times ascend along a lane.
  package func last(notAfter time: HybridTime, upTo end: UInt64) -> UInt64 {
    let end = min(end, last)
    if end >= firstRecent, let first = recent.first, first.time <= time {
      return firstRecent - 1
        + UInt64((0..<Int(end - firstRecent) + 1).partitionPoint { recent[$0].time <= time })
    }
    let step = UInt64(LaneOutline.step)
    let before = base / step
    let known = min(times.count, Int(end / step - min(before, end / step)))
    let count = (0..<known).partitionPoint { times[$0] <= time }
    return count == 0 ? base : (before + UInt64(count)) * step
  }

  /// Lets go of everything up to a bundle.
  package mutating func moveBase(to number: UInt64) {
    precondition(
      number >= base && number <= last, "the bundles \(base) to \(last) are to begin at \(number)")
    let step = UInt64(LaneOutline.step)
    times.removeFirst(min(times.count, Int(number / step - base / step)))
    base = number
    guard number >= firstRecent else { return }
    recent = Array(recent[Int(number - firstRecent + 1)...])
    firstRecent = number + 1
  }
}
