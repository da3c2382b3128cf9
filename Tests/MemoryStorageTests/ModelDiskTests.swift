import MemoryStorage
import Primitives
import Records
import StorageTestKit
import Testing

struct ModelDiskTests {
  private func trial(_ isEncrypted: Bool, expectsCorruption: Bool = false) -> DiskTrial {
    let texts = Sample.texts(0..<4)
    return DiskTrial(isEncrypted: isEncrypted) { root, acknowledge in
      let store = try MemoryStore(directory: root, secret: .zero, reserve: nil)
      for text in texts {
        try store.insert([(Sample.secret(of: text.space), text.space)])
        try store.insert([text])
        try store.sync()
        acknowledge()
      }
      try store.truncateLogs()
    } recover: { root in
      let repair = MemoryRepair(directory: root)
      for file in MemoryFile.allCases {
        if let finding = try repair.startupFinding(file) {
          #expect(expectsCorruption, "\(finding)")
          try repair.setAside(file)
        }
        _ = try repair.salvage(file)
      }
      let found = try MemoryStore(directory: root, secret: .zero, reserve: nil).intact(texts)
      #expect(found.allSatisfy(texts.contains))
      return found.count
    }
  }

  @Test(arguments: [false, true]) func `power losses and failed syncs lose nothing`(
    isEncrypted: Bool
  ) throws {
    #expect(try trial(isEncrypted).powerLosses() + trial(isEncrypted).failedSyncs() == [])
    #expect(try trial(isEncrypted, expectsCorruption: true).powerLosses(ignoringSyncs: true) != [])
  }

  @Test(arguments: [false, true]) func `a flipped bit in any frame costs at most the text in it`(
    isEncrypted: Bool
  ) throws {
    let failures = try trial(isEncrypted, expectsCorruption: true).flips(
      in: "texts.db-wal", from: 0)
    #expect(
      failures.count > 10 && failures.compactMap(\.self).allSatisfy { $0 == "lost 1 of 4 steps" },
      "\(failures)")
  }
}
