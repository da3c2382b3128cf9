import Histories
import Testing

struct AvailabilityTests {
  private static let millisecond: UInt64 = 1_000_000

  /// Nodes 0 and 1 cannot reach each other from 1,000 to 5,000 ms; node 2 reaches both.
  @Test(
    arguments: [
      (0, 500, 510, "[] 1"), (0, 2_000, 2_010, "[0, 2] 1"), (2, 2_000, 2_010, "[0, 1, 2] 1"),
      (1, 2_000, 5_010, "[1, 2] 0"), (1, 4_990, 5_010, ""), (1, 5_000, 5_010, "[] 1"),
    ] as [(Int, UInt64, UInt64, String)])
  func `a write counts for its side of a partition unless it succeeded only on heal`(
    node: Int, call: UInt64, returned: UInt64, cell: String
  ) {
    var partitions = [PartitionInterval([[0], [1]], from: 1_000 * Self.millisecond)]
    partitions.heal(at: 5_000 * Self.millisecond)
    let attempt = WriteAttempt(
      tier: .quorum, call: call * Self.millisecond, returned: returned * Self.millisecond,
      outcome: .acknowledged, node: node)
    let cells = Availability([attempt], partitions, nodeCount: 3).cells
    #expect(cells.map { "\($0.side) \($0.acknowledged)" }.joined() == cell)
  }
}
