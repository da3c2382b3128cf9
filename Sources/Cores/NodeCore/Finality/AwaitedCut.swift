internal import GossipCore
internal import Records

/// A block whose cut this node does not have yet, with the state to revalidate it.
struct AwaitedCut: Sendable {
  let block: Block
  /// The cut that the block advances.
  let base: CutBase
  /// A bundle that must reach this node's disk before the cut can be validated.
  private var missing: LanePosition?

  init(_ block: Block, over base: CutBase) {
    self.block = block
    self.base = base
  }

  /// Returns a copy that records the first bundle that is missing now.
  func updatingMissing(_ gossip: borrowing Gossip) -> AwaitedCut {
    var cut = self
    cut.missing = nil
    for end in block.body.advances where gossip.synced(end.lane) < end.number {
      cut.missing = LanePosition(lane: end.lane, number: end.number)
      break
    }
    return cut
  }

  /// Whether that bundle is still missing.
  func isBlocked(_ gossip: borrowing Gossip) -> Bool {
    guard let missing else { return false }
    return gossip.synced(missing.lane) < missing.number
  }
}
