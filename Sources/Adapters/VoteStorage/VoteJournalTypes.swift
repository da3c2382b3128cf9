package import Journal
package import Platform
package import Primitives
package import Records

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

/// A failure to open a vote journal; nothing durable was changed in it.
package struct OpenVoteJournalError: Error, Hashable, Sendable {
  /// What is wrong.
  package enum Reason: Error, Hashable, Sendable {
    /// Another process holds the directory; `nil` when it did not say which.
    case locked(processIdentifier: Int32?)
    /// Something that was durable is gone or changed.
    case damaged(file: String, offset: UInt64, finding: String)
    /// It belongs to another key or another chain.
    case foreign(key: NodeID, chain: ChainID)
    /// The operating system refused an operation.
    case system(IOError)
  }

  /// What is wrong.
  package let reason: Reason
  /// The directory.
  package let directory: String

  init(_ reason: Reason, directory: String) {
    self.reason = reason
    self.directory = directory
  }
}

extension OpenVoteJournalError: CustomStringConvertible {
  /// What is wrong and what to do about it.
  package var description: String {
    switch reason {
    case .locked(let holder):
      let name = holder.map { "process \($0)" } ?? "another process"
      return "\(directory) is in use by \(name); stop it first: one key must not vote twice"
    case .damaged(let file, let offset, let finding):
      return
        """
        \(directory) is corrupt (\(file) at byte \(offset): \(finding)); move the directory away \
        and start the node again: before it votes, it asks the other validators what it may have \
        signed; never start from a copy of the old files, because a validator that forgets a vote \
        can sign two blocks
        """
    case .foreign(let key, let chain):
      return
        """
        \(directory) is the vote journal of node \(key.key.short) for chain \
        \(chain.digest.short); use a separate directory for each key and chain
        """
    case .system(let failure):
      return "\(directory): \(failure)"
    }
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

extension VoteJournalStatistics: Measured {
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
