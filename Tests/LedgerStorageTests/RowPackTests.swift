import LedgerStorage
import Database
import Merkle
import Primitives
import Records
import StorageTestKit
import Testing

/// Abridged rows in the ledger's database.
struct RowPackTests {
  @Test func `the tree's changes are recovered from packs, and not stored twice`() throws {
    var notes = TestTables.notes
    notes.archive = 99
    let directory = try TemporaryDirectory()
    let database = try LedgerDatabase.open(directory, tables: [notes])
    let packed = (0..<3).map { group in
      (0..<50).map { TestTables.note(Int64(group), [UInt8($0)], "text").abridged(emptying: 2...2) }
    }
    let removals = packed[1].map { Row(removing: $0, from: notes) }
    var (builder, trees) = (ChainBuilder(), [SparseMerkleTrie()])
    for rows in [packed[0] + [TestTables.note(9, [], "whole")], packed[1], removals + packed[2]] {
      var (transaction, tree) = (
        LedgerTransaction.executing(builder.next()), trees[trees.count - 1]
      )
      transaction.rows = rows
      transaction.treeChanges = rows.map {
        TrieEdit(key: $0.trieKey(columnCount: 2), value: $0.isRemoval ? nil : $0.digest)
      }
      try database.commit(transaction, durable: false)
      try tree.apply(inOrder: transaction.treeChanges)
      trees.append(tree)
    }
    for (height, var tree) in trees.enumerated() {
      try tree.apply(inOrder: database.reads.treeChanges(after: UInt64(height)))
      #expect(tree.root == trees[3].root)
    }
    let file = try SQLiteFile(path: "\(directory.ledger)/ledger.db").open(.reader)
    #expect(try file.integer("SELECT sum(length(edits)) FROM tree_changes") == Int64(65 + 50 * 33))
  }

  @Test func `abridged rows are packed, visible to every kind of read, and scrubbed`() throws {
    var notes = TestTables.notes
    notes.archive = 99
    let directory = try TemporaryDirectory()
    let database = try LedgerDatabase.open(directory, tables: [TestTables.tallies, notes])
    var builder = ChainBuilder()
    var transaction = LedgerTransaction.executing(builder.next())
    let rows = (0..<900).map {
      TestTables.note(Int64($0 % 3), Array("\($0)".utf8), "text \($0)").abridged(emptying: 2...2)
    }
    transaction.rows = rows
    try database.commit(transaction, durable: false)
    let reads = database.reads
    for row in rows.suffix(20) {
      #expect(try reads.row(table: notes.number, key: [row[0], row[1]]) == row)
    }
    #expect(try reads.row(table: notes.number, key: [rows[0][0], rows[1][1]]) == nil)
    #expect(
      try Set(reads.rows(table: notes.number, beginningWith: [.integer(1)]))
        == Set(rows.filter { $0[0] == .integer(1) }))
    #expect(try reads.rowCount() == 900)
    for (height, count) in [(0, 900), (1, 0)] {
      var found = 0
      try reads.forEachPage(changedAfter: UInt64(height)) { found += $0.count }
      #expect(found == count)
    }

    try tamper(directory, "UPDATE packs SET count = count + 1")
    var (scrub, findings) = (LedgerScrub(), [LedgerFinding]())
    while scrub.passCount == 0 { findings += try scrub.step(reads, limit: 64).findings }
    #expect(findings.map(\.table) == Array(repeating: "packs", count: 6))
    #expect(throws: LedgerError.self) {
      try reads.rows(table: notes.number, beginningWith: [.integer(1)])
    }
  }
}
