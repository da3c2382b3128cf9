import LaneStorage
import Platform
import Records
import StorageTestKit
import Telemetry
import Testing

/// Write-behind buffering and archiving of rows.
struct WriteBehindTests {
  @Test func `writes below the size of a flush commit no rows until they are read`() throws {
    let directory = try TemporaryDirectory()
    let durable = Monitor<UInt64>(0)
    var options = StorageOptions()
    options.rowDelayNanoseconds = { _ in 1 << 50 }
    let (storage, _) = try SwarmStorage.open(
      directory: directory.path, tables: TestTables.all, options: options, logger: .silent,
      onDurable: { sequence in durable.update { $0 = sequence } }, onFailure: { _ in })
    var generator = BatchGenerator(seed: 1)
    for sequence in UInt64(1)...63 {
      #expect(storage.submit(generator.next()) == .accepted)
      durable.wait { $0 == sequence ? () : nil }
    }
    #expect(storage.statistics.rowCommits == 0 && storage.statistics.logCommits == 0)

    let image = try TemporaryDirectory()
    try TestFiles.copyImage(from: directory.path, to: image.path)
    let crashed = try StorageObserver().open(image.path)
    #expect(
      crashed.1.content.heads == generator.frontiers.last && crashed.1.content.applied == Frontier()
    )

    var rows = Set<Row>()
    for table in TestTables.all {
      try storage.makeReader().forEachRow(of: table) { rows.insert($0) }
    }
    #expect(rows == Set(generator.model.rows.values) && storage.statistics.rowCommits == 1)
  }

  @Test func `a snapshot flushes only for the tables that it names`() throws {
    let (directory, durable) = (try TemporaryDirectory(), Monitor<UInt64>(0))
    var options = StorageOptions()
    options.rowDelayNanoseconds = { _ in 1 << 50 }
    let (storage, _) = try SwarmStorage.open(
      directory: directory.path, tables: TestTables.all, options: options, logger: .silent,
      onDurable: { sequence in durable.update { $0 = sequence } }, onFailure: { _ in })
    for sequence in UInt64(1)...3 {
      var batch = StorageBatch(sequence: sequence)
      batch.rows = [Row(TestTables.marks, [.text("\(sequence)")])]
      #expect(storage.submit(batch) == .accepted)
      durable.wait { $0 == sequence ? () : nil }
      for (table, count) in [(TestTables.notes, sequence - 1), (TestTables.marks, sequence)] {
        let found = Monitor<Result<Int, any Error>?>(nil)
        _ = storage.read { reader in
          try reader.beginSnapshot(currentIn: [KeyRange(table)])
          return try reader.rows("SELECT id FROM marks", limit: 10).count
        } completion: { result in
          found.update { $0 = result }
        }
        let seen = try found.wait { $0 }.get()
        #expect(seen == Int(count) && storage.statistics.rowCommits == count)
      }
    }
  }

  @Test func `promptly committed rows may reflect bundles that are only in the tail journal`()
    throws
  {
    let (directory, durable) = (try TemporaryDirectory(), Monitor<UInt64>(0))
    var options = StorageOptions()
    options.rowDelayNanoseconds = { _ in 1 << 50 }
    options.writeThroughTables = TestTables.all.map(\.number)
    let (storage, _) = try SwarmStorage.open(
      directory: directory.path, tables: TestTables.all, options: options, logger: .silent,
      onDurable: { sequence in durable.update { $0 = sequence } }, onFailure: { _ in })
    var generator = BatchGenerator(seed: 1)
    for sequence in UInt64(1)...20 {
      #expect(storage.submit(generator.next()) == .accepted)
      durable.wait { $0 == sequence ? () : nil }
    }
    #expect(storage.statistics.rowCommits > 10 && storage.statistics.logCommits == 0)
    for hasTail in [true, false] {
      let image = try TemporaryDirectory()
      try TestFiles.copyImage(from: directory.path, to: image.path)
      if !hasTail { try Files.removeIfPresent("\(image.path)/log.tail") }
      #expect(
        try Verification.run(directory: image.path, tables: TestTables.all).isIntact == hasTail)
      if hasTail {
        #expect(try StorageObserver().open(image.path).1.content.heads == generator.frontiers.last)
      } else {
        let error = #expect(throws: OpenStorageError.self) {
          try StorageObserver().open(image.path)
        }
        #expect(error?.corruption?.file == .log)
      }
    }
  }

  @Test(arguments: [false, true]) func `a replaced row is found by its digest`(
    isFlushedBetween: Bool
  ) throws {
    let archive = TableSchema(
      number: 9, name: "old_notes",
      columns: [
        .init("key", .bytes), .init("digest", .bytes), .init("encoded", .bytes),
        .init("seal", .integer),
      ],
      keyColumnCount: 2, residency: .resident, lifetime: .state, isChecksummed: true)
    var notes = TestTables.notes
    notes.archive = archive.number
    let directory = try TemporaryDirectory()
    let (storage, _) = try StorageObserver().open(directory.path, tables: [notes, archive])
    let versions = ["first", "second", "never stored"].map {
      Row(notes, [.bytes([1]), .text($0), .integer(1)])
    }
    let steps: [[Row]] =
      isFlushedBetween ? [[versions[0]], [versions[1]]] : [Array(versions[..<2])]
    for (index, rows) in steps.enumerated() {
      var batch = StorageBatch(sequence: UInt64(index + 1))
      batch.rows = rows
      #expect(storage.submit(batch) == .accepted)
      try storage.flush()
    }
    let found = try versions.map {
      try storage.makeReader().complete($0.abridged(emptying: 1...1), of: notes, archive: archive)
    }
    #expect(found == [versions[0], versions[1], nil])
  }
}
