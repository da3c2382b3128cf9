internal import Primitives

/// A lane as a node's storage holds it.
///
/// A node that joined by a snapshot, or let go of old bundles, holds a lane from its *base* on: the
/// head that the lane had at a final cut. Of what comes before, the tree's peaks are all that is
/// left, so that heads, roots and proofs of later bundles are those of everybody.
package struct RestoredLane: Sendable {
  /// The end of the lane.
  package let head: LaneHead
  /// The end of the part that is not held; `nil` when the lane is held from its beginning.
  package let base: LaneHead?
  /// What is known of the bundles after the base without a look at the disk.
  package let outline: LaneOutline

  package init(head: LaneHead, base: LaneHead? = nil, outline: LaneOutline) {
    let first = base?.number ?? 0
    precondition(
      base.map { $0.lane == head.lane } ?? true && outline.base == first
        && outline.last == head.number,
      "lane \(head.lane.digest.short) of \(head.number) bundles after \(first) has those after "
        + "\(outline.base) up to \(outline.last)")
    self.head = head
    self.base = base
    self.outline = outline
  }
}
