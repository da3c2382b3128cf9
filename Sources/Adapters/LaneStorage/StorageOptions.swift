package import Records
internal import Database
package import Platform

/// The limits and sizes of one swarm's storage.
package struct StorageOptions: Sendable {
  /// Steps that may wait for the writer.
  package var queuedBatchesMax = 4_096
  /// Bytes of operations and rows that may wait for the writer.
  package var queuedBytesMax = 64 * 1_048_576
  /// Page cache of the writer's connection to the lanes, in bytes.
  package var logCacheBytes = 8 * 1_048_576
  /// Page cache of the writer's connection to the rows, in bytes.
  package var stateCacheBytes = 64 * 1_048_576
  /// Page cache of each reader's connection to one file, in bytes. Every commit empties it.
  package var readerCacheBytes = 2 * 1_048_576
  /// Pages in a write-ahead log from which on it is moved into its database.
  package var checkpointPages = 16_384
  /// The longest time for which so many rows wait in memory, in nanoseconds.
  package var rowDelayNanoseconds: @Sendable (Int) -> UInt64 = WriteBehind.delayNanoseconds
  /// Tables whose rows are committed before their step is acknowledged, for readers in other
  /// processes.
  package var promptTables: [UInt16] = []
  /// Threads for short reads; one more is for urgent ones.
  package var readerCount = 2
  /// Threads for long reads.
  package var longReaderCount = 1
  /// Reads of each kind that may wait for a thread.
  package var queuedReadsMax = 256
  /// How often everything is read again, in seconds; 0 means only when asked.
  package var scrubSeconds = 0
  /// The node that writes a lane of its own here, and the named value that selects that lane. With
  /// it the store keeps a `LaneMark`, and drops the value if the lane may have lost its end.
  package var owner: (node: NodeID, laneKey: String)?
  /// Where writes wait when the disk is full; without it they fail, and storage with them.
  package var reserve: DiskReserve?

  package init() {}
}
