import Database
import Glibc
import LaneStorage
import Platform
import Primitives
import Records
import StorageTestKit
import Telemetry
import Testing
import Wire

/// Detection of a flipped byte anywhere on disk, unless the byte is unused.
struct FlipTests {
  /// Creates small, closed databases with two lanes, rows, a proof and metadata.
  static func closedDirectory() throws -> TemporaryDirectory {
    let directory = try TemporaryDirectory()
    var generator = BatchGenerator(seed: 5, lanes: 2)
    let (storage, _) = try StorageObserver().open(directory.path)
    try storage.setMeta("node.cluster", [1, 2, 3, 4])
    try storage.setMeta("node.epoch", [UInt8](repeating: 7, count: 16))
    for _ in 0..<8 { try #require(storage.submit(generator.next()) == .accepted) }
    var first = StorageBatch(sequence: 1)
    var second = StorageBatch(sequence: 1)
    var author = LaneAuthor(90)
    var fork = LaneAuthor(90)
    author.append([[1]], to: &first)
    fork.append([[2]], to: &second)
    var proofs = StorageBatch(sequence: generator.sequence + 1)
    proofs.proofs = [
      try #require(
        EquivocationProof(
          checking: first.bundles[0].signedHeader, against: second.bundles[0].signedHeader))
    ]
    try #require(storage.submit(proofs) == .accepted)
    try storage.close()
    return directory
  }

  /// Returns the tables of `file`. A byte is in use if it affects a value that SQLite reads from
  /// their B-trees, ignoring indexes.
  static func tables(of file: String) -> [String] {
    file == "log.db"
      ? ["lanes", "bundles", "tiles", "proofs", "meta"]
      : ["notes", "links", "marks", "applied", "row_set", "state_meta"]
  }

  /// The distance between flipped bytes. It does not divide the page size, so the offset within a
  /// page varies. A smaller stride makes the test slower.
  private static let stride = 211

