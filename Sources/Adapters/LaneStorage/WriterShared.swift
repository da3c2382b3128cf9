package import Primitives
internal import Records

/// What the owner wants to let go of.
struct PruneRequest: Sendable {
  let positions: [LanePosition]
  /// Told of what is gone, on the writer's thread.
  let completion: @Sendable (Result<[LaneHead], StoredValueError>) -> Void
}

/// A named value that is to be stored.
struct MetaRequest: Sendable {
  /// How many may wait.
  static let waitingMax = 64

  let key: String
  /// `nil` removes it.
  let value: [UInt8]?
  /// Told on the writer's thread that it is durable.
  let completion: @Sendable () -> Void
}

/// The work without a sequence that waits for the next group.
struct WriterRequests: Sendable {
  /// Named values, stored before the group.
  var values: [MetaRequest] = []
  /// The bundles to prune after it.
  var pruning: PruneRequest?
}

/// The state that the owner and the writer share.
struct WriterShared: Sendable {
  var requests = WriterRequests()
  var statistics = StorageStatistics()
}

/// What storage has done since it was opened.
package struct StorageStatistics: Hashable, Sendable {
  package internal(set) var pendingBatches = 0
  package internal(set) var pendingBytes = 0
  package internal(set) var groups: UInt64 = 0
  /// Steps committed.
  package internal(set) var batches: UInt64 = 0
  /// Transactions that stored bundles in `log.db`.
  package internal(set) var logCommits: UInt64 = 0
  /// Transactions on `state.db`.
  package internal(set) var rowCommits: UInt64 = 0
  /// Checkpoints of the log that were finished.
  package internal(set) var checkpoints: UInt64 = 0
}

extension StorageStatistics: MetricSource {
  package static let metrics: Metrics<StorageStatistics> = [
    "swarmoracle_storage_pending_batches": Metric(
      "Write batches queued for the disk.", \.pendingBatches),
    "swarmoracle_storage_pending_bytes": Metric("Bytes queued for the disk.", \.pendingBytes),
    "swarmoracle_storage_row_commits_total": Metric("Commits of state.db.", \.rowCommits),
    "swarmoracle_storage_groups_total": Metric("Group commits.", \.groups),
  ]
}
