package import Primitives
package import Records

/// The result of verifying a chain of archives.
package struct ArchiveReport: Hashable, Sendable {
  /// The cluster's display name.
  package internal(set) var name = ""
  /// The cluster ID. Without a trusted genesis, the caller must compare it with a known ID.
  package internal(set) var cluster: ClusterID
  /// The height of the initial snapshot; 0 if the archives start at genesis.
  package internal(set) var snapshotHeight: UInt64 = 0
  /// The number of rows in the snapshot.
  package internal(set) var rows: UInt64 = 0
  /// The number of blocks after the snapshot.
  package internal(set) var blocks: UInt64 = 0
  /// The number of bundles that these blocks finalize.
  package internal(set) var bundles: UInt64 = 0
  /// The number of operations in these bundles.
  package internal(set) var operations: UInt64 = 0
  /// The last height.
  package internal(set) var height: UInt64 = 0
  /// The hash of the last block.
  package internal(set) var hash: Digest = .zero
  /// The proposal time of the last block, in Unix milliseconds.
  package internal(set) var timestamp: UInt64 = 0
  /// The epoch of the last block.
  package internal(set) var epoch: UInt64 = 0
  /// The last height whose execution the validators have certified.
  package internal(set) var executedHeight: UInt64 = 0
  /// The execution root at that height.
  package internal(set) var executedRoot: Digest = .zero
  /// The last Raft log index applied to the newest control state; `nil` without one.
  package internal(set) var controlIndex: UInt64?

  /// The bundles beyond the final cut.
  package internal(set) var pending = PendingReport()
}
