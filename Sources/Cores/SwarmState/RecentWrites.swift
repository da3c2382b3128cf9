internal import Operations
internal import Records

/// A sliding-window count of each agent's operations in the last minute, across all lanes. It uses
/// their stamps, so nodes with the same lanes have the same counts.
///
/// Each five-second bucket has its own table, which is dropped as a whole: an operation costs one
/// lookup, and an idle agent uses no memory after a minute. The current bucket and the previous
/// eleven count, so the window is 55 to 60 seconds. One more bucket is kept for lanes whose clocks
/// are ahead; operations that arrive over a minute late are not counted.
///
/// Nothing is counted without a rate limit.
package struct RecentWrites: Sendable {
  static let bucketMilliseconds: UInt64 = 5_000
  /// The number of buckets in the window, excluding the future one.
  static let bucketsPerMinute = 12
  /// The maximum number of agents per bucket; writes of further agents are not counted.
  package static let writersMax = 65_536

  /// The rate limit for an agent without a track record; 0 means unlimited.
  package private(set) var perMinute: UInt64 = 0
  /// The number of the first bucket, counted from the Unix epoch.
  private var firstBucket: UInt64 = 0
  /// Used only for lookup. Empty without a rate limit.
  private var buckets: [[AgentID: UInt32]] = []

  /// Sets the rate limit; 0 disables it.
  package mutating func limit(to perMinute: UInt64) {
    self.perMinute = perMinute
    if perMinute == 0 { buckets = [] }
  }

  /// Drops the buckets that have expired at a time, in Unix milliseconds.
  package mutating func advance(to milliseconds: UInt64) {
    guard perMinute > 0 else { return }
    let oldest = RecentWrites.oldestBucket(at: milliseconds)
    guard oldest != firstBucket || buckets.isEmpty else { return }
    if oldest > firstBucket, oldest - firstBucket < UInt64(buckets.count) {
      buckets.removeFirst(Int(oldest - firstBucket))
    } else {
      // The clock goes back only if it was wrong, and then so were the stamps.
      buckets = []
    }
    firstBucket = oldest
    while buckets.count <= RecentWrites.bucketsPerMinute { buckets.append([:]) }
  }

  /// Counts an operation that was applied.
  mutating func count(_ operation: SwarmOperation, at time: HybridTime) {
    guard perMinute > 0 else { return }
    guard let writer = operation.writer,
      let bucket = index(of: RecentWrites.bucket(at: time.milliseconds)),
      buckets[bucket].count < RecentWrites.writersMax || buckets[bucket][writer] != nil
    else { return }
    // Cannot overflow: no node applies 2^32 operations in a minute.
    buckets[bucket][writer, default: 0] += 1
  }

  /// Returns an agent's write counts by bucket, oldest first; the current bucket is second to last.
  func counts(of agent: AgentID, at milliseconds: UInt64) -> [UInt64] {
    let oldest = RecentWrites.oldestBucket(at: milliseconds)
    return (0...UInt64(RecentWrites.bucketsPerMinute)).map { bucket in
      index(of: oldest + bucket).flatMap { buckets[$0][agent] }.map(UInt64.init) ?? 0
    }
  }

  private func index(of bucket: UInt64) -> Int? {
    bucket >= firstBucket && bucket - firstBucket < UInt64(buckets.count)
      ? Int(bucket - firstBucket) : nil
  }

  private static func bucket(at milliseconds: UInt64) -> UInt64 {
    milliseconds / bucketMilliseconds
  }

  /// Returns the first bucket in the window at a time.
  static func oldestBucket(at milliseconds: UInt64) -> UInt64 {
    let pastBuckets = UInt64(bucketsPerMinute - 1)
    return max(bucket(at: milliseconds), pastBuckets) - pastBuckets
  }
}
