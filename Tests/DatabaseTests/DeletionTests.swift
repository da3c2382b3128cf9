import Database
import Platform
import Primitives
import StorageTestKit
import Testing

/// Tests that deleted rows leave a database's files.
@Suite struct DeletionTests {
  /// Returns the numbers that follow a `~` in a file.
  private static func numbers(in path: String) throws -> Set<Int> {
    let file = try DiskFile(reading: path)
    let parts = try file.read(at: 0, upTo: file.byteCount()).split(separator: UInt8(ascii: "~"))
    return Set(parts.compactMap { Int(String(decoding: $0.prefix(6), as: UTF8.self)) })
  }

  @Test func `no copy of a deleted row stays in a page that was rebalanced`() throws {
    let directory = try TemporaryDirectory()
    let file = SQLiteFile(path: "\(directory.path)/rows.db", durability: .never)
    let writer = try file.open(.writer)
    try writer.execute("CREATE TABLE texts (id INTEGER PRIMARY KEY, number INTEGER, text TEXT)")
    var random = Xoshiro256(seed: 1)
    let all = 100_000..<106_000
    try writer.execute("BEGIN")
    for number in all {
      let text = "~\(number)" + String(repeating: "x", count: 20 + Int(random.next() % 400))
      try writer.execute("INSERT INTO texts VALUES (\(random.next() >> 1), \(number), '\(text)')")
    }
    try writer.execute("DELETE FROM texts WHERE number % 3 = 0; COMMIT")
    try writer.checkpointAndTruncate()
    #expect(try Self.numbers(in: file.path) == Set(all.filter { !$0.isMultiple(of: 3) }))
    #expect(try writer.text("PRAGMA integrity_check") == "ok")
  }

  @Test func `the pages of an earlier release are cleaned in place`() throws {
    let directory = try TemporaryDirectory()
    let file = SQLiteFile(path: "\(directory.path)/rows.db")
    do {
      let writer = try file.open(.writer)
      try writer.execute("CREATE TABLE texts (text TEXT); INSERT INTO texts VALUES ('~100001')")
      try writer.checkpointAndTruncate()
    }
    var bytes = try #require(Files.contents(of: file.path))
    bytes.replaceSubrange(6_000..<6_007, with: "~100000".utf8)
    try Files.replace(file.path, with: bytes)
    let writer = try file.open(.writer)
    #expect(try Checkpointer(file, pagesMax: 1_000).truncateLog(writer, cleaningPages: true))
    #expect(try Self.numbers(in: file.path) == [100_001])
    #expect(try writer.text("PRAGMA integrity_check") == "ok")
  }

  @Test func `a log is truncated once its reader has left`() throws {
    let directory = try TemporaryDirectory()
    let file = SQLiteFile(path: "\(directory.path)/rows.db")
    let writer = try file.open(.writer)
    try writer.execute("CREATE TABLE texts (text TEXT); INSERT INTO texts VALUES ('~100000')")
    let checkpointer = try Checkpointer(file, pagesMax: 1_000)
    let reader = try file.open(.reader)
    try reader.execute("BEGIN; SELECT count(*) FROM texts")
    try writer.execute("DELETE FROM texts")
    #expect(try !checkpointer.truncateLog(writer))
    try reader.execute("COMMIT")
    #expect(try checkpointer.truncateLog(writer))
    #expect(try Self.numbers(in: file.path).union(Self.numbers(in: file.path + "-wal")).isEmpty)
  }
}
