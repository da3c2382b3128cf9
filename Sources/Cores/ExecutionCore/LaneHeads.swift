internal import Merkle
package import Primitives
package import Records

extension SortedMap where Key == LaneID, Value == LaneHead {
  /// Returns the new heads of the lanes that a block advances, in the order of its body. Throws
  /// unless the bundles, in any order, are exactly those that the block finalizes and each
  /// continues its lane.
  package func advanced(
    by body: BlockBody, _ bundles: [SignedBundle]
  ) throws(ExecutionError) -> [LaneHead] {
    let ordered = bundles.map(\.signedHeader).sorted { left, right in
      left.header.lane != right.header.lane
        ? left.header.lane < right.header.lane : left.header.number < right.header.number
    }
    var index = 0
    var result: [LaneHead] = []
    for advance in body.advances {
      var head = self[advance.lane]
      guard advance.number > head?.number ?? 0 else { throw .noAdvance(advance.lane) }
      while (head?.number ?? 0) < advance.number {
        let expected = LanePosition(lane: advance.lane, number: (head?.number ?? 0) + 1)
        guard index < ordered.count else { throw .missing(expected) }
        let header = ordered[index].header
        let actual = LanePosition(lane: header.lane, number: header.number)
        guard actual == expected else {
          let isStray =
            header.lane < expected.lane
            || (header.lane == expected.lane && header.number < expected.number)
          throw isStray ? .stray(actual) : .missing(expected)
        }
        head = try Self.next(after: head, ordered[index])
        index += 1
      }
      guard let head, head.digest == advance.digest else {
        throw .mismatch(LanePosition(lane: advance.lane, number: advance.number))
      }
      result.append(head)
    }
    if index < ordered.count {
      let header = ordered[index].header
      throw .stray(LanePosition(lane: header.lane, number: header.number))
    }
    return result
  }

  private static func next(
    after head: LaneHead?, _ signed: SignedHeader
  ) throws(ExecutionError) -> LaneHead {
    let header = signed.header
    guard header.previous == head?.digest ?? .zero,
      header.firstSequence == (head?.lastSequence ?? 0) + 1,
      header.firstTime > head?.lastTime ?? .zero
    else { throw .mismatch(LanePosition(lane: header.lane, number: header.number)) }
    var range = head?.range ?? MountainRange()
    range.append(signed.digest)
    return LaneHead(
      lane: header.lane, node: header.node, epoch: header.epoch, number: header.number,
      lastSequence: header.lastSequence, lastTime: header.lastTime, digest: signed.digest,
      range: range)
  }
}
