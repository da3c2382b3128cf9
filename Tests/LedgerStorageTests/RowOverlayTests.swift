import LedgerStorage
import Primitives
import Records
import Testing

struct RowOverlayTests {
  private static let table = TableSchema(
    number: 1, name: "pairs", columns: [.init("key", .integer), .init("value", .integer)],
    keyColumnCount: 1, residency: .resident, lifetime: .state)

  private static func row(_ key: Int64, _ value: Int64?) -> Row {
    value.map { Row(table, [.integer(key), .integer($0)]) }
      ?? Row(removing: [.integer(key)], from: table)
  }

  private static func page(of values: [Int64: Int64], after start: Int64, limit: Int) -> [Row] {
    values.keys.filter { $0 > start }.sorted().prefix(limit).map { row($0, values[$0]) }
  }

  @Test(arguments: UInt64(1)...50)
  func `reads through an overlay equal reads after its commit`(seed: UInt64) {
    var random = Xoshiro256(seed: seed)
    let keys = Int64(-6)...6
    var stored: [Int64: Int64] = [:]
    for key in keys where random.next() % 3 > 0 { stored[key] = 0 }
    var committed = stored
    var changes: [Row] = []
    for key in keys where random.next() % 2 == 0 {
      committed[key] = random.next() % 2 == 0 ? nil : 1
      changes.append(Self.row(key, committed[key]))
    }
    random.shuffle(&changes)
    let overlay = RowOverlay(changes, keyColumnCount: 1)
    for key in keys {
      for limit in [1, 2, 5, .max] {
        let rows = Self.page(of: stored, after: key, limit: overlay.storedLimit(for: limit))
        #expect(
          overlay.page(over: rows, after: [.integer(key)], limit: limit)
            == Self.page(of: committed, after: key, limit: limit))
      }
      let own = RowOverlay(changes.filter { $0[0] == .integer(key) }, keyColumnCount: 1)
      let before = stored[key].map { [Self.row(key, $0)] } ?? []
      let after = committed[key].map { [Self.row(key, $0)] } ?? []
      #expect(own.row(over: before) == after)
    }
  }
}
