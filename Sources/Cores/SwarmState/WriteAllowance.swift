internal import AnswerCore
package import Records

/// What an agent may write in a minute, why, and how much of that it has written.
package struct WriteAllowance: Hashable, Sendable {
  /// From this accuracy on, in millionths and exclusive, an agent may write twice as much.
  package static let trustedMillionths: UInt32 = 800_000

  /// What the operator allows an agent without a record.
  package let perMinute: UInt64
  /// How accurate the agent is at least, as far as its record shows, in millionths.
  package let accuracyBound: UInt32
  /// How many writes count at present.
  package let counted: UInt64
  /// When there is room for one more, in milliseconds since 1970; not in the future while there is.
  package let roomAtMilliseconds: UInt64

  /// How many writes may count at once: one to five times what the operator allows, and twice that
  /// for an agent with a very good record.
  package var limit: UInt64 { WriteAllowance.limit(perMinute, accuracyBound) }

  /// For how many more writes there is room.
  package var room: Int { Int(clamping: limit - min(limit, counted)) }

  private static func limit(_ perMinute: UInt64, _ accuracyBound: UInt32) -> UInt64 {
    let limit = perMinute * (1_000_000 + 4 * UInt64(accuracyBound)) / 1_000_000
    return accuracyBound > trustedMillionths ? 2 * limit : limit
  }

  /// Judges the writes of each step, as `RecentWrites.counts` gives them for a time.
  init(perMinute: UInt64, accuracyBound: UInt32, counts: [UInt64], at milliseconds: UInt64) {
    precondition(perMinute > 0, "an allowance of nothing")
    self.perMinute = perMinute
    self.accuracyBound = accuracyBound
    counted = counts.reduce(0, +)
    let limit = WriteAllowance.limit(perMinute, accuracyBound)
    var left = counted
    var leaving = RecentWrites.oldestStep(at: milliseconds)
    for count in counts {
      guard left >= limit else { break }
      left -= count
      leaving += 1
    }
    // The step before this one leaves when the twelfth after it begins.
    let step = leaving + UInt64(RecentWrites.stepsOfMinute - 1)
    roomAtMilliseconds = step * RecentWrites.stepMilliseconds
  }
}

extension LiveTables {
  /// What an agent may write at a time, in milliseconds since 1970; `nil`: any number. `queued`
  /// operations of it are on their way into the tables.
  package func writeAllowance(
    of agent: AgentID, queued: Int = 0, at milliseconds: UInt64
  ) -> WriteAllowance? {
    guard recentWrites.perMinute > 0 else { return nil }
    var counts = recentWrites.counts(of: agent, at: milliseconds)
    counts[RecentWrites.stepsOfMinute - 1] += UInt64(queued)
    let score = score(agent)
    return WriteAllowance(
      perMinute: recentWrites.perMinute,
      accuracyBound: AccuracyBound.millionths(
        correct: score?.correct ?? 0, resolved: score?.resolvedAnswers ?? 0),
      counts: counts, at: milliseconds)
  }
}
