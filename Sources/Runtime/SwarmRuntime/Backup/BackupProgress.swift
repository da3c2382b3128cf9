/// How a node's archives stand: when the next look is due, up to when what was written is in one,
/// and what went wrong. Time is an argument, in milliseconds since 1970.
package struct BackupProgress: Sendable {
  /// Intervals that may pass until an archive is late.
  private static let intervalsMax: UInt64 = 3

  private let everyMilliseconds: UInt64
  private let startedMilliseconds: UInt64
  /// When it was last looked for what is new.
  private var lookedMilliseconds: UInt64?
  /// Whatever was written until then is in an archive, if there is one.
  private var coveredMilliseconds: UInt64?
  /// Why the last archive was not made.
  private var failure: String?
  /// Why the last archives were not copied elsewhere.
  package var copyFailure: String?

  /// Begins when the node does, with an interval between two archives.
  package init(everySeconds: Int, at now: UInt64) {
    everyMilliseconds = UInt64(everySeconds) * 1_000
    startedMilliseconds = now
  }

  /// Whether it is time to look for what is new.
  package func isDue(at now: UInt64) -> Bool {
    guard let lookedMilliseconds else { return true }
    return BackupPlan.hasPassed(everyMilliseconds, since: lookedMilliseconds, at: now)
  }

  /// Takes note that all that was final at `now` is in an archive, and of how long something had
  /// waited then to become final.
  package mutating func noteCovered(at now: UInt64, waitedMilliseconds: UInt64) {
    lookedMilliseconds = now
    coveredMilliseconds = now - min(now, waitedMilliseconds)
    failure = nil
  }

  /// Takes note of an archive of an earlier run that is too young for another one.
  package mutating func noteFound(madeMilliseconds: UInt64) {
    lookedMilliseconds = madeMilliseconds
    coveredMilliseconds = madeMilliseconds
    failure = nil
  }

  /// Takes note that no archive could be made.
  package mutating func note(failure: String, at now: UInt64) {
    lookedMilliseconds = now
    self.failure = failure
  }

  /// For how long things have been written of which no archive has everything.
  package func ageMilliseconds(at now: UInt64) -> UInt64 {
    let since = coveredMilliseconds ?? startedMilliseconds
    return now - min(now, since)
  }

  /// Why an operator should look, if that is so.
  package func lateness(at now: UInt64) -> String? {
    if let copyFailure { return "the backup copy command failed: \(copyFailure)" }
    // Who was away for long makes an archive first.
    let since = max(coveredMilliseconds ?? startedMilliseconds, startedMilliseconds)
    let age = now - min(now, since)
    guard age >= BackupProgress.intervalsMax * everyMilliseconds else { return nil }
    let cause = failure ?? "writes are not being finalized, or the backup is slow"
    return "writes of the last \(age / 1_000) s are not backed up: \(cause)"
  }
}
