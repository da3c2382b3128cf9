internal import Database
internal import Journal
internal import Platform

/// The `JournalMark` of a memory database: its count of durable commits, stored in a separate file
/// to detect a lost or rolled back write-ahead log.
///
/// Commits are counted modulo 2^32 in the header's application ID. Most commits write that page
/// anyway, whereas a table would add a page to each.
struct CommitMark {
  private let mark: JournalMark?
  private var markedCount: Int32?
  /// The number of the last commit.
  var count: Int32

  init(_ connection: SQLiteConnection) throws(SQLiteError) {
    count = try Self.count(in: connection)
    do { mark = try JournalMark(of: connection.path) } catch { throw SQLiteError(error) }
  }

  /// Describes the durable commits that a database lacks. A writer may be running.
  static func loss(at path: String) -> String? {
    // An unreadable database is reported separately.
    guard let markedCount = JournalMark.read(of: path)?.first,
      let storedCount = try? count(in: SQLiteFile(path: path).open(.reader))
    else { return nil }
    let missing = Int32(truncatingIfNeeded: markedCount) &- storedCount
    return missing > 0 ? "the write-ahead log lacks \(missing) commits that were durable" : nil
  }

  static func store(_ count: Int32, in connection: SQLiteConnection) throws(SQLiteError) {
    try connection.execute("PRAGMA application_id=\(count)")
  }

  /// Records that all commits are durable.
  mutating func write() throws(SQLiteError) {
    guard markedCount != count else { return }
    do { try mark?.write([UInt64(UInt32(bitPattern: count))]) } catch { throw SQLiteError(error) }
    markedCount = count
  }

  func sync() throws(IOError) { try mark?.sync() }

  private static func count(in connection: SQLiteConnection) throws(SQLiteError) -> Int32 {
    Int32(truncatingIfNeeded: try connection.integer("PRAGMA application_id") ?? 0)
  }
}
