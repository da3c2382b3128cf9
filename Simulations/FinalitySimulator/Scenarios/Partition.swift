internal import Primitives

/// A network partition for one round. Nodes on the same side can reach each other.
struct Partition: Hashable, Sendable, CustomStringConvertible {
  /// Each node's side, numbered in order of first appearance.
  let sides: [Int]
  /// Whether no side has a quorum of distinct validators, so that no node can leave the round.
  let isStalled: Bool

  private init(_ sides: [Int], isStalled: Bool) {
    var labels: [Int] = []
    self.sides = sides.map { side in
      if let label = labels.firstIndex(of: side) { return label }
      labels.append(side)
      return labels.count - 1
    }
    self.isStalled = isStalled
  }

  /// Creates a partition in which each pair of twins counts as one validator.
  init(_ sides: [Int], twins: [(Int, Int)]) {
    let validators = sides.count - twins.count
    let quorum = validators - (validators - 1) / 3
    let counts = Set(sides).sorted().map { side in
      let members = sides.indices.filter { sides[$0] == side }
      let doubled = twins.filter { members.contains($0.0) && members.contains($0.1) }
      return members.count - doubled.count
    }
    self.init(sides, isStalled: !counts.contains { $0 >= quorum })
  }

  /// Returns all partitions with at most three sides, except stalled three-way ones, which deliver
  /// a subset of what a stalled two-way partition does.
  static func relevant(nodes: Int, twins: [(Int, Int)]) -> [Partition] {
    var all: [[Int]] = [[0]]
    for _ in 1..<nodes {
      all = all.flatMap { sides in
        let next = (sides.max() ?? 0) + 1
        return (0...min(next, 2)).map { sides + [$0] }
      }
    }
    return all.map { Partition($0, twins: twins) }.filter {
      !$0.isStalled || ($0.sides.max() ?? 0) < 2
    }
  }

  /// Returns a random two- or three-way partition, preferring one that is not stalled.
  static func sample(
    nodes: Int, twins: [(Int, Int)], _ random: inout Xoshiro256
  ) -> Partition {
    var partition = Partition(Array(repeating: 0, count: nodes), twins: twins)
    for _ in 0..<16 {
      let count = 2 + random.next(below: 2)
      // Favor one side, or none would have a quorum.
      let sides = (0..<nodes).map { _ in max(0, random.next(below: count + 2) - 2) }
      partition = Partition(sides, twins: twins)
      if !partition.isStalled { break }
    }
    return partition
  }

  /// Returns the partition with two nodes swapped.
  func swapping(_ first: Int, _ second: Int) -> Partition {
    var sides = sides
    sides.swapAt(first, second)
    return Partition(sides, isStalled: isStalled)
  }

  var description: String { sides.map(String.init).joined() }
}
