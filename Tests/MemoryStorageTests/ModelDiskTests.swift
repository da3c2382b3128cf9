import MemoryStorage
import Primitives
import Records
import StorageTestKit
import Testing

struct ModelDiskTests {
  private func trial(_ isEncrypted: Bool, expectsDamage: Bool = false) -> DiskTrial {
    let texts = Sample.texts(0..<4)
    return DiskTrial(isEncrypted: isEncrypted) { root, acknowledge in
      let store = try MemoryStore(directory: root, secret: .zero, reserve: nil)
      for text in texts {
        try store.keep([(Sample.secret(of: text.space), text.space)])
        try store.keep([text])
        try store.sync()
        acknowledge()
      }
      try store.emptyLogs()
    } recover: { root in
      let repair = MemoryRepair(directory: root)
      for file in MemoryFile.allCases {
        if let finding = try repair.findingAtOpening(file) {
          #expect(expectsDamage, "\(finding)")
          try repair.setAside(file)
        }
        _ = try repair.salvage(file)
      }
      let found = try MemoryStore(directory: root, secret: .zero, reserve: nil).holding(texts)
      #expect(found.allSatisfy(texts.contains))
      return found.count
    }
  }

  @Test(arguments: [false, true]) func `power losses and failed syncs lose nothing`(
    isEncrypted: Bool
  ) throws {
    #expect(try trial(isEncrypted).powerLosses() + trial(isEncrypted).failedSyncs() == [])
    #expect(try trial(isEncrypted, expectsDamage: true).powerLosses(ignoringSyncs: true) != [])
  }

  @Test(arguments: [false, true]) func `a flipped bit in any frame costs at most the text in it`(
    isEncrypted: Bool
  ) throws {
    let failures = try trial(isEncrypted, expectsDamage: true).flips(in: "texts.db-wal", from: 0)
    #expect(
      failures.count > 10 && failures.compactMap(\.self).allSatisfy { $0 == "lost 1 of 4 steps" },
      "\(failures)")
  }
}
