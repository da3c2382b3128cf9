internal import Primitives

/// One consistency level over a whole run: what the agents' calls saw, and how long its probes
/// waited.
///
/// A *pause* is a probe's wait. The *outage* of a fault is the longest pause of its phase.
package struct WriteGaps: Equatable, Sendable {
  /// An interval in which no write that began in it was acknowledged.
  package struct Gap: Equatable, Sendable {
    /// The start of its first probe, in nanoseconds.
    package let start: UInt64
    /// The acknowledgement that ended it, or the end of the run.
    package let end: UInt64
    /// The number of probes that began in it.
    package let attempts: Int
    /// Whether an acknowledgement ended it.
    package let isClosed: Bool

    package var nanoseconds: UInt64 { end - start }
  }

  /// The capacity of `longestPauses`.
  package static let longestMax = 20

  package let tier: WriteTier
  /// Calls that were acknowledged.
  package let acknowledged: Int
  /// Calls whose outcome is unknown.
  package let unknown: Int
  /// Calls that were refused.
  package let refused: Int
  /// The latencies of the acknowledged calls, ascending.
  let latencies: [UInt64]
  /// The longest pauses, in chronological order.
  package let longestPauses: [Gap]
  /// The median pause in nanoseconds; 0 if there are none.
  package let pauseMedian: UInt64
  package let pauseMax: UInt64
  /// The intervals in which no node served the level, in order.
  package let unavailable: [Gap]
  /// One outage per fault, in the order of the faults.
  package let outages: [Gap]
  /// The median outage in nanoseconds; 0 if there are none.
  package let outageMedian: UInt64
  package let outageMax: UInt64
  /// The outage of each phase.
  let phaseOutages: [Gap]
  private let phaseStarts: [UInt64]

  /// Summarizes a level, ignoring calls at other levels. `faults` are instants.
  package init(_ probes: LevelProbes, calls: [WriteAttempt], faults: [UInt64]) {
    let matching = calls.filter { $0.tier == probes.tier }
    tier = probes.tier
    acknowledged = matching.count { $0.outcome == .acknowledged }
    unknown = matching.count { $0.outcome == .unknown }
    refused = matching.count { $0.outcome == .refused }
    latencies = matching.compactMap(\.latency).sorted()
    let pauses = Self.distinctWaits(of: probes.cluster)
    longestPauses =
      pauses.sorted { ($1.wait, $0.start) < ($0.wait, $1.start) }
      .prefix(Self.longestMax).sorted { $0.start < $1.start }.map(probes.gap)
    pauseMedian = Self.median(pauses.map(\.wait))
    pauseMax = pauses.lazy.map(\.wait).max() ?? 0
    unavailable = Self.distinctWaits(of: probes.cluster.filter { $0.status == .unserved })
      .map(probes.gap)
    phaseStarts = probes.phases.map(\.start)
    let byPhase = probes.phases.enumerated().map { index, phase in
      probes.outage(inPhase: index).map(probes.gap)
        ?? Gap(start: phase.start, end: phase.start, attempts: 0, isClosed: true)
    }
    phaseOutages = byPhase
    outages = faults.sorted().filter((probes.phases[0].start..<probes.end).contains)
      .map { byPhase[probes.phase(at: $0)] }
    outageMedian = Self.median(outages.map(\.nanoseconds))
    outageMax = outages.lazy.map(\.nanoseconds).max() ?? 0
  }

  /// Summarizes every level.
  package static func all(_ levels: [LevelProbes], calls: [WriteAttempt], faults: [UInt64])
    -> [WriteGaps]
  {
    levels.map { WriteGaps($0, calls: calls, faults: faults) }
  }

  /// Whether agents wrote at this level, and not only probes.
  package var hasCalls: Bool { acknowledged + unknown + refused > 0 }

  /// Returns the outage of the phase that contains an instant.
  func outage(at instant: UInt64) -> Gap {
    phaseOutages[max(0, phaseStarts.partitionPoint { $0 <= instant } - 1)]
  }

  /// Keeps the first of the samples whose waits end together.
  private static func distinctWaits(of samples: [LevelProbes.Sample]) -> [LevelProbes.Sample] {
    samples.indices.filter { $0 == 0 || samples[$0 - 1].end != samples[$0].end }.map { samples[$0] }
  }

  /// Returns the median; for an even count, the mean of the middle two.
  private static func median(_ values: [UInt64]) -> UInt64 {
    let sorted = values.sorted()
    guard !sorted.isEmpty else { return 0 }
    let high = sorted[sorted.count / 2]
    guard sorted.count % 2 == 0 else { return high }
    let low = sorted[sorted.count / 2 - 1]
    return low + (high - low) / 2
  }
}

extension LevelProbes {
  fileprivate func gap(_ sample: Sample) -> WriteGaps.Gap {
    let first = cluster.partitionPoint { $0.start < sample.start }
    let last = cluster.partitionPoint { $0.start < sample.end }
    return WriteGaps.Gap(
      start: sample.start, end: sample.end, attempts: last - first, isClosed: sample.isClosed)
  }
}
