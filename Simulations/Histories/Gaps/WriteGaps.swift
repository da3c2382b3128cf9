/// The intervals without a successful write at one consistency level.
///
/// A *pause* is the time between consecutive successful responses, or between one and the start or
/// end of the run. An *outage* is the time from a fault to the next success: the unavailability
/// that a writer sees.
package struct WriteGaps: Equatable, Sendable {
  /// An interval without a successful write.
  package struct Gap: Equatable, Sendable {
    /// The last success or the fault before it, in nanoseconds.
    package let start: UInt64
    /// The success that ended it, or the end of the run.
    package let end: UInt64
    /// The number of writes attempted during the gap.
    package let attempts: Int
    /// Whether a success ended it.
    package let isClosed: Bool

    package var nanoseconds: UInt64 { end - start }
  }

  /// The capacity of `longestPauses`.
  package static let longestMax = 20

  package let tier: WriteTier
  /// Writes that were acknowledged.
  package let acknowledged: Int
  /// Writes whose outcome is unknown.
  package let unknown: Int
  /// Writes that were refused.
  package let refused: Int
  /// The longest pauses, in chronological order.
  package let longestPauses: [Gap]
  /// The median pause in nanoseconds; 0 if there are none.
  package let pauseMedian: UInt64
  package let pauseMax: UInt64
  /// One outage per fault, in the order of the faults.
  package let outages: [Gap]
  /// The median outage in nanoseconds; 0 if there are none.
  package let outageMedian: UInt64
  package let outageMax: UInt64

  /// Measures one level from `start` to `end`, ignoring attempts at other levels.
  package init(
    of tier: WriteTier, in attempts: [WriteAttempt], faults: [UInt64] = [], from start: UInt64,
    to end: UInt64
  ) {
    precondition(start <= end, "a run from \(start) to \(end)")
    let matching = attempts.filter { $0.tier == tier }
    self.tier = tier
    acknowledged = matching.count { $0.outcome == .acknowledged }
    unknown = matching.count { $0.outcome == .unknown }
    refused = matching.count { $0.outcome == .refused }
    let times = AttemptTimes(matching, from: start, to: end)
    let pauses = times.pauses()
    longestPauses =
      pauses.sorted { ($1.nanoseconds, $0.start) < ($0.nanoseconds, $1.start) }
      .prefix(Self.longestMax).sorted { $0.start < $1.start }
    pauseMedian = Self.median(pauses)
    pauseMax = pauses.lazy.map(\.nanoseconds).max() ?? 0
    outages = faults.sorted().filter { $0 >= start && $0 < end }.map(times.outage)
    outageMedian = Self.median(outages)
    outageMax = outages.lazy.map(\.nanoseconds).max() ?? 0
  }

  /// Measures every level that has attempts.
  package static func ofAllTiers(
    in attempts: [WriteAttempt], faults: [UInt64] = [], from start: UInt64, to end: UInt64
  ) -> [WriteGaps] {
    WriteTier.allCases.filter { tier in attempts.contains { $0.tier == tier } }
      .map { WriteGaps(of: $0, in: attempts, faults: faults, from: start, to: end) }
  }

  /// Returns the median length; for an even count, the mean of the middle two.
  private static func median(_ gaps: [Gap]) -> UInt64 {
    let lengths = gaps.map(\.nanoseconds).sorted()
    guard !lengths.isEmpty else { return 0 }
    let high = lengths[lengths.count / 2]
    guard lengths.count % 2 == 0 else { return high }
    let low = lengths[lengths.count / 2 - 1]
    return low + (high - low) / 2
  }
}

/// The sorted call and success times of one consistency level.
private struct AttemptTimes {
  let calls: [UInt64]
  let successes: [UInt64]
  let start: UInt64
  let end: UInt64

  init(_ attempts: [WriteAttempt], from start: UInt64, to end: UInt64) {
    calls = attempts.map(\.call).sorted()
    successes =
      attempts.compactMap { $0.outcome == .acknowledged ? $0.returned : nil }
      .filter { $0 >= start && $0 <= end }.sorted()
    self.start = start
    self.end = end
  }

  func pauses() -> [WriteGaps.Gap] {
    var pauses: [WriteGaps.Gap] = []
    pauses.reserveCapacity(successes.count + 1)
    var last = start
    for success in successes {
      pauses.append(gap(from: last, to: success, isClosed: true))
      last = success
    }
    if last < end { pauses.append(gap(from: last, to: end, isClosed: false)) }
    return pauses
  }

  func outage(from fault: UInt64) -> WriteGaps.Gap {
    let next = first(successes, notBelow: fault)
    let isClosed = next < successes.count
    return gap(from: fault, to: isClosed ? successes[next] : end, isClosed: isClosed)
  }

  private func gap(from start: UInt64, to end: UInt64, isClosed: Bool) -> WriteGaps.Gap {
    let attempts = first(calls, notBelow: end) - first(calls, notBelow: start)
    return WriteGaps.Gap(start: start, end: end, attempts: attempts, isClosed: isClosed)
  }

  private func first(_ instants: [UInt64], notBelow bound: UInt64) -> Int {
    var (low, high) = (0, instants.count)
    while low < high {
      let middle = (low + high) / 2
      if instants[middle] < bound { low = middle + 1 } else { high = middle }
    }
    return low
  }
}
