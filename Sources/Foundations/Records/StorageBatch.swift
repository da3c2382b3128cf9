package import Merkle
package import Primitives

/// The tip of a lane: the state needed to extend it, validate the next bundle and build proofs.
package struct LaneHead: Hashable, Sendable {
  package let lane: LaneID
  /// The node that owns the lane.
  package let node: NodeID
  /// The incarnation of the node's database.
  package let epoch: Identifier<LaneEpoch>
  /// The number of the last bundle.
  package let number: UInt64
  /// The sequence of the last operation.
  package let lastSequence: UInt64
  /// The timestamp of the last operation.
  package let lastTime: HybridTime
  /// The digest of the last header.
  package let digest: Digest
  /// The tree over all headers so far.
  package let range: MountainRange

  package init(
    lane: LaneID, node: NodeID, epoch: Identifier<LaneEpoch>, number: UInt64,
    lastSequence: UInt64, lastTime: HybridTime, digest: Digest, range: MountainRange
  ) {
    precondition(range.count == number, "lane of \(number) bundles has \(range.count) leaves")
    self.lane = lane
    self.node = node
    self.epoch = epoch
    self.number = number
    self.lastSequence = lastSequence
    self.lastTime = lastTime
    self.digest = digest
    self.range = range
  }
}

/// The hash of one complete subtree of a lane's tree, kept so that proofs need few headers.
package struct LaneTile: Hashable, Sendable {
  /// Levels between stored subtrees: one tile covers 256 of the level below.
  package static let levelStep = 8

  package let lane: LaneID
  package let subtree: SubtreeReference
  package let hash: Digest

  package init(lane: LaneID, subtree: SubtreeReference, hash: Digest) {
    self.lane = lane
    self.subtree = subtree
    self.hash = hash
  }
}

/// A batch of writes that must become durable atomically, after all earlier batches.
package struct StorageBatch: Sendable {
  /// The batch's sequence number, from 1 in each run of the node.
  package var sequence: UInt64
  /// The applied bundles, in order.
  package var bundles: [SignedBundle] = []
  /// The new heads of the lanes that advanced.
  package var heads: [LaneHead] = []
  /// The subtrees that this batch completed.
  package var tiles: [LaneTile] = []
  /// Newly found equivocation proofs.
  package var proofs: [EquivocationProof] = []
  /// Rows that change, later ones replacing earlier ones with the same key.
  package var rows: [Row] = []
  /// The incremental hash state of the rows digest after the batch; empty if no row changes.
  package var rowsHash: [UInt8] = []
  /// Operations that the node starts to withhold from its lane.
  package var withheld: [WithheldOperation] = []
  /// The digests of operations that are no longer withheld.
  package var released: [Digest] = []

  /// The number and approximate memory footprint of the rows counted so far.
  private var rowTotals = (rows: 0, bytes: 0)

  package init(sequence: UInt64) {
    self.sequence = sequence
  }

  /// Whether the batch changes nothing.
  package var isEmpty: Bool {
    bundles.isEmpty && proofs.isEmpty && rows.isEmpty && withheld.isEmpty && released.isEmpty
  }

  /// The rows' approximate memory footprint. O(uncounted rows).
  package var rowByteCount: Int {
    rows[rowTotals.rows...].reduce(rowTotals.bytes) { $0 + $1.memoryByteCount }
  }

  /// Counts the rows added since the last call, to avoid a stall when the batch is submitted.
  package mutating func countRows() {
    rowTotals = (rows.count, rowByteCount)
  }
}
