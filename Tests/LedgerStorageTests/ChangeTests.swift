import LedgerStorage
import Primitives
import Records
import StorageTestKit
import Testing

/// The change feed: a ledger's rows in the order of their last change.
struct ChangeTests {
  private static let tables = [TestTables.notes.number, BlockHeader.schema.number]

  /// Stores 12 blocks, `batch` in each commit; returns the current rows with their heights.
  private func fill(_ database: LedgerDatabase, batch: Int, abridges: Bool) throws -> [Digest:
    UInt64]
  {
    var (builder, random, transaction) = (ChainBuilder(), Xoshiro256(seed: 7), LedgerTransaction())
    var current: [[ColumnValue]: (Digest, UInt64)] = [:]
    for height in 1...UInt64(12) {
      let block = LedgerTransaction.executing(builder.next())
      transaction.blocks += block.blocks
      transaction.executed += block.executed
      let fresh = (0..<random.next(below: 20)).map {
        TestTables.note(Int64($0 % 3), [UInt8($0), 0, UInt8(height)], "new")
      }
      for row in fresh.map({ abridges ? $0.abridged(emptying: 2...2) : $0 }) + [
        TestTables.note(9, [UInt8(height % 4)], "\(height)")
      ] {
        transaction.rows.append(row)
        transaction.rowHeights[row.digest] = height
        current[[row[0], row[1]]] = (row.digest, height)
      }
      if Int(height).isMultiple(of: batch) {
        try database.commit(exchange(&transaction, with: LedgerTransaction()), durable: false)
      }
    }
    return Dictionary(uniqueKeysWithValues: current.values)
  }

  @Test(arguments: [1, 2, 7, 1_000])
  func `paging across nodes that batch differently returns each row once, at its height`(limit: Int)
    throws
  {
    var notes = TestTables.notes
    notes.archive = 99
    let (first, second) = try (TemporaryDirectory(), TemporaryDirectory())
    let nodes = try [
      LedgerDatabase.open(first, tables: [notes]), LedgerDatabase.open(second, tables: [notes]),
    ]
    var missing = try fill(nodes[0], batch: 4, abridges: true)
    #expect(try fill(nodes[1], batch: 1, abridges: false) == missing)
    var (cursor, blocks) = (ChangeCursor(on: nodes[0].reads.chain), [UInt64]())
    for pageIndex in 0..<400 where cursor.height <= 12 {
      let page = try nodes[pageIndex % 2].reads.changes(
        after: cursor, in: Self.tables, limit: limit)
      #expect(page.changes.count <= limit)
      for (position, row) in page.changes {
        if row.table == notes.number {
          #expect(missing.removeValue(forKey: row.digest) == position.height)
        } else {
          blocks.append(position.height)
        }
      }
      cursor = try #require(ChangeCursor(page.next.description))
    }
    #expect(missing.isEmpty && blocks == Array(1...12))
  }

  @Test func `a cursor among the deferred rows before a position returns that row again`() throws {
    let directory = try TemporaryDirectory()
    let database = try LedgerDatabase.open(directory, tables: [TestTables.notes])
    _ = try fill(database, batch: 1, abridges: false)
    var cursor = ChangeCursor(on: database.reads.chain)
    let rows = try database.reads.changes(after: cursor, in: Self.tables, limit: 2).changes
    cursor = rows[0].cursor
    for (count, expected) in [(0, rows[1]), (3, rows[0])] {
      cursor.deferredCount = count
      #expect(ChangeCursor(cursor.description) == cursor)
      let page = try database.reads.changes(after: cursor, in: Self.tables, limit: 1)
      #expect(page.changes.map(\.value.digest) == [expected.value.digest])
      #expect(page.next.deferredCount == 0)
    }
    #expect(ChangeCursor("ab.5.9.0.3.AQ.2")?.at(floor: 0).description == "ab.5.0.0.0")
  }

  @Test func `a position at or below another floor is dropped`() throws {
    let cursor = try #require(ChangeCursor("ab.5.9.0.3.AQ"))
    #expect(cursor.at(floor: 9) == cursor)
    #expect(cursor.at(floor: 0).description == "ab.5.0.0")
    #expect(ChangeCursor("ab.12.9.0.3.AQ")?.at(floor: 11).description == "ab.12.11.0.3.AQ")
    #expect(ChangeCursor("ab.12.9.0.3.AQ")?.at(floor: 12).description == "ab.12.12.0")
    for text in [
      "", "ab.1.2", "ab.1.2.3.4", "ab.-1.0.0", "ab.\(UInt64.max).0.0", "ab.1.0.0.65536.AQ",
    ] { #expect(ChangeCursor(text) == nil) }
  }
}
