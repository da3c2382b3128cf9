package import GossipCore
package import Primitives
package import Records

/// The base of an unfinalized block's cut: the final cut plus the advances of its ancestors.
package struct CutBase: Sendable {
  /// The lanes that unfinalized ancestors advance.
  private var laneEnds = SortedMap<LaneID, UInt64>()

  /// The cut after `chain`, blocks on top of the final one.
  package init(after chain: [Block]) {
    for block in chain {
      for advance in block.body.advances { laneEnds[advance.lane] = advance.number }
    }
  }

  /// Returns the number of a lane's last bundle in the cut.
  func number(of lane: LaneID, over windows: SortedMap<LaneID, LaneWindow>) -> UInt64 {
    laneEnds[lane] ?? windows[lane]?.final ?? 0
  }
}

/// Builds and validates cuts.
///
/// A cut names for each lane a bundle; everything before it in the lane is below the cut, too. It
/// is *closed* when the context of every bundle below it is below it: then execution never sees an
/// effect before its cause.
package enum CutBuilder {
  /// The limit on operations per block, not counting the first bundle of each lane.
  package static let operationsMax = 16_384
  /// The limit on body bytes per block, not counting the first bundle of each lane. Execution keeps
  /// all of them in memory.
  package static let bytesMax = 16 << 20

  /// Returns the advances to the highest closed cut above `base` that this node may propose:
  /// at most `BlockLimits.laneAdvanceMax` bundles per lane, with `operationsMax` and `bytesMax`
  /// split evenly. With `validators`, includes only bundles that a quorum of them has acknowledged.
  package static func advances(
    over base: CutBase, _ windows: SortedMap<LaneID, LaneWindow>, _ gossip: borrowing Gossip,
    validators: ValidatorSet?
  ) -> [CutAdvance] {
    var ends: [(lane: LaneID, from: UInt64, to: UInt64)] = []
    for (lane, window) in windows.entries {
      let from = base.number(of: lane, over: windows)
      // Bundles after a fork can be included only once the winning branch is final.
      if isForked(lane, gossip) { continue }
      var to = min(proposableEnd(lane, gossip), window.last, from + BlockLimits.laneAdvanceMax)
      if let validators { to = min(to, quorumSynced(lane, validators, gossip)) }
      if to > from { ends.append((lane, from, to)) }
      if ends.count == BlockLimits.entriesMax { break }
    }
    let count = max(ends.count, 1)
    let share = CutBudget(operations: operationsMax / count, bytes: bytesMax / count)
    for index in ends.indices {
      ends[index].to =
        windows[ends[index].lane]?.end(
          after: ends[index].from, through: ends[index].to, budget: share) ?? ends[index].from
    }
    close(&ends, over: base, windows, gossip)
    return ends.compactMap { end in
      guard end.to > end.from, let outline = windows[end.lane]?[end.to] else { return nil }
      return CutAdvance(lane: end.lane, number: end.to, digest: outline.digest)
    }
  }

  /// Counts the bundles and operations that `advances` add to `base`.
  static func load(
    of advances: [CutAdvance], over base: CutBase, _ windows: SortedMap<LaneID, LaneWindow>
  ) -> (bundles: Int, operations: Int) {
    var load = (bundles: 0, operations: 0)
    for advance in advances {
      let from = base.number(of: advance.lane, over: windows)
      for number in (from + 1)...max(from + 1, advance.number) {
        load.bundles += 1
        load.operations += windows[advance.lane]?[number]?.operationCount ?? 0
      }
    }
    return load
  }

  /// Returns the bound on a lane's proposable bundles. A peer's are durable at that peer, so the
  /// leader syncs them while it journals its proposal; the engine sends that after both.
  static func proposableEnd(_ lane: LaneID, _ gossip: borrowing Gossip) -> UInt64 {
    lane == gossip.ownLane ? gossip.synced(lane) : .max
  }

  /// Whether any lane has proposable bundles beyond the final cut.
  package static func hasAdvance(
    _ windows: SortedMap<LaneID, LaneWindow>, _ gossip: borrowing Gossip
  ) -> Bool {
    for (lane, window) in windows.entries
    where min(proposableEnd(lane, gossip), window.last) > window.final && !isForked(lane, gossip) {
      return true
    }
    return false
  }

  /// Returns the last bundle of a lane that a quorum has acknowledged as durable.
  private static func quorumSynced(
    _ lane: LaneID, _ validators: ValidatorSet, _ gossip: borrowing Gossip
  ) -> UInt64 {
    var numbers: [UInt64] = []
    for node in validators.members {
      numbers.append(
        node == gossip.node ? gossip.synced(lane) : gossip.synced(lane, at: node))
    }
    numbers.sort(by: >)
    return numbers[validators.quorum - 1]
  }

  private static func isForked(_ lane: LaneID, _ gossip: borrowing Gossip) -> Bool {
    if case .equivocation = gossip.fault(of: lane) { return true }
    return false
  }

  /// Lowers the ends until every context is covered. It terminates because ends only decrease.
  private static func close(
    _ ends: inout [(lane: LaneID, from: UInt64, to: UInt64)], over base: CutBase,
    _ windows: SortedMap<LaneID, LaneWindow>, _ gossip: borrowing Gossip
  ) {
    var indexByLane = SortedMap<LaneID, Int>()
    for index in ends.indices { indexByLane[ends[index].lane] = index }
    var isStable = false
    while !isStable {
      isStable = true
      for index in ends.indices where ends[index].to > ends[index].from {
        for number in (ends[index].from + 1)...ends[index].to {
          var isCovered = windows[ends[index].lane]?[number] != nil
          for position in windows[ends[index].lane]?[number]?.context ?? [] {
            let to =
              indexByLane[position.lane].map { ends[$0].to }
              ?? base.number(of: position.lane, over: windows)
            if to < position.number && !isForked(position.lane, gossip) { isCovered = false }
          }
          guard isCovered else {
            ends[index].to = number - 1
            isStable = false
            break
          }
        }
      }
    }
  }

  /// The result of validating a block's cut.
  package enum Verdict: Hashable, Sendable {
    /// Everything below it is on this node's disk, and it is closed.
    case valid
    /// Undecided: a bundle is missing or differs locally.
    case missing
    /// No node can ever accept it.
    case invalid(String)
  }

  /// Validates the cut of `block` on top of its ancestors.
  package static func validate(
    _ block: Block, over base: CutBase, _ windows: SortedMap<LaneID, LaneWindow>,
    _ gossip: borrowing Gossip
  ) -> Verdict {
    var ends = SortedMap<LaneID, UInt64>()
    var isMissing = false
    for advance in block.body.advances {
      let from = base.number(of: advance.lane, over: windows)
      guard advance.number > from else { return .invalid("a lane that does not advance") }
      guard advance.number - from <= BlockLimits.laneAdvanceMax else {
        return .invalid("a lane that advances too far")
      }
      ends[advance.lane] = advance.number
      guard gossip.synced(advance.lane) >= advance.number,
        let outline = windows[advance.lane]?[advance.number], outline.digest == advance.digest
      else {
        isMissing = true
        continue
      }
    }
    if isMissing { return .missing }
    var budget = CutBudget(operations: operationsMax, bytes: bytesMax)
    for advance in block.body.advances {
      let from = base.number(of: advance.lane, over: windows)
      for number in (from + 1)...advance.number {
        guard let outline = windows[advance.lane]?[number] else { return .missing }
        if number > from + 1, !budget.deduct(outline) {
          return .invalid("more than a block may hold")
        }
        for position in outline.context {
          let end = ends[position.lane] ?? base.number(of: position.lane, over: windows)
          // Nodes learn of forks at different times, so this does not make a block invalid.
          if end < position.number && !isForked(position.lane, gossip) { return .missing }
        }
      }
    }
    return .valid
  }
}
