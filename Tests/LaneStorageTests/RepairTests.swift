import Database
import Glibc
import LaneStorage
import Platform
import Primitives
import Records
import StorageTestKit
import Telemetry
import Testing

/// Directory repair: the data that it salvages, and resumption after a crash at any step.
struct RepairTests {
  /// Creates a closed directory with rows and two lanes, of 40 and 12 bundles.
  private func directory() throws -> (TemporaryDirectory, [LaneAuthor]) {
    let directory = try TemporaryDirectory()
    let (storage, _) = try StorageObserver().open(directory.path)
    try storage.setMeta("node.cluster", [1, 2, 3])
    try storage.setMeta("node.epoch", [UInt8](repeating: 7, count: 16))
    var authors = [LaneAuthor(1), LaneAuthor(2)]
    var model = RowModel()
    for sequence in 1...52 as ClosedRange<UInt64> {
      var batch = StorageBatch(sequence: sequence)
      authors[sequence <= 40 ? 0 : 1].append([[UInt8(sequence), 1, 2, 3]], to: &batch)
      model.put(
        TestTables.notes, [.bytes([UInt8(sequence)]), .text("t"), .integer(1)], to: &batch)
      try #require(storage.submit(batch) == .accepted)
    }
    try storage.close()
    return (directory, authors)
  }

  private func markCorrupt(_ file: DatabaseFile, in directory: TemporaryDirectory) throws {
    try RepairLog(directory: directory.path).record(
      StorageCorruption(file, ["a test says so\nover two lines"]), atMilliseconds: 1_000)
  }

  private func repair(
    _ directory: TemporaryDirectory,
    _ didReach: @escaping (DirectoryRepair.Step) throws -> Void = { _ in }
  ) throws -> RepairReport? {
    try DirectoryRepair(
      directory: directory.path, droppedMeta: ["node.epoch"], didReach: didReach
    ).run()
  }

  @Test func `a directory without a marker is left alone`() throws {
    let (directory, _) = try directory()
    let before = TestFiles.names(in: directory.path)
    #expect(try repair(directory) == nil)
    #expect(TestFiles.names(in: directory.path) == before)
  }

  @Test func `corrupt rows are quarantined and replayed from the lanes`() throws {
    let (directory, authors) = try directory()
    let image = TestFiles.read("\(directory.path)/state.db")
    try markCorrupt(.state, in: directory)
    let report = try #require(try repair(directory))
    #expect(report.corruption.findings == ["a test says so over two lines"])
    #expect(report.salvage == nil)
    #expect(report.quarantinedPaths.count == 1)
    #expect(TestFiles.read(report.quarantinedPaths[0]) == image)
    let (storage, recovery) = try StorageObserver().open(directory.path)
    #expect(recovery.content.applied == Frontier())
    #expect(recovery.content.heads[authors[0].lane] == 40)
    #expect(try storage.meta("node.epoch") != nil)
    try storage.close()
    #expect(try repair(directory) == nil)
  }

  @Test func `repair keeps the valid prefix of a lane and rescues the bundles after a gap`() throws
  {
    let (directory, authors) = try directory()
    try RawDatabase.execute(
      "UPDATE bundles SET body = x'0401ff0102' WHERE lane_index = 1 AND number = 17",
      on: "\(directory.path)/log.db")
    try markCorrupt(.log, in: directory)
    let report = try #require(try repair(directory))
    // A bare sum is compared as `AnyHashable`, for which Swift 6.3 emits an out-of-bounds read.
    #expect(report.salvage?.kept == UInt64(16 + 12))
    #expect(report.salvage?.rescued == 23)
    #expect(report.salvage?.rejected == 1)
    #expect(report.quarantinedPaths.count == 2)
    let (storage, recovery) = try StorageObserver().open(directory.path)
    #expect(recovery.content.heads[authors[0].lane] == 16)
    #expect(recovery.content.heads[authors[1].lane] == 12)
    #expect(try storage.meta("node.cluster") == [1, 2, 3])
    #expect(try storage.meta("node.epoch") == nil)
    try storage.close()
    let verified = try Verification.run(directory: directory.path, tables: TestTables.all)
    #expect(verified.findings == [])
    let rescued = try #require(try RescuedBundles(directory: directory.path))
    #expect(try rescued.count() == 23)
    #expect(try rescued.next(holding: recovery.content.heads, limit: 100).isEmpty)
    var held = recovery.content.heads
    held[authors[0].lane] = 17
    let due = try rescued.next(holding: held, limit: 10)
    #expect(due.count == 10)
    held[authors[0].lane] = 40
    #expect(try rescued.next(holding: held, limit: 10).isEmpty)
    #expect(try rescued.removeIfEmpty())
    #expect(!TestFiles.exists("\(directory.path)/rescued.db"))
  }

