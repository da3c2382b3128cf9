import LedgerStorage
import Platform
import StorageTestKit
import Testing

@Suite struct LedgerCheckpointTests {
  /// Blocks after which a log that is not moved by now never will be.
  private static let blocksMax = 20_000

  /// Commits blocks until the database itself has grown to as many pages.
  private func grow(
    _ ledger: LedgerDatabase, to pages: UInt64, _ maker: inout ChainMaker
  ) throws -> Bool {
    for _ in 0..<LedgerCheckpointTests.blocksMax {
      if Files.byteCount(of: "\(ledger.directory)/ledger.db") >= pages * 4_096 { return true }
      try ledger.commit(.executing(maker.next()), durable: false)
    }
    return false
  }

  @Test func `a long write-ahead log is moved while blocks are committed`() throws {
    let directory = try TemporaryDirectory()
    var options = LedgerOptions()
    options.checkpointPages = 32
    var maker = ChainMaker()
    let ledger = try LedgerDatabase.open(
      directory: directory.ledger, chain: Owner.chain, tables: TestTables.all, options: options)
    #expect(try grow(ledger, to: 40, &maker))
    do {
      // Whoever holds a moment holds it up, and no longer than that.
      let moment = try #require(
        try LedgerReadView(
          directory: directory.ledger, chain: Owner.chain, tables: TestTables.all))
      let height = moment.executed.height
      for _ in 0..<100 { try ledger.commit(.executing(maker.next()), durable: false) }
      #expect(try moment.reads.executedTip()?.height == height)
    }
    #expect(try grow(ledger, to: 120, &maker))
    let tip = try ledger.reads.tip()
    try ledger.close()
    #expect(Files.byteCount(of: "\(directory.ledger)/ledger.db-wal") == 0)
    let again = try LedgerDatabase.open(directory)
    #expect(try tip != nil && again.reads.tip() == tip)
    try again.close()
  }
}
