internal import Primitives
package import Records

/// Letting go of what everybody has.
///
/// A bundle is *stable* when every member has said that it is on its disk: nobody will ask for it
/// (causal stability; Baquero, Almeida and Shoker, "Pure operation-based replicated data types",
/// 2017, with acknowledged frontiers in place of the contexts of later messages). What is stable
/// and final can be let go of. A member that is away for long, or does not say what it holds,
/// delays this for a while and not for ever.
extension Gossip {
  /// The number after which a lane is held: what lies at or below it is final and was let go of, or
  /// never came here. 0 when the lane is held from its beginning.
  package func base(of lane: LaneID) -> UInt64 {
    laneIndexes[lane].map { lanes[$0].base.number } ?? 0
  }

  /// Bundles held of all lanes.
  package var bundlesHeld: UInt64 {
    lanes.indices.reduce(0) { $0 + lanes[$1].number - lanes[$1].base.number }
  }

  /// How far lanes can be let go of, in ascending order of lane; only those that have something to
  /// let go of.
  ///
  /// - Parameters:
  ///   - cut: the most that may go of each lane: what a snapshot of this node makes up for.
  ///   - settled: later bundles stay in any case.
  ///   - abandoned: bundles up to this time go even if a member has not got them, as far as this
  ///     frontier reaches.
  /// - Returns: the last bundle that can go of each lane.
  package func prunable(
    below cut: Frontier, settled: HybridTime, abandoned: (time: HybridTime, below: Frontier)
  ) -> [LanePosition] {
    var positions: [LanePosition] = []
    for (lane, index) in laneIndexes.entries where !lanes[index].isDoubted {
      let base = lanes[index].base.number
      let end = lanes[index].outline.last(
        notAfter: settled, upTo: min(cut[lane], lanes[index].synced))
      guard end > base else { continue }
      let old = lanes[index].outline.last(
        notAfter: abandoned.time, upTo: min(abandoned.below[lane], end))
      let number = max(stable(lane, upTo: end), old)
      if number > base { positions.append(LanePosition(lane: lane, number: number)) }
    }
    return positions
  }

  /// The last bundle up to `end` that every member has on its disk, as far as this node was told.
  private func stable(_ lane: LaneID, upTo end: UInt64) -> UInt64 {
    var number = end
    for member in members where member != node && number > 0 {
      number = min(number, synced(lane, at: member))
    }
    return number
  }

  /// Forgets earlier marks of a lane when there are many, after a look at what peers hold there: of
  /// those who are away nobody could tell later.
  mutating func thinOutline(ofLane index: Int) {
    guard lanes[index].outline.isFull else { return }
    let lane = lanes[index].lane
    for peer in peers.indices {
      guard let said = peers[peer].progress[lane],
        let mark = lanes[index].outline.fingerprint(of: said.applied)
      else { continue }
      peers[peer].confirmed[lane] = mark == said.mark ? said.applied : nil
    }
    lanes[index].outline.downsample()
  }

  /// Takes note that storage has let go of a lane's bundles up to `head`.
  package mutating func moveBase(to head: LaneHead) {
    guard let index = laneIndexes[head.lane] else {
      preconditionFailure("an unknown lane \(head.lane.digest.short) is to begin later")
    }
    lanes[index].moveBase(to: head)
  }
}
