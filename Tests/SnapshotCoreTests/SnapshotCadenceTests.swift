import SnapshotCore
import Testing

@Suite struct SnapshotCadenceTests {
  /// Returns the interval multiples at which a snapshot is due, for a state that starts with `rows`
  /// and gains one row per operation.
  private static func due(
    rows: UInt64, operations: UInt64, multiples: ClosedRange<UInt64>
  ) -> [UInt64] {
    var cadence = SnapshotCadence()
    return multiples.filter { multiple in
      let done = multiple * operations
      return cadence.isDue(multiple, rows: rows + done, operations: done)
    }
  }

  @Test func `a small state is snapshotted at every interval`() {
    #expect(Self.due(rows: 100, operations: 5, multiples: 1...40) == Array(1...40))
  }

  @Test func `a large, mostly idle state is snapshotted at every 16th interval`() {
    #expect(Self.due(rows: 10_000_000, operations: 5, multiples: 1...48) == [1, 16, 32, 48])
  }

  @Test(arguments: [2_000, 10_000, 60_000, 200_000] as [UInt64])
  func `a joining node's replay is bounded by the state size`(operations: UInt64) {
    let due = Self.due(rows: 1_000_000, operations: operations, multiples: 1...200)
    for (one, next) in zip(due, due.dropFirst()) {
      let rows = 1_000_000 + next * operations
      #expect((next - one - 1) * operations <= rows / 8)
    }
  }

  @Test(arguments: 2...40 as ClosedRange<UInt64>)
  func `nodes that start at different times share a schedule`(start: UInt64) {
    let all = Self.due(rows: 1_000_000, operations: 9_000, multiples: 1...200)
    let late = Self.due(rows: 1_000_000, operations: 9_000, multiples: start...200)
    #expect(late.dropFirst() == all.filter { $0 > start }[...])
  }
}
