import Database
import Primitives
import Records
import Testing

struct RowOrderTests {
  private static let names = TableSchema(
    number: 2, name: "names", columns: [.init("name", .text), .init("place", .integer)],
    keyColumnCount: 1, residency: .resident, lifetime: .state)
  private static let pairs = TableSchema(
    number: 1, name: "pairs",
    columns: [.init("left", .bytes), .init("right", .integer), .init("place", .integer)],
    keyColumnCount: 2, residency: .resident, lifetime: .state)
  private static let counts: [UInt16: Int] = [1: 2, 2: 1]

  private static func row(_ random: inout Xoshiro256, _ index: Int) -> Row {
    let letter = UInt8(97 + random.next() % 5)
    let length = Int(random.next() % 12)
    if random.next() % 2 == 0 {
      let name = String(decoding: Array(repeating: letter, count: length), as: UTF8.self)
      return Row(names, [.text(name), .integer(Int64(index))])
    }
    return Row(
      pairs,
      [
        .bytes(Array(repeating: letter, count: length)), .integer(Int64(random.next() % 3)),
        .integer(Int64(index)),
      ])
  }

  private static func key(_ row: Row) -> [ColumnValue] {
    [.integer(Int64(row.table))] + row.values.prefix(counts[row.table] ?? 0)
  }

  @Test(arguments: 1...20 as ClosedRange<UInt64>)
  func `storing rows in sorted order has the same result as in arrival order`(seed: UInt64) {
    var random = Xoshiro256(seed: seed)
    let rows = (0..<Int(random.next() % 200)).map { RowOrderTests.row(&random, $0) }
    let sorted = RowOrder.sorted(rows, keyColumnCounts: RowOrderTests.counts)
    func stored(_ rows: [Row]) -> [[ColumnValue]: Row] {
      Dictionary(rows.map { (RowOrderTests.key($0), $0) }, uniquingKeysWith: { $1 })
    }
    #expect(stored(sorted) == stored(rows))
    #expect(sorted.map(\.table) == sorted.map(\.table).sorted())
  }

  @Test func `only the last row per key is kept, and a prefix sorts first`() {
    let names = ["b", "ab", "a", "b", "a", ""].enumerated().map { index, name in
      Row(RowOrderTests.names, [.text(name), .integer(Int64(index))])
    }
    let sorted = RowOrder.sorted(names, keyColumnCounts: RowOrderTests.counts)
    #expect(sorted == [names[5], names[4], names[1], names[3]])
  }
}
