internal import GossipCore
internal import Records

/// A block whose cut this node does not hold yet, with what is needed to judge it again.
struct AwaitedCut: Sendable {
  let block: Block
  /// The cut that it moves.
  let base: CutBase
  /// A bundle that is not on this node's disk: until it is, there is nothing to judge.
  private var lacking: LanePosition?

  init(_ block: Block, over base: CutBase) {
    self.block = block
    self.base = base
  }

  /// The same, with the first bundle that is missing now.
  func noting(_ gossip: borrowing Gossip) -> AwaitedCut {
    var cut = self
    cut.lacking = nil
    for end in block.body.advances where gossip.synced(end.lane) < end.number {
      cut.lacking = LanePosition(lane: end.lane, number: end.number)
      break
    }
    return cut
  }

  /// Whether that bundle is still missing.
  func isLacking(_ gossip: borrowing Gossip) -> Bool {
    guard let lacking else { return false }
    return gossip.synced(lacking.lane) < lacking.number
  }
}
