import Database
import StorageTestKit
import Testing

/// What is left to the writer of a log that it went on with meanwhile.
@Suite struct CheckpointTests {
  private static func fill(_ writer: SQLiteConnection, pages: Int) throws {
    try writer.execute("BEGIN")
    for _ in 0..<pages { try writer.execute("INSERT INTO pages VALUES (randomblob(4000))") }
    try writer.execute("COMMIT")
  }

  @Test func `pages that come during a round are moved by the next`() throws {
    let directory = try TemporaryDirectory()
    let path = "\(directory.path)/pages.db"
    let writer = try SQLiteFile(path: path).open(.writer)
    try writer.execute("CREATE TABLE pages (content BLOB)")
    try CheckpointTests.fill(writer, pages: 400)
    // A log that is moved completely begins anew, unless somebody reads it: so this is how a round
    // ends during which the writer went on.
    let reader = try SQLiteFile(path: path).open(.reader)
    try reader.execute("BEGIN; SELECT count(*) FROM pages")
    let mover = LogMover(try SQLiteFile(path: path).open(.writer))
    var rounds = 0
    let outcome = mover.move(leaving: 50, rounds: 4) {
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
