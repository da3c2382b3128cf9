import Crypto
import Database
import LedgerStorage
import Primitives
import Records
import StorageTestKit
import Testing

/// What blocks led to, as far as it is kept.
@Suite struct LedgerEventTests {
  /// The heights of which there are events.
  private func heights(_ reads: LedgerReads) throws -> [UInt64] {
    var heights: [UInt64] = []
    while let next = try reads.events(after: heights.last ?? 0) { heights.append(next.height) }
    return heights
  }

  private func open(
    _ directory: TemporaryDirectory, _ options: LedgerOptions
  ) throws -> LedgerDatabase {
    try LedgerDatabase.open(
      directory: directory.ledger, chain: Owner.chain, tables: TestTables.all, options: options)
  }

  @Test func `the oldest events go by number and by size, also after a restart`() throws {
    let directory = try TemporaryDirectory()
    var maker = ChainMaker()
    var options = LedgerOptions()
    options.eventHeights = 5
    var ledger = try open(directory, options)
    for _ in 0..<9 { try ledger.commit(.executing(maker.next()), durable: false) }
    #expect(try heights(ledger.reads) == [5, 6, 7, 8, 9])
    #expect(try ledger.reads.events(after: 7) == BlockEvents(height: 8, bytes: [8, 1, 2, 3]))
    #expect(try ledger.reads.events(after: 9) == nil)
    #expect(try ledger.reads.events(after: .max) == nil)
    try ledger.close()
    options.eventBytes = 8
    ledger = try open(directory, options)
    try ledger.commit(.executing(maker.next()), durable: false)
    #expect(try heights(ledger.reads) == [9, 10])
    // One block alone may be larger than all that is kept.
    var large = LedgerTransaction.executing(maker.next())
    large.events = [BlockEvents(height: 11, bytes: Array(repeating: 7, count: 100))]
    try ledger.commit(large, durable: false)
    #expect(try heights(ledger.reads) == [11])
    try ledger.close()
  }

  @Test func `a ledger of version 2 is sound, and has events from the next block on`() throws {
    let directory = try TemporaryDirectory()
    var maker = try LedgerDatabase.make(directory, blocks: 3)
    let connection = try SQLiteFile(path: "\(directory.ledger)/ledger.db").open(.writer)
    try connection.execute("DROP TABLE events")
    try connection.execute("DROP TABLE packs")
    try connection.execute("DROP INDEX rows_by_height")
    try connection.execute("ALTER TABLE rows DROP COLUMN height")
    try connection.execute("PRAGMA user_version = 2")
    try connection.checkpointAndTruncate()
    let report = try LedgerVerification.run(
      directory: directory.ledger, genesis: maker.committee.set, chain: Owner.chain,
      tables: TestTables.all)
    #expect(report.findings.isEmpty && report.height == 3)
    let ledger = try LedgerDatabase.open(directory)
    #expect(try heights(ledger.reads).isEmpty)
    try ledger.commit(.executing(maker.next()), durable: false)
    #expect(try heights(ledger.reads) == [4])
    try ledger.close()
  }
}
