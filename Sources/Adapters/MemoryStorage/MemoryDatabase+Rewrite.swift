internal import Database
internal import Platform

/// The online migration of a file that was made without auto-vacuum.
///
/// SQLite can turn auto-vacuum on only by a `VACUUM`, which blocks for a time proportional to the
/// file's size. Instead the rows are copied in batches to a new file, which also receives every
/// change meanwhile and then replaces the old one by a rename. Until then only the old file is
/// authoritative: after a crash or any failure the copy is deleted and restarted.
extension MemoryDatabase {
  /// A copy in progress.
  struct Rewrite {
    let copy: SQLiteConnection
    var scan: MemoryScan
  }

  /// Disk space that a rewrite leaves free.
  private static let spareBytes: UInt64 = 64 << 20

  private var rewritePath: String { path + ".rewrite" }

  /// Whether the file cannot shrink until it is rewritten.
  func needsRewrite() throws(SQLiteError) -> Bool {
    try integer("PRAGMA auto_vacuum") == 0
  }

  /// Copies one batch, or replaces the file after the last; false when the disk lacks the space.
  func continueRewrite() throws -> Bool {
    if rewrite == nil {
      let usedPages =
        try (integer("PRAGMA page_count") ?? 0) - (integer("PRAGMA freelist_count") ?? 0)
      let requiredBytes = UInt64(clamping: usedPages) * 4_096 + MemoryDatabase.spareBytes
      guard DiskSpace(of: directory).bytes >= requiredBytes else { return false }
    }
    do {
      try copyBatch()
    } catch {
      removeRewrite()
      throw error
    }
    return true
  }

  private func copyBatch() throws {
    if rewrite == nil {
      let copy = try MemoryDatabase.connect(file, at: rewritePath)
      rewrite = Rewrite(copy: copy, scan: MemoryScan(file, version: version))
    }
    guard var scan = rewrite?.scan else { return }
    let batch = try read { (connection) throws(SQLiteError) in try scan.next(from: connection) }
    rewrite?.scan = scan
    guard let batch else { return try replaceByRewrite() }
    guard let copy = rewrite?.copy else { return }
    try copy.transaction { () throws(SQLiteError) in
      let insert = try copy.cached(batch.table.insertion)
      for row in batch.rows { try insert.run(batch.table.withChecksum(row)) }
    }
    _ = try copy.checkpointPassively()
  }

  private func replaceByRewrite() throws {
    try commit()
    if let copy = rewrite?.copy, let mark { try CommitMark.store(mark.count, in: copy) }
    // Both logs are empty from here on, so either file is complete by itself.
    try rewrite?.copy.checkpointAndTruncate()
    try truncateLog()
    guard rewrite != nil else { return }
    rewrite = nil
    connection = try SQLiteFile(path: path).open(.memory)
    do {
      // A write-ahead log's index is valid only for its original file.
      for path in [path, rewritePath] { try SQLiteFile(path: path).removeLog() }
      try Files.moveIfPresent(rewritePath, to: path)
      connection = try MemoryDatabase.connect(file, at: path)
    } catch {
      // Without a connection nothing can be stored: the node restarts, as after corruption.
      throw recordCorruption("\(path) could not be replaced: \(error)")
    }
  }

  /// Applies a change to the copy, if there is one.
  func changeRewrite(_ body: (SQLiteConnection) throws(SQLiteError) -> Void) {
    withRewrite { (copy) throws(SQLiteError) in
      try copy.transaction { () throws(SQLiteError) in try body(copy) }
    }
  }

  /// Runs `body` on the copy, if there is one, and abandons the rewrite on failure.
  func withRewrite(_ body: (SQLiteConnection) throws(SQLiteError) -> Void) {
    guard let copy = rewrite?.copy else { return }
    do throws(SQLiteError) { try body(copy) } catch { removeRewrite() }
  }

  /// Deletes the copy.
  func removeRewrite() {
    rewrite = nil
    // A directory in which nothing can be removed fails the next write, which reports it.
    try? SQLiteFile(path: rewritePath).remove()
  }
}