  @Test func `a lane suffix that conflicts with a finalized fork is withdrawn`() throws {
    let (directory, authors) = try directory()
    let repairLog = RepairLog(directory: directory.path)
    let position = LanePosition(lane: authors[0].lane, number: 30)
    try markCorrupt(.state, in: directory)
    let corruption = try repairLog.record(withdrawalAfter: position)
    #expect(corruption.file == .log)
    #expect(try repairLog.marker()?.withdrawal == position)
    #expect(try repairLog.marker()?.corruption == corruption)
    // Recording it again changes nothing.
    #expect(try repairLog.record(withdrawalAfter: position) == corruption)
    let report = try #require(try repair(directory))
    #expect(report.salvage?.kept == UInt64(30 + 12))
    #expect(report.salvage?.withdrawn == 10)
    #expect(report.salvage?.rescued == 0)
    let (storage, recovery) = try StorageObserver().open(directory.path)
    #expect(recovery.content.heads[authors[0].lane] == 30)
    #expect(recovery.content.heads[authors[1].lane] == 12)
    #expect(recovery.content.applied == Frontier())
    try storage.close()
    let verified = try Verification.run(directory: directory.path, tables: TestTables.all)
    #expect(verified.findings == [])
    // Only the corruption counts in the history: a fork that another node signed is not this host's
    // fault.
    #expect(try repairLog.history().map(\.name) == ["state.db"])
    #expect(try repairLog.marker() == nil)
  }

  @Test func `withdrawing an entire lane also drops its rescued bundles`() throws {
    let (directory, authors) = try directory()
    try RawDatabase.execute(
      "UPDATE bundles SET body = x'0401ff0102' WHERE lane_index = 1 AND number = 17",
      on: "\(directory.path)/log.db")
    try markCorrupt(.log, in: directory)
    #expect(try repair(directory)?.salvage?.rescued == 23)
    let repairLog = RepairLog(directory: directory.path)
    _ = try repairLog.record(withdrawalAfter: LanePosition(lane: authors[0].lane, number: 0))
    let report = try #require(try repair(directory))
    #expect(report.salvage?.kept == 12)
    #expect(report.salvage?.withdrawn == 16)
    #expect(report.salvage?.rescued == 0)
    let (storage, recovery) = try StorageObserver().open(directory.path)
    #expect(recovery.content.heads[authors[0].lane] == 0)
    try storage.close()
  }

  @Test(arguments: 0..<16 as Range<UInt64>)
  func `a salvage survives a torn page anywhere`(seed: UInt64) throws {
    let (directory, _) = try directory()
    var random = Xoshiro256(seed: seed)
    let path = "\(directory.path)/log.db"
    let pages = TestFiles.read(path).count / 4_096
    let page = random.next(below: pages)
    for offset in 0..<64 { try TestFiles.flip(path, at: page * 4_096 + offset * 64, by: 0x5a) }
    try markCorrupt(.log, in: directory)
    let report = try #require(try repair(directory)?.salvage)
    let (storage, recovery) = try StorageObserver().open(directory.path)
    #expect(recovery.content.lanes.reduce(0) { $0 + $1.head.number } == report.kept)
    try storage.close()
    let verified = try Verification.run(directory: directory.path, tables: TestTables.all)
    #expect(verified.findings == [])
    #expect(report.kept + report.rescued > 20, "page \(page) took \(report)")
  }

  @Test(arguments: ["the first page", "the root of the tree of bundles"])
  func `bundles are salvaged even if the pages that point to them are corrupt`(target: String)
    throws
  {
    let (directory, authors) = try directory()
    let path = "\(directory.path)/log.db"
    let root = try RawDatabase.integer(
      "SELECT rootpage FROM sqlite_schema WHERE name = 'bundles'", on: path)
    let page = target == "the first page" ? 0 : Int(root) - 1
    for offset in 0..<4_096 { try TestFiles.flip(path, at: page * 4_096 + offset, by: 0x5a) }
    try markCorrupt(.log, in: directory)
    let report = try #require(try repair(directory)?.salvage)
    #expect(report.kept == 52)
    #expect(report.rescued == 0)
    #expect(report.rejected == 0)
    let (storage, recovery) = try StorageObserver().open(directory.path)
    #expect(recovery.content.heads[authors[0].lane] == 40)
    #expect(recovery.content.heads[authors[1].lane] == 12)
    try storage.close()
    let verified = try Verification.run(directory: directory.path, tables: TestTables.all)
    #expect(verified.findings == [])
  }

