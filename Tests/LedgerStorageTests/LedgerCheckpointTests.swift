import LedgerStorage
import Platform
import StorageTestKit
import Testing

@Suite struct LedgerCheckpointTests {
  /// The number of blocks within which a checkpoint must happen.
  private static let blocksMax = 20_000

  /// Commits blocks until the main database file has `pages` pages. Returns whether it got there.
  private func grow(
    _ ledger: LedgerDatabase, to pages: UInt64, _ builder: inout ChainBuilder
  ) throws -> Bool {
    for _ in 0..<LedgerCheckpointTests.blocksMax {
      if Files.byteCount(of: "\(ledger.directory)/ledger.db") >= pages * 4_096 { return true }
      try ledger.commit(.executing(builder.next()), durable: false)
    }
    return false
  }

  @Test func `a long write-ahead log is checkpointed while blocks are committed`() throws {
    let directory = try TemporaryDirectory()
    var options = LedgerOptions()
    options.checkpointPages = 32
    var builder = ChainBuilder()
    let ledger = try LedgerDatabase.open(
      directory: directory.ledger, chain: TestChain.chain, tables: TestTables.all, options: options)
    #expect(try grow(ledger, to: 40, &builder))
    do {
      // A read view blocks checkpoints only while it is open.
      let view = try #require(
        try LedgerReadView(
          directory: directory.ledger, chain: TestChain.chain, tables: TestTables.all))
      let height = view.executed.height
      for _ in 0..<100 { try ledger.commit(.executing(builder.next()), durable: false) }
      #expect(try view.reads.executedTip()?.height == height)
    }
    #expect(try grow(ledger, to: 120, &builder))
    let tip = try ledger.reads.tip()
    try ledger.close()
    #expect(Files.byteCount(of: "\(directory.ledger)/ledger.db-wal") == 0)
    let reopened = try LedgerDatabase.open(directory)
    #expect(try tip != nil && reopened.reads.tip() == tip)
    try reopened.close()
  }
}
