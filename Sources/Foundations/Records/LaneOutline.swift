internal import Primitives

/// A sparse in-memory index of a lane's bundles after its base.
///
/// For each recent bundle it keeps the last operation's timestamp, for its age, and a fingerprint
/// (the digest's first word), to detect a different bundle with the same number. For older bundles
/// it keeps one timestamp per `sampleInterval`. Anything else requires a disk read.
package struct LaneOutline: Sendable {
  /// The number of older bundles per sampled timestamp.
  package static let sampleInterval = 1_024
  /// The number of recent bundles that downsampling keeps; up to twice as many accumulate.
  package static let recentMin = 4 * sampleInterval

  /// The number of the last bundle before the retained range.
  package private(set) var base: UInt64
  /// The number of the last bundle.
  package private(set) var last: UInt64
  /// Times of bundles whose numbers are multiples of `sampleInterval`, without gaps up to the
  /// recent ones.
  private var sampledTimes = TrimmableArray<HybridTime>()
  /// The number of the first recent bundle.
  private var firstRecent: UInt64
  private var recent: [(time: HybridTime, mark: UInt64)] = []

  /// Creates an empty outline that starts after `base`.
  package init(base: UInt64 = 0) {
    self.base = base
    last = base
    firstRecent = base + 1
  }

  /// Creates an outline of the bundles after `base` through `last`, none of them recent. Calls
  /// `time` for each sampled bundle; the caller appends later bundles.
  package init<Failure>(
    base: UInt64, sampledThrough last: UInt64, time: (UInt64) throws(Failure) -> HybridTime
  ) throws(Failure) {
    self.init(base: base)
    let sampleInterval = UInt64(LaneOutline.sampleInterval)
    var number = (base / sampleInterval + 1) * sampleInterval
    while number <= last {
      sampledTimes.append(try time(number))
      number += sampleInterval
    }
    self.last = last
    firstRecent = last + 1
  }

  /// The outline of a lane that holds these bundles after `base`.
  package init(base: UInt64, of bundles: some Sequence<SignedBundle>) {
    self.init(base: base)
    for bundle in bundles {
      append(bundle.header.lastTime, fingerprint: bundle.digest.words.0)
      if isFull { downsample() }
    }
  }

  /// The number of retained bundles.
  package var count: UInt64 { last - base }

  /// Whether the recent bundles are due for downsampling.
  package var isFull: Bool { recent.count >= 2 * LaneOutline.recentMin }

  /// Records the next bundle.
  package mutating func append(_ time: HybridTime, fingerprint: UInt64) {
    recent.append((time, fingerprint))
    last += 1
  }

  /// Reduces the older half of the recent bundles to sampled timestamps.
  package mutating func downsample() {
    let count = recent.count - LaneOutline.recentMin
    precondition(count > 0, "\(recent.count) recent bundles are to be half as many")
    for offset in 0..<count
    where (firstRecent + UInt64(offset)).isMultiple(of: UInt64(LaneOutline.sampleInterval)) {
      sampledTimes.append(recent[offset].time)
    }
    recent = Array(recent[count...])
    firstRecent += UInt64(count)
  }

  /// Returns the first word of a bundle's digest; `nil` unless the bundle is recent.
  package func fingerprint(of number: UInt64) -> UInt64? {
    guard number >= firstRecent, number <= last else { return nil }
    return recent[Int(number - firstRecent)].mark
  }

  /// Returns the last bundle up to `end` with no operation after `time`, or the base if there is
  /// none. The result may be up to `sampleInterval` too low. Timestamps ascend along a lane.
  package func last(notAfter time: HybridTime, upTo end: UInt64) -> UInt64 {
    let end = min(end, last)
    if end >= firstRecent, let first = recent.first, first.time <= time {
      return firstRecent - 1
        + UInt64((0..<Int(end - firstRecent) + 1).partitionPoint { recent[$0].time <= time })
    }
    let sampleInterval = UInt64(LaneOutline.sampleInterval)
    let prunedSamples = base / sampleInterval
    let sampleCount = min(
      sampledTimes.count, Int(end / sampleInterval - min(prunedSamples, end / sampleInterval)))
    let count = (0..<sampleCount).partitionPoint { sampledTimes[$0] <= time }
    return count == 0 ? base : (prunedSamples + UInt64(count)) * sampleInterval
  }

  /// Discards all entries through bundle `number`.
  package mutating func moveBase(to number: UInt64) {
    precondition(
      number >= base && number <= last, "the bundles \(base) to \(last) are to begin at \(number)")
    let sampleInterval = UInt64(LaneOutline.sampleInterval)
    sampledTimes.removeFirst(
      min(sampledTimes.count, Int(number / sampleInterval - base / sampleInterval)))
    base = number
    guard number >= firstRecent else { return }
    recent = Array(recent[Int(number - firstRecent + 1)...])
    firstRecent = number + 1
  }
}