  @Test(arguments: ["log.db", "state.db"])
  func `a flipped byte is detected or unused`(file: String) throws {
    let directory = try FlipTests.closedDirectory()
    let path = "\(directory.path)/\(file)"
    let image = TestFiles.read(path)
    try #require(image.count > 20_000)
    let content = try #require(RawDatabase.content(of: FlipTests.tables(of: file), in: path))
    var found = 0
    var unused = 0
    for offset in Swift.stride(from: 0, to: image.count, by: FlipTests.stride) {
      var flipped = image
      flipped[offset] ^= offset.isMultiple(of: 3) ? 0xff : 1 << UInt8(offset % 8)
      for name in ["log.db-wal", "log.db-shm", "state.db-wal", "state.db-shm"] {
        unlink("\(directory.path)/\(name)")
      }
      try TestFiles.write(flipped, to: path)
      let report = try? Verification.run(directory: directory.path, tables: TestTables.all)
      if report?.isIntact != true {
        found += 1
        continue
      }
      unused += 1
      #expect(
        RawDatabase.content(of: FlipTests.tables(of: file), in: path) == content,
        "the byte at \(offset) says something else and nobody noticed")
    }
    // Most bytes of a small database are free space, but many flips must still hit content.
    #expect(found > 20, "\(found) found, \(unused) unused")
  }

  /// Returns an offset of `needle` whose third byte is live data. Pages also keep stale bytes of
  /// replaced rows.
  private static func liveOffset(
    of needle: [UInt8], in image: [UInt8], _ file: String, _ directory: String
  ) throws -> Int? {
    let probe = "\(directory)/probe"
    defer { unlink(probe) }
    try TestFiles.write(image, to: probe)
    let content = RawDatabase.content(of: tables(of: file), in: probe)
    for offset in image.offsets(of: needle).reversed() {
      var flipped = image
      flipped[offset + 2] ^= 0xff
      try TestFiles.write(flipped, to: probe)
      if RawDatabase.content(of: tables(of: file), in: probe) != content { return offset }
    }
    return nil
  }

  @Test(arguments: ["log.db", "state.db"])
  func `a database that is deleted while open is reported as corrupt`(file: String) throws {
    let directory = try FlipTests.closedDirectory()
    let corruptions = CorruptionRecorder()
    let (storage, _) = try SwarmStorage.open(
      directory: directory.path, tables: TestTables.all, logger: .silent, onDurable: { _ in },
      onFailure: { _ in }, onCorruption: { corruptions.add($0) })
    try Files.remove("\(directory.path)/\(file)")
    _ = corruptions.scrub(storage)
    #expect(corruptions.all.map(\.file.name) == [file])
    try? storage.close()
    withExtendedLifetime(directory) {}
  }

  @Test(arguments: ["log.db", "state.db"])
  func `a scrub detects a flipped byte in an open database`(file: String) throws {
    let directory = try FlipTests.closedDirectory()
    let path = "\(directory.path)/\(file)"
    let image = TestFiles.read(path)
    let corruptions = CorruptionRecorder()
    let (storage, _) = try SwarmStorage.open(
      directory: directory.path, tables: TestTables.all, logger: .silent, onDurable: { _ in },
      onFailure: { _ in }, onCorruption: { corruptions.add($0) })
    guard case .intact(let bytes) = corruptions.scrub(storage) else {
      Issue.record("a sound directory is not found sound")
      return
    }
    #expect(bytes > 40_000)
    #expect(corruptions.all.isEmpty)
    var generator = BatchGenerator(seed: 5, lanes: 2)
    let header = generator.next().bundles[0].header.encoded
    let needle = file == "log.db" ? header : Array("title ".utf8)
    let offset = try #require(
      try FlipTests.liveOffset(of: needle, in: image, file, directory.path))
    try TestFiles.flip(path, at: offset + 2)
    let outcome = corruptions.scrub(storage)
    guard case .corrupt(let corruption) = outcome else {
      Issue.record("the flipped byte was not found: \(outcome)")
      return
    }
    #expect(corruption.file.name == file)
    #expect(corruptions.all == [corruption])
    #expect(storage.scrubStatistics.rounds == 1)
    #expect(storage.scrubStatistics.findings > 0)
    try? storage.close()
  }

  @Test func `a corrupt bundle is reported when it is read for a peer`() throws {
    let directory = try FlipTests.closedDirectory()
    try RawDatabase.execute(
      "UPDATE bundles SET body = x'0201ff0102' WHERE id = 2", on: "\(directory.path)/log.db")
    let corruptions = CorruptionRecorder()
    let (storage, recovery) = try SwarmStorage.open(
      directory: directory.path, tables: TestTables.all, logger: .silent, onDurable: { _ in },
      onFailure: { _ in }, onCorruption: { corruptions.add($0) })
    let read = Collector<Int>()
    let lanes = recovery.content.lanes.map(\.head)
    for head in lanes {
      _ = storage.read { reader in
        try reader.bundles(of: head.lane, from: 1, to: head.number, bytesMax: 1 << 20).count
      } completion: {
        read.add((try? $0.get()) ?? -1)
      }
    }
    let counts = read.wait(for: lanes.count)
    #expect(counts.count { $0 < 0 } == 1)
    #expect(corruptions.all.map(\.file) == [.log])
    try storage.close()
  }

  @Test(arguments: 0..<2 as Range<UInt64>)
  func `a scrub during concurrent writes reports no corruption`(seed: UInt64)
    throws
  {
    let directory = try TemporaryDirectory()
    let corruptions = CorruptionRecorder()
    var options = StorageOptions()
    options.checkpointPages = 24
    let (storage, _) = try SwarmStorage.open(
      directory: directory.path, tables: TestTables.all, options: options, logger: .silent,
      onDurable: { _ in }, onFailure: { _ in }, onCorruption: { corruptions.add($0) })
    var generator = BatchGenerator(seed: seed, lanes: 2)
    let outcomes = Collector<ScrubOutcome>()
    var rounds = 0
    for step in 0..<160 {
      // Ensures that a second round starts, even on a busy machine.
      if step == 80 { _ = outcomes.wait(for: rounds) }
      if outcomes.all.count == rounds {
        rounds += 1
        storage.scrub { outcomes.add($0) }
      }
      try #require(storage.submit(generator.next()) == .accepted)
      if generator.sequence.isMultiple(of: 8) {
        try storage.setMeta("counter", [UInt8(generator.sequence & 0xff)])
      }
    }
    for outcome in outcomes.wait(for: rounds) {
      guard case .intact = outcome else {
        Issue.record("\(outcome)")
        continue
      }
    }
    #expect(corruptions.all.isEmpty)
    #expect(rounds > 1)
    try storage.close()
  }
}
