internal import Primitives

/// A lane as recovered from storage.
///
/// A node that joined from a snapshot or pruned old bundles stores a lane only after its *base*:
/// the lane's head at a final cut. Only the Merkle peaks of earlier bundles remain, which suffices
/// for heads, roots and proofs of later bundles to match those of other nodes.
package struct RestoredLane: Sendable {
  package let head: LaneHead
  /// The head of the pruned prefix; `nil` if the whole lane is stored.
  package let base: LaneHead?
  /// The in-memory index of the bundles after the base.
  package let outline: LaneOutline

  package init(head: LaneHead, base: LaneHead? = nil, outline: LaneOutline) {
    let baseNumber = base?.number ?? 0
    let isOneLane = base == nil || base?.lane == head.lane
    precondition(
      isOneLane && outline.base == baseNumber
        && outline.last == head.number,
      "lane \(head.lane.digest.short) of \(head.number) bundles after \(baseNumber) "
        + "has those after "
        + "\(outline.base) up to \(outline.last)")
    self.head = head
    self.base = base
    self.outline = outline
  }
}
