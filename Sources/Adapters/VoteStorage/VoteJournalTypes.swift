package import Journal
package import Platform
package import Primitives

/// The limits and sizes of a vote journal.
package struct VoteJournalOptions: Sendable {
  /// Steps that may wait for the thread that writes.
  package var queuedStepsMax = 4_096
  /// Bytes that may wait. A step is taken whenever fewer wait.
  package var queuedBytesMax = 32 * 1_048_576
  /// The size of each of the two files when it is made, in bytes: a multiple of 4,096. A file that
  /// is full grows by as much.
  package var fileBytes = 4 * 1_048_576
  /// The size beyond which a file does not grow: the journal fails, as on a full disk.
  package var fileBytesMax = 256 * 1_048_576
  /// Where writes wait when the disk is full; without it they fail, and the journal with them.
  package var reserve: DiskReserve?
  /// Decides on each operation that changes files before it is carried out; for tests of crashes
  /// and full disks.
  package var interception: FileInterception?

  package init() {}

  /// Refuses sizes that cannot work.
  func check() {
    precondition(
      fileBytes >= 4 * DiskBlock.byteCount && fileBytes.isMultiple(of: DiskBlock.byteCount)
        && fileBytesMax >= fileBytes, "files of \(fileBytes) to \(fileBytesMax) bytes")
  }
}

/// The content of a vote journal when it was opened.
package struct VoteRecovery: Hashable, Sendable {
  /// The records since the last checkpoint, its own first.
  package let records: [[UInt8]]
  /// Whether the key has signed for this chain and what it signed is lost: it must not vote before
  /// others have told it what it may have signed.
  package let isAmnesiac: Bool

  /// Joins the parts; a new journal holds nothing.
  package init(records: [[UInt8]] = [], isAmnesiac: Bool = false) {
    self.records = records
    self.isAmnesiac = isAmnesiac
  }
}

/// The work of a vote journal since it was opened.
package struct VoteJournalStatistics: Hashable, Sendable {
  package internal(set) var queue = GroupStatistics()
  package internal(set) var syncs = SyncStatistics()
  package internal(set) var checkpoints: UInt64 = 0
  /// Bytes of the current file that are in use: the owner makes a checkpoint when it is many.
  package internal(set) var usedBytes = 0
}

extension VoteJournalStatistics: MetricSource {
  package static let metrics: Metrics<VoteJournalStatistics> = [
    "swarmoracle_votes_steps_total": Metric("Vote journal steps made durable.", \.queue.steps),
    "swarmoracle_votes_groups_total": Metric("Group commits of the vote journal.", \.queue.groups),
    "swarmoracle_votes_checkpoints_total": Metric(
      "Checkpoints of the vote journal.", \.checkpoints),
    "swarmoracle_votes_sync_nanoseconds_total": Metric(
      "Total time spent in disk syncs of the vote journal.", \.syncs.nanoseconds),
    "swarmoracle_votes_syncs_total": Metric(
      "Disk syncs of the vote journal.", \.syncs.count),
    "swarmoracle_votes_queued_steps": Metric(
      "Vote journal steps queued for the disk.", \.queue.queuedSteps),
    "swarmoracle_votes_used_bytes": Metric("Bytes in use in the vote journal file.", \.usedBytes),
  ]
}
