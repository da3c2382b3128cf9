import Journal
import Records
import StorageTestKit
import Telemetry
import Testing
import VoteStorage

struct ModelDiskTests {
  private func trial(_ isEncrypted: Bool) -> DiskTrial {
    func open(_ root: String) throws -> (journal: VoteJournal, recovery: VoteRecovery) {
      var options = VoteJournalOptions()
      options.fileBytes = 32_768
      return try VoteJournal.open(
        directory: "\(root)/votes", marker: "\(root)/signed", key: TestIdentity.key,
        chain: TestIdentity.chain,
        options: options, logger: .silent, onDurable: { _ in }, onFailure: { _ in })
    }
    let records = (1...6).map { (seed: UInt64) in testBytes(seed == 5 ? 6_000 : 700, seed: seed) }
    return DiskTrial(isEncrypted: isEncrypted) { root, acknowledge in
      let journal = try open(root).journal
      for (index, record) in records.enumerated() {
        _ = journal.submit(
          VoteStep(
            sequence: UInt64(index + 1), records: index == 2 ? Array(records[...2]) : [record],
            isCheckpoint: index == 2))
        try journal.flush()
        acknowledge()
      }
      try journal.close()
    } recover: { root in
      let found = try open(root).recovery
      #expect(records.starts(with: found.records))
      return found.hasLostVotes ? -1 : found.records.count
    }
  }

  @Test(arguments: [false, true]) func `power losses and failed syncs lose nothing`(
    isEncrypted: Bool
  ) throws {
    #expect(try trial(isEncrypted).powerLosses() + trial(isEncrypted).failedSyncs() == [])
    #expect(try trial(isEncrypted).powerLosses(ignoringSyncs: true) != [])
  }

  @Test(arguments: [false, true]) func `a flipped bit in any frame loses nothing`(isEncrypted: Bool)
    throws
  {
    #expect(
      try trial(isEncrypted).flips(in: "votes/votes-1", from: 2) == Array(repeating: nil, count: 9))
  }
}
