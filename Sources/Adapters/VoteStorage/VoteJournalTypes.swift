package import Journal
package import Platform
package import Primitives

/// The limits and sizes of a vote journal.
package struct VoteJournalOptions: Sendable {
  /// The maximum number of steps queued for the writer thread.
  package var queuedStepsMax = 4_096
  /// The limit on queued bytes. A step of any size is accepted while the queue is below it.
  package var queuedBytesMax = 32 * 1_048_576
  /// The initial size and growth increment of each of the two files; a multiple of 4,096.
  package var fileBytes = 4 * 1_048_576
  /// The maximum file size; beyond it the journal fails, as on a full disk.
  package var fileBytesMax = 256 * 1_048_576
  /// Lets writes wait for free space when the disk is full; without it the journal fails.
  package var reserve: DiskReserve?
  /// A hook called before each mutating file operation, to inject crashes and full disks in tests.
  package var interception: FileInterception?

  package init() {}

  /// Traps on invalid sizes.
  func check() {
    precondition(
      fileBytes >= 4 * DiskBlock.byteCount && fileBytes.isMultiple(of: DiskBlock.byteCount)
        && fileBytesMax >= fileBytes, "files of \(fileBytes) to \(fileBytesMax) bytes")
  }
}

/// The content of a vote journal when it was opened.
package struct VoteRecovery: Hashable, Sendable {
  /// The last checkpoint's records, followed by all later ones.
  package let records: [[UInt8]]
  /// Whether the key has signed for this chain but those votes are lost. The validator must not
  /// vote until its peers have reported what it may have signed.
  package let hasLostVotes: Bool

  package init(records: [[UInt8]] = [], hasLostVotes: Bool = false) {
    self.records = records
    self.hasLostVotes = hasLostVotes
  }
}

/// The statistics of a vote journal since it was opened.
package struct VoteJournalStatistics: Hashable, Sendable {
  package internal(set) var queue = GroupStatistics()
  package internal(set) var syncs = SyncStatistics()
  package internal(set) var checkpoints: UInt64 = 0
  /// Bytes in use in the current file; the owner checkpoints when this grows large.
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
