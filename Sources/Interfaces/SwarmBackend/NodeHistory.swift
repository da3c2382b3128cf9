package import Primitives
package import Records

/// A node's requests, finality and leader changes over the last hour, for charts.
///
/// It is in memory only. A sample is closed by the next event or read, so an idle node needs no
/// timer for it.
package final class NodeHistory {
  /// The time that one sample covers.
  package static let intervalSeconds: UInt64 = 5
  /// The number of samples that are kept.
  package static let samplesMax = 720
  /// The number of leader changes that are kept.
  package static let leadersMax = 50

  /// Four buckets for each doubling, up to 2^31 microseconds.
  private static let bucketCount = 124

  /// The statistics of one interval.
  package struct Sample {
    package var requests: UInt64 = 0
    package var errors: UInt64 = 0
    package var p50Microseconds: UInt64?
    package var p99Microseconds: UInt64?
    package var blocks: UInt64 = 0
    package var finalitySumMilliseconds: UInt64 = 0
  }

  /// A change of the Raft leader.
  package struct LeaderChange {
    package let at: Instant
    package let leader: NodeID?
    package let term: UInt64
  }

  package private(set) var leaders: [LeaderChange] = []
  private var pastSamples: [Sample] = []
  private var currentSample = Sample()
  private var sampleStart: Instant
  private var latencies = [UInt32](repeating: 0, count: bucketCount)

  /// Begins the first sample.
  package init(at now: Instant) { sampleStart = now }

  /// Counts a response.
  package func countRequest(status: Int, microseconds: UInt64, at now: Instant) {
    advance(to: now)
    currentSample.requests += 1
    if status >= 500 { currentSample.errors += 1 }
    let clamped = min(max(microseconds, 4), 1 << 31 - 1)
    let exponent = 63 - clamped.leadingZeroBitCount
    latencies[4 * exponent + Int(clamped >> (exponent - 2) & 3)] += 1
  }

  /// Counts a block with its latency from proposal to finality.
  package func countBlock(milliseconds: UInt64, at now: Instant) {
    advance(to: now)
    currentSample.blocks += 1
    currentSample.finalitySumMilliseconds += milliseconds
  }

  /// Records a leader change.
  package func record(leader: NodeID?, term: UInt64, at now: Instant) {
    leaders = leaders.suffix(Self.leadersMax - 1) + [.init(at: now, leader: leader, term: term)]
  }

  /// The complete samples without gaps, the oldest first, each with the time at which it ended.
  package func samples(at now: Instant) -> [(end: Instant, sample: Sample)] {
    advance(to: now)
    return pastSamples.enumerated().map { index, sample in
      let age = TimeSpan.seconds(UInt64(pastSamples.count - 1 - index) * Self.intervalSeconds)
      return (Instant(nanoseconds: sampleStart.nanoseconds - age.nanoseconds), sample)
    }
  }

  private func advance(to now: Instant) {
    let intervals = now.since(sampleStart).nanoseconds / (Self.intervalSeconds * 1_000_000_000)
    guard intervals > 0 else { return }
    currentSample.p50Microseconds = percentile(50)
    currentSample.p99Microseconds = percentile(99)
    pastSamples.append(currentSample)
    pastSamples += repeatElement(Sample(), count: min(Int(intervals - 1), Self.samplesMax))
    pastSamples.removeFirst(max(0, pastSamples.count - Self.samplesMax))
    currentSample = Sample()
    sampleStart = sampleStart + .seconds(intervals * Self.intervalSeconds)
    for bucket in latencies.indices { latencies[bucket] = 0 }
  }

  /// Estimates a percentile as the midpoint of its bucket, with a relative error of at most 1/8.
  private func percentile(_ percent: UInt64) -> UInt64? {
    var remaining = (currentSample.requests * percent + 99) / 100
    for (bucket, count) in latencies.enumerated() where count > 0 {
      guard remaining > count else { return UInt64(9 + 2 * (bucket % 4)) << (bucket / 4) / 8 }
      remaining -= UInt64(count)
    }
    return nil
  }
}
