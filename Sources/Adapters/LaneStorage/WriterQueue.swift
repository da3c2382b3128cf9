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

/// What the owner and the writer share.
struct WriterQueue: Sendable {
  /// How far the writer's life has come.
  enum Phase: Sendable {
    /// Steps are taken.
    case open
    /// No more steps are taken; those that wait are written.
    case draining
    /// Nothing is written any more.
    case stopped
  }

  var steps: [QueuedStep] = []
  var byteCount = 0
  /// Named values to be stored before the next group.
  var values: [MetaRequest] = []
  /// What is to be let go of after the next group.
  var pruning: PruneRequest?
  var phase = Phase.open
  /// The sequence of the last step that was taken.
  var lastSequence: UInt64 = 0
  /// Everything up to this sequence is durable.
  var durableSequence: UInt64 = 0
  var failure: StorageFailure?
  var statistics = StorageStatistics()
}

/// What storage has done since it was opened.
package struct StorageStatistics: Hashable, Sendable {
  package internal(set) var pendingBatches = 0
  package internal(set) var pendingBytes = 0
  package internal(set) var groups: UInt64 = 0
  /// Steps committed.
  package internal(set) var batches: UInt64 = 0
  /// Bundles committed.
  package internal(set) var bundles: UInt64 = 0
  /// Operations in those bundles.
  package internal(set) var operations: UInt64 = 0
  /// Time spent in commits, in nanoseconds.
  package internal(set) var commitNanoseconds: UInt64 = 0
  /// The longest commit, in nanoseconds.
  package internal(set) var commitNanosecondsMax: UInt64 = 0
  /// Checkpoints finished.
  package internal(set) var checkpoints: UInt64 = 0
  /// Pages in the write-ahead log of the lanes.
  package internal(set) var logPages = 0
  /// Pages in the write-ahead log of the rows.
  package internal(set) var statePages = 0
}

extension StorageStatistics: Measured {
  package static let metrics: Metrics<StorageStatistics> = [
    "swarmoracle_storage_pending_batches": Metric(
      "Write batches queued for the disk.", \.pendingBatches),
    "swarmoracle_storage_pending_bytes": Metric("Bytes queued for the disk.", \.pendingBytes),
    "swarmoracle_storage_groups_total": Metric("Group commits.", \.groups),
  ]
}
