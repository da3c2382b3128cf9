/// The state of a node's scheduled backups: the next due time, the recovery point and any failures.
/// Time is an argument, in Unix milliseconds.
package struct BackupProgress: Sendable {
  /// The number of intervals after which a backup is overdue.
  private static let intervalsMax: UInt64 = 3
  /// The delay after a first failure. A node that has just joined cannot back up for a moment.
  private static let retryMillisecondsMin: UInt64 = 2_000

  private let intervalMilliseconds: UInt64
  private let startedMilliseconds: UInt64
  private var lastRunMilliseconds: UInt64?
  /// The delay after the last failure, which doubles up to the interval.
  private var retryMilliseconds: UInt64 = 0
  /// The recovery point: all writes up to this time are archived.
  private(set) var coveredMilliseconds: UInt64?
  /// The error of the last backup.
  private(set) var failure: String?
  /// The error of the last copy command.
  package var copyFailure: String?

  /// Starts tracking at node startup.
  package init(everySeconds: Int, at now: UInt64) {
    intervalMilliseconds = UInt64(everySeconds) * 1_000
    startedMilliseconds = now
  }

  /// Whether the next run is due.
  package func isDue(at now: UInt64) -> Bool {
    guard let lastRunMilliseconds else { return true }
    let delay = failure == nil ? intervalMilliseconds : retryMilliseconds
    return BackupPlan.hasPassed(delay, since: lastRunMilliseconds, at: now)
  }

  /// Records that everything that the node held at `now` is archived.
  package mutating func recordSuccess(at now: UInt64) {
    lastRunMilliseconds = now
    coveredMilliseconds = now
    failure = nil
  }

  /// Records a recent archive from an earlier run, which postpones the next one.
  package mutating func recordExisting(createdMilliseconds: UInt64) {
    lastRunMilliseconds = createdMilliseconds
    coveredMilliseconds = createdMilliseconds
    failure = nil
  }

  /// Records a failed backup, and the time of the newest archive, which may precede a restart.
  package mutating func record(failure: String, at now: UInt64, newestMilliseconds: UInt64? = nil) {
    coveredMilliseconds = coveredMilliseconds ?? newestMilliseconds
    lastRunMilliseconds = now
    let delay = self.failure == nil ? Self.retryMillisecondsMin : 2 * retryMilliseconds
    retryMilliseconds = min(delay, intervalMilliseconds)
    self.failure = failure
  }

  /// Returns the time since the recovery point.
  package func ageMilliseconds(at now: UInt64) -> UInt64 {
    let since = coveredMilliseconds ?? startedMilliseconds
    return now - min(now, since)
  }

  /// Returns the reason to alert the operator, if any.
  package func overdueReason(at now: UInt64) -> String? {
    if let copyFailure { return "the backup copy command failed: \(copyFailure)" }
    // After a long downtime, give the node time to make a backup first.
    let since = max(coveredMilliseconds ?? startedMilliseconds, startedMilliseconds)
    let age = now - min(now, since)
    guard age >= BackupProgress.intervalsMax * intervalMilliseconds else { return nil }
    let cause = failure ?? "the backup is slow"
    return "writes of the last \(age / 1_000) s are not backed up: \(cause)"
  }
}
