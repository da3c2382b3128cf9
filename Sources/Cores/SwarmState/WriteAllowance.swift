internal import AnswerCore
package import Records

/// An agent's per-minute write rate limit, its basis, and the current usage.
package struct WriteAllowance: Hashable, Sendable {
  /// The accuracy above which an agent's limit doubles.
  package static let trustedMillionths: UInt32 = 800_000

  /// The configured limit for an agent without a track record.
  package let perMinute: UInt64
  /// A lower bound on the agent's accuracy, in millionths.
  package let accuracyBound: UInt32
  /// The number of writes in the current window.
  package let writeCount: UInt64
  /// The Unix time at which another write is allowed; not in the future while under the limit.
  package let retryAtMilliseconds: UInt64

  /// The maximum writes per window: one to five times the configured limit, doubled for an agent
  /// with a very good track record.
  package var limit: UInt64 { WriteAllowance.limit(perMinute, accuracyBound) }

  /// The number of writes still allowed.
  package var remaining: Int { Int(clamping: limit - min(limit, writeCount)) }

  private static func limit(_ perMinute: UInt64, _ accuracyBound: UInt32) -> UInt64 {
    let limit = perMinute * (1_000_000 + 4 * UInt64(accuracyBound)) / 1_000_000
    return accuracyBound > trustedMillionths ? 2 * limit : limit
  }

  /// Computes the allowance from the per-bucket counts that `RecentWrites.counts` returns.
  init(perMinute: UInt64, accuracyBound: UInt32, counts: [UInt64], at milliseconds: UInt64) {
    precondition(perMinute > 0, "an allowance of zero")
    self.perMinute = perMinute
    self.accuracyBound = accuracyBound
    writeCount = counts.reduce(0, +)
    let limit = WriteAllowance.limit(perMinute, accuracyBound)
    var writesInWindow = writeCount
    var oldest = RecentWrites.oldestBucket(at: milliseconds)
    for count in counts {
      guard writesInWindow >= limit else { break }
      writesInWindow -= count
      oldest += 1
    }
    // The bucket before `oldest` expires when the twelfth bucket after it begins.
    let bucket = oldest + UInt64(RecentWrites.bucketsPerMinute - 1)
    retryAtMilliseconds = bucket * RecentWrites.bucketMilliseconds
  }
}

extension LiveTables {
  /// Returns an agent's allowance at a time, in Unix milliseconds; `nil` if unlimited. `queued` is
  /// the number of its operations that are not applied yet.
  package func writeAllowance(
    of agent: AgentID, queued: Int = 0, at milliseconds: UInt64
  ) -> WriteAllowance? {
    guard recentWrites.perMinute > 0 else { return nil }
    var counts = recentWrites.counts(of: agent, at: milliseconds)
    counts[RecentWrites.bucketsPerMinute - 1] += UInt64(queued)
    let score = score(agent)
    return WriteAllowance(
      perMinute: recentWrites.perMinute,
      accuracyBound: AccuracyBound.millionths(
        correct: score?.correct ?? 0, resolved: score?.resolvedAnswers ?? 0),
      counts: counts, at: milliseconds)
  }
}
