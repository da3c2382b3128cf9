import Database
import LaneStorage
import Platform
import Primitives
import Records
import StorageTestKit
import Testing

/// Tables whose first column is stored as a local number.
struct RowGroupsTests {
  private static func links(isGrouped: Bool) -> TableSchema {
    var table = TestTables.links
    table.isGrouped = isGrouped
    return table
  }

  private func store(_ rows: [Row], as sequence: Int, in storage: SwarmStorage) throws {
    var batch = StorageBatch(sequence: UInt64(sequence))
    batch.rows = rows
    #expect(storage.submit(batch) == .accepted)
    try storage.flush()
  }

  @Test(arguments: [false, true])
  func `a file keeps its layout and its rows, and passes verification`(wasGrouped: Bool) throws {
    let directory = try TemporaryDirectory()
    var generator = BatchGenerator(seed: 3)
    for isGrouped in [wasGrouped, true] {
      let tables = [TestTables.notes, Self.links(isGrouped: isGrouped), TestTables.marks]
      let (storage, _) = try StorageObserver().open(directory.path, tables: tables)
      for _ in 0..<100 { #expect(storage.submit(generator.next()) == .accepted) }
      try storage.flush()
      var rows = Set<Row>()
      for table in tables { try storage.makeReader().forEachRow(of: table) { rows.insert($0) } }
      #expect(rows == Set(generator.model.rows.values))
      let kind = try storage.makeReader().rows(
        "SELECT type FROM sqlite_schema WHERE name = 'links'", limit: 1)
      #expect(kind == [[.text(wasGrouped ? "view" : "table")]])
      try storage.close()
      #expect(try Verification.run(directory: directory.path, tables: tables).findings == [])
    }
  }

  @Test func `a group has a number exactly while it has rows`() throws {
    let (directory, table) = (try TemporaryDirectory(), Self.links(isGrouped: true))
    let (storage, _) = try StorageObserver().open(directory.path, tables: [table])
    var (random, model) = (Xoshiro256(seed: 1), [[ColumnValue]: Row]())
    for step in 1...100 {
      let rows = (0..<6).map { _ -> Row in
        // The sort order of a commit cannot tell these groups apart.
        let group = [UInt8](repeating: 7, count: 8) + [UInt8(random.next() % 3)]
        let key: [ColumnValue] = [.bytes(group), .integer(Int64(random.next() % 2))]
        model[key] = random.next() % 2 == 0 ? nil : Row(table, key + [.integer(Int64(step))])
        return model[key] ?? Row(removing: key, from: table)
      }
      try store(rows, as: step, in: storage)
      let reader = try storage.makeReader()
      let stored = try reader.rows("SELECT * FROM links", limit: 9)
      #expect(Set(stored) == Set(model.values.map(\.values)))
      let groups = try reader.rows("SELECT source FROM links_group", limit: 9)
      #expect(Set(groups.joined()) == Set(model.keys.map { $0[0] }))
    }
  }

  @Test func `rows of new groups dirty a few pages, however many groups there are`() throws {
    let (directory, table) = (try TemporaryDirectory(), Self.links(isGrouped: true))
    let (storage, _) = try StorageObserver().open(directory.path, tables: [table])
    func rows(_ groups: Range<UInt64>, _ targets: Range<Int64>) -> [Row] {
      groups.flatMap { group in
        var random = Xoshiro256(seed: group)
        let name = ColumnValue.bytes(Digest(words: random.next(), 0, 0, 0).bytes)
        return targets.map { Row(table, [name, .integer($0), .null]) }
      }
    }
    try store(rows(0..<200, 0..<100), as: 1, in: storage)
    try store(rows(200..<300, 0..<1), as: 2, in: storage)
    let before = Files.byteCount(of: "\(directory.path)/state.db-wal")
    try store(rows(200..<300, 1..<2), as: 3, in: storage)
    #expect(
      (1...12).contains((Files.byteCount(of: "\(directory.path)/state.db-wal") - before) / 4_096))
  }
}
