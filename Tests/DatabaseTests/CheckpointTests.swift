import Database
import StorageTestKit
import Testing

/// Tests of WAL checkpoints that run concurrently with the writer.
@Suite struct CheckpointTests {
  private static func fill(_ writer: SQLiteConnection, pages: Int) throws {
    try writer.execute("BEGIN")
    for _ in 0..<pages { try writer.execute("INSERT INTO pages VALUES (randomblob(4000))") }
    try writer.execute("COMMIT")
  }

  @Test func `pages written during a checkpoint round are copied by the next`() throws {
    let directory = try TemporaryDirectory()
    let path = "\(directory.path)/pages.db"
    let writer = try SQLiteFile(path: path).open(.writer)
    try writer.execute("CREATE TABLE pages (content BLOB)")
    try CheckpointTests.fill(writer, pages: 400)
    // A fully checkpointed WAL restarts unless it has a reader, so this reader simulates writes
    // that arrive during a round.
    let reader = try SQLiteFile(path: path).open(.reader)
    try reader.execute("BEGIN; SELECT count(*) FROM pages")
    let checkpointer = CheckpointWorker(try SQLiteFile(path: path).open(.writer))
    var rounds = 0
    let outcome = checkpointer.checkpoint(leaving: 50, rounds: 4) {
      rounds += 1
      do {
        if rounds == 1 {
          try CheckpointTests.fill(writer, pages: 300)
          try reader.execute("COMMIT")
        }
      } catch {
        Issue.record(error)
      }
      return writer.walPages
    }
    #expect(try outcome.get())
    #expect(rounds == 2)
    #expect(writer.walPages > 700)
  }
}
