import Database
import Glibc
import StorageTestKit
import Testing

/// The path of the calling thread's I/O counters.
private let ioCountersPath = "/proc/thread-self/io"

/// Tests that a commit's page writes are coalesced and that none is lost.
@Suite struct CommitTests {
  private let directory: TemporaryDirectory
  private let writer: SQLiteConnection
  private let reader: SQLiteConnection

  init() throws {
    directory = try TemporaryDirectory()
    // With a 100-page cache, larger transactions spill pages before they commit.
    writer = try SQLiteFile(path: "\(directory.path)/pages.db").open(.writer, cacheBytes: 400 << 10)
    try writer.execute("CREATE TABLE pages (number INTEGER PRIMARY KEY, mark INTEGER, rest BLOB)")
    reader = try SQLiteFile(path: writer.path).open(.reader)
  }

  private func add(pages: Int) throws(SQLiteError) {
    for _ in 0..<pages {
      try writer.execute("INSERT INTO pages (mark, rest) VALUES (1, randomblob(3900))")
    }
  }

  private func writeCalls() throws -> Int {
    let file = open(ioCountersPath, O_RDONLY)
    defer { close(file) }
    var bytes = [UInt8](repeating: 0, count: 512)
    let count = read(file, &bytes, bytes.count)
    let words = String(decoding: bytes.prefix(max(count, 0)), as: UTF8.self)
      .split(whereSeparator: \.isWhitespace)
    return try #require(words.firstIndex(of: "syscw:").flatMap { Int(words[$0 + 1]) })
  }

  private func copyFile(_ path: String, to other: String) throws {
    let (source, target) = (open(path, O_RDONLY), creat(other, 0o600))
    defer { _ = (close(source), close(target)) }
    var bytes = [UInt8](repeating: 0, count: 1 << 16)
    while case let count = read(source, &bytes, bytes.count), count > 0 {
      try #require(write(target, bytes, count) == count)
    }
  }

  @Test(.enabled(if: access(ioCountersPath, R_OK) == 0))
  func `a commit of forty pages needs two write calls`() throws {
    let before = try writeCalls()
    try writer.transaction { () throws(SQLiteError) in try add(pages: 40) }
    #expect(try writeCalls() - before == 2)
  }

  @Test(arguments: [1, 2, 62, 63, 64, 65, 90, 700])
  func `another connection finds every page, and so does recovery`(pages: Int) throws {
    try writer.transaction { () throws(SQLiteError) in
      try add(pages: pages)
      // Overwrites the spilled pages and the checksums of all later frames.
      try writer.execute("UPDATE pages SET mark = 2")
    }
    #expect(try reader.integer("SELECT sum(mark) FROM pages") == Int64(2 * pages))
    // Without the WAL index, a connection recovers the WAL as after a crash.
    let path = "\(directory.path)/copy.db"
    for suffix in ["", "-wal"] { try copyFile(writer.path + suffix, to: path + suffix) }
    let copy = try SQLiteFile(path: path).open(.writer)
    #expect(try copy.integer("SELECT sum(mark) FROM pages") == Int64(2 * pages))
    #expect(try copy.integrityCheck().isEmpty)
  }
}
