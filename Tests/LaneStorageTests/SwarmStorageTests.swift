import Crypto
import Database
import Glibc
import LaneStorage
import Platform
import Primitives
import Records
import StorageTestKit
import Testing

/// Opening, writing, closing and opening again.
struct SwarmStorageTests {
  @Test func `a new directory is empty and counts as closed`() throws {
    let directory = try TemporaryDirectory()
    let (storage, recovery) = try Reports().open("\(directory.path)/swarm")
    #expect(recovery.content.lanes.isEmpty)
    #expect(recovery.content.applied == Frontier())
    #expect(recovery.content.wasClosed)
    #expect(recovery.content.stateOrigin == .created)
    try storage.close()
  }

  @Test func `closing releases every descriptor while the storage is still referenced`() throws {
    let directory = try TemporaryDirectory()
    let storage = try Reports().open(directory.path).0
    var maker = StepMaker(seed: 1)
    #expect(storage.submit(maker.next()) == .accepted)
    #expect(!TestFiles.openFiles(below: directory.path).isEmpty)
    try storage.close()
    #expect(TestFiles.openFiles(below: directory.path).isEmpty)
    #expect(storage.submit(maker.next()) == .stopped)
  }

  @Test(arguments: 0..<8 as Range<UInt64>)
  func `what was durable is found again`(seed: UInt64) throws {
    let directory = try TemporaryDirectory()
    var maker = StepMaker(seed: seed)
    let reports = Reports()
    let (storage, _) = try reports.open(directory.path)
    for _ in 0..<50 {
      #expect(storage.submit(maker.next()) == .accepted)
    }
    try storage.flush()
    #expect(reports.durableSequence == 50)
    try storage.close()
    #expect(storage.submit(maker.next()) == .stopped)

    let (again, recovery) = try Reports().open(directory.path)
    #expect(recovery.content.wasClosed)
    #expect(recovery.content.stateOrigin == .kept)
    #expect(recovery.content.heads == maker.frontiers[49])
    #expect(recovery.content.applied == maker.frontiers[49])
    #expect(recovery.content.rowSet == maker.rowSets[49])
    #expect(try recovery.computedRowSet() == maker.rowSets[49])
    for lane in recovery.content.lanes {
      #expect(lane.outline.count == lane.head.number)
      #expect(lane.outline.fingerprint(of: lane.head.number) == lane.head.digest.words.0)
    }
    try again.close()
    #expect(reports.allFailures.isEmpty)
  }

  @Test func `of a long lane the latest bundles are known, and how old the others are`() throws {
    let directory = try TemporaryDirectory()
    let (storage, _) = try Reports().open(directory.path)
    var author = LaneAuthor(1)
    var batch = StorageBatch(sequence: 1)
    let count = UInt64(LaneOutline.recentMin + LaneOutline.sampleInterval + 100)
    for _ in 0..<count { author.append([[1]], to: &batch) }
    let bundles = batch.bundles
    #expect(storage.submit(batch) == .accepted)
    try storage.close()
    let (again, recovery) = try Reports().open(directory.path)
    let outline = try #require(recovery.content.lanes.first?.outline)
    #expect(outline.count == count)
    for (place, bundle) in bundles.enumerated().dropFirst(LaneOutline.sampleInterval + 100) {
      #expect(outline.fingerprint(of: UInt64(place + 1)) == bundle.digest.words.0)
    }
    #expect(outline.fingerprint(of: UInt64(LaneOutline.sampleInterval + 100)) == nil)
    let time = bundles[LaneOutline.sampleInterval + 50].header.lastTime
    #expect(outline.last(notAfter: time, upTo: count) == UInt64(LaneOutline.sampleInterval))
    try again.close()
    let path = "\(directory.path)/log.db"
    try RawDatabase.execute("DELETE FROM bundles WHERE number = \(count - 7)", on: path)
    #expect(throws: OpenStorageError.self) { try Reports().open(directory.path) }
  }

  @Test func `an early gap in a long lane is found by whoever reads across it`() async throws {
    let directory = try TemporaryDirectory()
    let (storage, _) = try Reports().open(directory.path)
    var author = LaneAuthor(1)
    var batch = StorageBatch(sequence: 1)
    for _ in 0..<LaneOutline.recentMin + 100 { author.append([[1]], to: &batch) }
    #expect(storage.submit(batch) == .accepted)
    try storage.close()
    try RawDatabase.execute(
      "DELETE FROM bundles WHERE number = 50", on: "\(directory.path)/log.db")
    unlink("\(directory.path)/state.db")
    let (again, recovery) = try Reports().open(directory.path)
    var last: UInt64 = 0
    #expect(throws: StoredValueError.self) {
      try recovery.forEachUnappliedBundle { last = $0.header.number }
    }
    #expect(last == 49)
    let lane = author.lane
    for (from, to) in [(40, 60), (50, 60), (50, 51)] as [(UInt64, UInt64)] {
      await #expect(throws: StoredValueError.self) {
        try await again.reading {
          try $0.bundles(of: lane, from: from, to: to, bytesMax: 1 << 20)
        }
      }
    }
    let sound = try await again.reading {
      try $0.bundles(of: lane, from: 51, to: 60, bytesMax: 1 << 20)
    }
    #expect(sound.count == 10)
    try again.close()
  }

  @Test func `long write-ahead logs are moved while steps go on`() throws {
    let directory = try TemporaryDirectory()
    var options = StorageOptions()
    options.checkpointPages = 32
    var maker = StepMaker(seed: 4)
    let reports = Reports()
    let (storage, _) = try reports.open(directory.path, options: options)
    while storage.statistics.checkpoints < 6, maker.sequence < 20_000 {
      #expect(storage.submit(maker.next()) == .accepted)
      try storage.flush()
    }
    #expect(storage.statistics.checkpoints >= 6)
    #expect(storage.statistics.batches == maker.sequence)
    let last = maker.frontiers.count - 1
    try storage.close()
    #expect(TestFiles.read("\(directory.path)/log.db-wal").isEmpty)
    #expect(TestFiles.read("\(directory.path)/state.db-wal").isEmpty)
    let (again, recovery) = try Reports().open(directory.path)
    #expect(recovery.content.heads == maker.frontiers[last])
    #expect(try recovery.computedRowSet() == maker.rowSets[last])
    try again.close()
    #expect(reports.allFailures.isEmpty)
  }

  @Test func `a step out of order is a broken rule`() async throws {
    let directory = try TemporaryDirectory()
    await #expect(processExitsWith: .failure) {
      [path = directory.path as String] in
      let (storage, _) = try Reports().open(path)
      #expect(storage.submit(StorageBatch(sequence: 2)) == .accepted)
      _ = storage.submit(StorageBatch(sequence: 2))
    }
  }
}
