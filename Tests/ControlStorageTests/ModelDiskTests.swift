import ControlStorage
import Records
import StorageTestKit
import Testing

struct ModelDiskTests {
  private func trial(_ isEncrypted: Bool) -> DiskTrial {
    let entries = (1...5).flatMap { (index: UInt64) in
      RaftEntry.run(index...index, term: index / 2 + 1, byteCount: index == 3 ? 9_000 : 40)
    }
    return DiskTrial(isEncrypted: isEncrypted) { root, acknowledge in
      let storage = try ControlStorage.open("\(root)/control").storage
      for entry in entries {
        let step = ControlWrite.step(
          entry.index, term: entry.term, vote: 5, commit: entry.index, entries: [entry]
        ) { $0.localSnapshot = entry.index == 4 ? .make(4, term: 3) : nil }
        _ = storage.submit(step)
        try storage.flush()
        acknowledge()
      }
      try storage.close()
    } recover: { root in
      let found = try ControlStorage.open("\(root)/control").recovery
      #expect(entries.starts(with: found.entries))
      #expect(found.entries.isEmpty || found.hardState.vote == RaftID(5))
      return found.entries.count
    }
  }

  @Test(arguments: [false, true]) func `power losses and failed syncs lose nothing`(
    isEncrypted: Bool
  ) throws {
    #expect(try trial(isEncrypted).powerLosses() + trial(isEncrypted).failedSyncs() == [])
    #expect(try trial(isEncrypted).powerLosses(ignoringSyncs: true) != [])
  }

  @Test(arguments: [false, true]) func `a flipped bit in any frame or slot loses nothing`(
    isEncrypted: Bool
  ) throws {
    let frames = try trial(isEncrypted).flips(in: "control/\(CorruptionTests.log)", from: 1)
    #expect(frames == Array(repeating: nil, count: 12))
    #expect(
      try trial(isEncrypted).flips(in: "control/hard-state", from: 0, keepingPercent: 100) == [
        nil, nil,
      ])
  }
}
