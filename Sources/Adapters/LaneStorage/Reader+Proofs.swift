internal import Crypto
internal import Merkle
internal import Primitives
package import Records

/// A proof would need bundles that are final and not held here any more, or never were: nodes that
/// hold the lane further back can give it.
package struct HistoryNotHeld: Error, Hashable, Sendable {
  /// The lane.
  package let lane: LaneID
  /// The number up to which it is not held.
  package let base: UInt64
}

extension HistoryNotHeld: CustomStringConvertible {
  package var description: String {
    """
    this node stores lane \(lane.digest.short) only after bundle \(base); ask a node that retains \
    more history
    """
  }
}

extension Reader {
  /// The parts of a proof that an operation is in the tree over the first `headCount` bundles of
  /// its lane, or `nil` when operation or head is not held. Throws `HistoryNotHeld` when either
  /// lies below the lane's base.
  package func operationProof(
    _ place: OperationID, at headCount: UInt64
  ) throws -> OperationProofParts? {
    try withLanesOfOneMoment { try proof(of: place, at: headCount) }
  }

  private func proof(
    of place: OperationID, at headCount: UInt64
  ) throws -> OperationProofParts? {
    let position = place.bundle
    guard position.number > 0, position.number <= headCount,
      headCount <= (try head(of: position.lane)), let index = try laneIndex(of: position.lane)
    else { return nil }
    let base = try LogReader.base(ofRow: index, log)?.range ?? MountainRange()
    guard position.number > base.count else {
      throw HistoryNotHeld(lane: position.lane, base: base.count)
    }
    guard let stored = try stored(at: position)
    else { return nil }
    let operations = try stored.decoded(at: position).operations
    guard operations.indices.contains(place.index) else { return nil }
    let leaves = operations.map(SignedBundle.leaf(of:))
    let operationTree = MerkleTree(TaggedHasher(.operationNode))
    let operationPath = try operationTree.inclusionPath(
      of: UInt64(place.index), in: UInt64(leaves.count)
    ) { subtree in
      let start = Int(subtree.index) << subtree.level
      return operationTree.root(of: Array(leaves[start..<(start + (1 << subtree.level))]))
    }
    let source = LaneTreeSource(
      log: log, laneIndex: index, base: base,
      position: LanePosition(lane: position.lane, number: headCount))
    let lanePath = try MerkleTree(TaggedHasher(.rangeNode)).inclusionPath(
      of: position.number - 1, in: headCount, from: source.hash(of:))
    return OperationProofParts(
      operation: operations[place.index], id: place, operationCount: operations.count,
      operationPath: operationPath, header: stored.header, signature: stored.signature,
      headCount: headCount, lanePath: lanePath)
  }

}
