package import Primitives
internal import Records

/// A request to prune lanes.
struct PruneRequest: Sendable {
  let positions: [LanePosition]
  /// Called on a background thread with the new bases.
  let completion: @Sendable (Result<[LaneHead], StoredValueError>) -> Void
}

/// A queued metadata update.
struct MetaRequest: Sendable {
  static let pendingMax = 64

  let key: String
  /// `nil` removes the key.
  let value: [UInt8]?
  /// Called on the writer thread once the update is durable.
  let completion: @Sendable () -> Void
}

/// The unsequenced requests that wait for the next group commit.
struct WriterRequests: Sendable {
  /// Metadata updates, stored before the group.
  var metaUpdates: [MetaRequest] = []
  /// The pruning to run after the group.
  var pruning: PruneRequest?
}

/// The state that the owner and the writer share.
struct WriterShared: Sendable {
  var requests = WriterRequests()
  var statistics = StorageStatistics()
}

/// The counters since storage was opened.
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
