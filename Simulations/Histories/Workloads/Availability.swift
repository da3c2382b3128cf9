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

/// The share of writes that were acknowledged, per consistency level and side of a partition.
package struct Availability: Equatable, Sendable {
  /// The writes of one level on one side.
  package struct Cell: Equatable, Sendable {
    /// The target node and the nodes that it could reach directly; empty without a partition.
    package let side: [Int]
    package let tier: WriteTier
    package var attempted: Int
    package var acknowledged: Int
  }

  /// A write that has waited this long when the partition heals counts as blocked by it.
  private static let blockedNanoseconds: UInt64 = 250_000_000

  /// In the order of their first writes.
  package private(set) var cells: [Cell] = []
  /// The time from the last heal until every level acknowledged a write; `nil` if one never did.
  package internal(set) var recoveryNanoseconds: UInt64?

  package init() {}

  /// Counts each attempt on the side that its node was on when it began.
  package init(_ attempts: [WriteAttempt], _ partitions: [PartitionInterval], nodeCount: Int) {
    if let healedAt = partitions.map(\.end).max() {
      let successes = attempts.filter { attempt in
        guard attempt.outcome == .acknowledged, let returned = attempt.returned else {
          return false
        }
        return returned >= healedAt
      }
      let firstSuccesses = Set(attempts.map(\.tier)).map { tier in
        successes.filter { $0.tier == tier }.compactMap(\.returned).min()
      }
      if !firstSuccesses.contains(nil) {
        recoveryNanoseconds = firstSuccesses.compactMap(\.self).max().map { $0 - healedAt }
      }
    }
    for attempt in attempts {
      guard let node = attempt.node else { continue }
      let active = partitions.filter { $0.start <= attempt.call && attempt.call < $0.end }
      var isAcknowledged = attempt.outcome == .acknowledged
      if isAcknowledged, let end = active.map(\.end).min(), let returned = attempt.returned,
        returned > end
      {
        guard end - attempt.call > Self.blockedNanoseconds else { continue }
        isAcknowledged = false
      }
      let side = (0..<(active.isEmpty ? 0 : nodeCount)).filter { other in
        !active.contains { $0.separates(node, from: other) }
      }
      add(Cell(side: side, tier: attempt.tier, attempted: 1, acknowledged: isAcknowledged ? 1 : 0))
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