  @Test func `a log file that is not a database is replaced with an empty one`() throws {
    let (directory, _) = try directory()
    let bytes = [UInt8](repeating: 0x41, count: 20_000)
    try TestFiles.write(bytes, to: "\(directory.path)/log.db")
    try markCorrupt(.log, in: directory)
    let report = try #require(try repair(directory))
    #expect(report.salvage?.kept == 0)
    #expect(report.quarantinedPaths.contains { TestFiles.read($0) == bytes })
    let (storage, recovery) = try StorageObserver().open(directory.path)
    #expect(recovery.content.lanes.isEmpty)
    try storage.close()
  }

  /// An injected crash.
  private struct Crash: Error {}

  @Test(arguments: [DatabaseFile.log, .state])
  func `repair resumes after a crash at any step`(file: DatabaseFile) throws {
    var stop = 0
    while true {
      let (directory, authors) = try directory()
      if file == .log {
        try RawDatabase.execute(
          "UPDATE bundles SET signature = zeroblob(64) WHERE lane_index = 2 AND number = 7",
          on: "\(directory.path)/log.db")
      }
      try markCorrupt(file, in: directory)
      var steps = 0
      do {
        _ = try repair(directory) { _ in
          steps += 1
          if steps > stop { throw Crash() }
        }
      } catch is Crash {}
      let wasInterrupted = steps > stop
      _ = try repair(directory)
      #expect(try RepairLog(directory: directory.path).marker() == nil)
      let (storage, recovery) = try StorageObserver().open(directory.path)
      #expect(recovery.content.heads[authors[0].lane] == 40)
      #expect(recovery.content.heads[authors[1].lane] == (file == .log ? 6 : 12))
      #expect(recovery.content.applied == Frontier())
      try storage.close()
      let verified = try Verification.run(directory: directory.path, tables: TestTables.all)
      #expect(verified.findings == [], "stopped after \(stop) steps")
      let kept = TestFiles.names(in: directory.path)
      #expect(
        kept.count { $0.contains(".db.damaged-") && $0.hasSuffix("Z") } == (file == .log ? 2 : 1))
      #expect(!kept.contains("log.db.new"))
      if !wasInterrupted { break }
      stop += 1
    }
    #expect(stop >= (file == .log ? 8 : 3))
  }

  @Test func `log corruption overrides state corruption in the marker, but not vice versa`() throws
  {
    let (directory, _) = try directory()
    let repairLog = RepairLog(directory: directory.path)
    try markCorrupt(.state, in: directory)
    try markCorrupt(.log, in: directory)
    #expect(try repairLog.marker()?.corruption.file == .log)
    try markCorrupt(.state, in: directory)
    #expect(try repairLog.marker()?.corruption.file == .log)
    #expect(try repairLog.history().map(\.name) == ["state.db", "log.db"])
  }

  @Test func `the repair limit applies to a one-hour window`() throws {
    let directory = try TemporaryDirectory()
    let repairLog = RepairLog(directory: directory.path)
    for number in 1...4 as ClosedRange<UInt64> {
      #expect(try repairLog.isExhausted(atMilliseconds: number * 1_000) == false)
      try repairLog.record(StorageCorruption(.state, []), atMilliseconds: number * 1_000)
      unlink("\(directory.path)/damage")
    }
    #expect(try repairLog.isExhausted(atMilliseconds: 5_000))
    #expect(try repairLog.isExhausted(atMilliseconds: 3_602_000) == false)
  }

  @Test func `a corruption marker with a flipped byte is rejected`() throws {
    let directory = try TemporaryDirectory()
    let repairLog = RepairLog(directory: directory.path)
    try repairLog.record(StorageCorruption(.log, ["found"]), atMilliseconds: 9)
    let path = "\(directory.path)/damage"
    for offset in TestFiles.read(path).indices {
      try TestFiles.flip(path, at: offset, by: 1)
      #expect(throws: RepairLog.Failure.self) { try repairLog.marker() }
      try TestFiles.flip(path, at: offset, by: 1)
    }
    #expect(try repairLog.marker()?.corruption.file == .log)
  }
}
