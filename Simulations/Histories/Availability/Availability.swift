/// An interval in which nodes of different groups cannot reach each other.
package struct PartitionInterval: Sendable {
  package let groups: [[Int]]
  package let start: UInt64
  /// `.max` until the partition heals.
  package var end = UInt64.max

  package init(_ groups: [[Int]], from start: UInt64) {
    self.groups = groups
    self.start = start
  }

  fileprivate func separates(_ node: Int, from other: Int) -> Bool {
    guard let group = groups.first(where: { $0.contains(node) }) else { return false }
    return !group.contains(other) && groups.contains { $0.contains(other) }
  }
}

extension [PartitionInterval] {
  /// Ends all active partitions.
  package mutating func heal(at instant: UInt64) {
    for index in indices { self[index].end = Swift.min(self[index].end, instant) }
  }
}

/// The share of probes that were served, per consistency level and side of a partition.
package struct Availability: Equatable, Sendable {
  /// The probes of one level on one side.
  package struct Cell: Equatable, Sendable {
    /// The target node and the nodes that it could reach directly; empty without a partition.
    package let side: [Int]
    package let tier: WriteTier
    package var attempted: Int
    package var acknowledged: Int
  }

  /// By level, and then in the order of the nodes.
  package private(set) var cells: [Cell] = []
  /// The time from the last heal until some node served each level; `nil` if one never was.
  package internal(set) var recoveryNanoseconds: UInt64?

  package init() {}

  /// Counts each probe on the side that its node was on when it began. A stopped node counts only
  /// if all are stopped, since clients fail over.
  package init(_ levels: [LevelProbes], _ partitions: [PartitionInterval]) {
    if let healedAt = partitions.map(\.end).max() {
      let recoveries = levels.map { $0.recovery(from: healedAt) }
      recoveryNanoseconds = recoveries.contains(nil) ? nil : recoveries.compactMap(\.self).max()
    }
    for level in levels {
      for (node, samples) in level.nodes.enumerated() {
        for sample in samples where sample.status != .inFlight {
          let stopped = level.phases[sample.phase].stopped
          guard !stopped.contains(node) || stopped.count == level.nodes.count else { continue }
          let active = partitions.filter { $0.start <= sample.start && sample.start < $0.end }
          let side = (0..<(active.isEmpty ? 0 : level.nodes.count)).filter { other in
            !active.contains { $0.separates(node, from: other) }
          }
          let served = sample.status == .served ? 1 : 0
          add(Cell(side: side, tier: level.tier, attempted: 1, acknowledged: served))
        }
      }
    }
  }

  mutating func add(_ cell: Cell) {
    guard let index = cells.firstIndex(where: { $0.side == cell.side && $0.tier == cell.tier })
    else {
      return cells.append(cell)
    }
    cells[index].attempted += cell.attempted
    cells[index].acknowledged += cell.acknowledged
  }
}
