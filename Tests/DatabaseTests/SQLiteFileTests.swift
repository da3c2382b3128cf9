import Database
import Platform
import Records
import StorageTestKit
import Testing

struct SQLiteFileTests {
  private static let migrations = [
    Migration(version: 1, statements: ["CREATE TABLE items (name TEXT PRIMARY KEY) STRICT"]),
    Migration(version: 2, statements: ["INSERT INTO items VALUES ('b'), ('é'), ('a')"]),
  ]

  private let directory: TemporaryDirectory

  init() throws { directory = try TemporaryDirectory() }

  private func file(version: Int = 2, durability: SQLiteFile.Durability = .commit) -> SQLiteFile {
    SQLiteFile(
      path: "\(directory.path)/items.db", migrations: Array(Self.migrations.prefix(version)),
      durability: durability)
  }

  @Test func `a writer applies each migration once, and a reader none`() throws {
    #expect(try file(version: 1).open(.writer).isNew)
    #expect(try file().open(.reader).integer("SELECT count(*) FROM items") == 0)
    #expect(try !file().open(.writer).isNew)
    #expect(try file().open(.writer).integer("SELECT count(*) FROM items") == 3)
    #expect(throws: SQLiteError.self) { try file().open(.reader).run("DELETE FROM items") }
  }

  @Test func `a newer schema version is rejected, but not as corruption`() throws {
    _ = try file().open(.writer)
    let error = try #require(throws: SQLiteError.self) { _ = try file(version: 1).open(.writer) }
    #expect(
      error.newerVersion?.found == 2 && error.newerVersion?.supported == 1
        && !error.isCorruptOrMismatched)
  }

  @Test(arguments: [(SQLiteFile.Durability.commit, 2), (.checkpoint, 1), (.never, 0)])
  func `a writer has the durability of its file`(durability: SQLiteFile.Durability, level: Int)
    throws
  {
    #expect(
      try file(durability: durability).open(.writer).integer("PRAGMA synchronous") == Int64(level))
  }

  @Test func `a file that was set aside is listed and can be removed completely`() throws {
    _ = try file().open(.writer)
    let aside = Quarantine(directory: directory.path, files: ["items.db"])
    try aside.move("items.db")
    #expect(Quarantine.paths(of: "items.db", in: directory.path) == [aside.path(of: "items.db")])
    #expect(Quarantine(directory: directory.path, files: ["items.db"]).timestamp > aside.timestamp)
    try SQLiteFile(path: aside.path(of: "items.db")).remove()
    #expect(TestFiles.names(in: directory.path).isEmpty)
  }

  @Test func `a table scan resumes after its last key despite intervening changes`() throws {
    let connection = try file().open(.memory)
    var scan = TableScan("items", columns: "name", key: ["name"])
    #expect(try scan.next(from: connection, rowsMax: 2).rows == [[.text("a")], [.text("b")]])
    #expect(!scan.isFinished)
    try connection.run("DELETE FROM items WHERE name < 'c'")
    #expect(try scan.next(from: connection, rowsMax: 2).rows == [[.text("é")]])
    #expect(scan.isFinished)
  }

  @Test func `a scrub request skips throttling, and stopping completes pending requests`() {
    let scrubber = Scrubber<String>(firstNanoseconds: 0, intervalNanoseconds: .max)
    let results = Monitor([String]())
    let record: @Sendable (String) -> Void = { result in results.update { $0.append(result) } }
    scrubber.run(whenStopped: "stopped") { round in
      #expect(scrubber.request(record))
      #expect(round.pause(nanoseconds: .max))
      guard round.isRequested else { return "scheduled" }
      scrubber.stop()
      #expect(!round.wait(nanoseconds: .max))
      return "requested"
    }
    #expect(results.read { $0 } == ["requested", "stopped"])
    #expect(!scrubber.request(record))
  }
}
