import LedgerStorage
import Records
import StorageTestKit
import Testing

struct ModelDiskTests {
  private func trial(_ isEncrypted: Bool) -> DiskTrial {
    var builder = ChainBuilder()
    let blocks = (1...6).map { _ in builder.next(isCertified: true) }
    let open = { (root: String) in
      try LedgerDatabase.open(
        directory: "\(root)/ledger", chain: TestChain.chain, tables: TestTables.all)
    }
    return DiskTrial(isEncrypted: isEncrypted) { root, acknowledge in
      let ledger = try open(root)
      for block in blocks {
        var transaction = LedgerTransaction()
        transaction.epochs = block == blocks[0] ? [builder.firstEpoch] : []
        transaction.add(block)
        try ledger.commit(transaction, durable: true)
        acknowledge()
      }
      try ledger.close()
    } recover: { root in
      let ledger = try open(root)
      let found = try ledger.reads.blocks(from: 1, count: 9)
      #expect(blocks.starts(with: found))
      return found.count
    }
  }

  @Test(arguments: [false, true]) func `power losses and failed syncs lose nothing`(
    isEncrypted: Bool
  ) throws {
    #expect(try trial(isEncrypted).powerLosses() + trial(isEncrypted).failedSyncs() == [])
    #expect(try trial(isEncrypted).powerLosses(ignoringSyncs: true) != [])
  }

  @Test(arguments: [false, true])
  func `a flipped bit in any frame costs only the last blocks`(
    isEncrypted: Bool
  ) throws {
    let failures = try trial(isEncrypted).flips(in: "ledger/ledger.db-wal", from: 0).compactMap(
      \.self)
    #expect(
      failures.count > 10
        && failures.allSatisfy(["lost 1 of 6 steps", "lost 2 of 6 steps"].contains),
      "\(failures)")
  }
}
