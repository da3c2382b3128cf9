package import Records
internal import Database
package import Platform

/// The limits and sizes of one swarm's storage.
package struct StorageOptions: Sendable {
  /// The maximum number of steps in the writer's queue.
  package var queuedBatchesMax = 4_096
  /// The maximum size of the operations and rows in the writer's queue.
  package var queuedBytesMax = 64 * 1_048_576
  /// Page cache of the writer's connection to the lanes, in bytes.
  package var logCacheBytes = 8 * 1_048_576
  /// Page cache of the writer's connection to the rows, in bytes.
  package var stateCacheBytes = 64 * 1_048_576
  /// Page cache of each reader's connection to one file, in bytes. Every commit empties it.
  package var readerCacheBytes = 2 * 1_048_576
  /// The write-ahead log size that triggers a checkpoint.
  package var checkpointPages = 16_384
  /// The maximum time that rows stay buffered, as a function of their count.
  package var rowDelayNanoseconds: @Sendable (Int) -> UInt64 = WriteBehind.delayNanoseconds
  /// Tables whose rows are committed before their step is acknowledged, for readers in other
  /// processes.
  package var writeThroughTables: [UInt16] = []
  /// Threads for short reads; one more is for urgent ones.
  package var readerCount = 2
  /// Threads for long reads.
  package var longReaderCount = 1
  /// The maximum number of queued reads of each kind.
  package var queuedReadsMax = 256
  /// The scrub interval; 0 means only on request.
  package var scrubSeconds = 0
  /// The local node, and the metadata key that selects its lane. If set, the store keeps a
  /// `LaneMark`, and deletes the key if the lane may have lost its tail.
  package var owner: (node: NodeID, laneKey: String)?
  /// The reserve on which writes wait while the disk is full; without it, a full disk is fatal.
  package var reserve: DiskReserve?

  package init() {}
}
