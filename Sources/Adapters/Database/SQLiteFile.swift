internal import Encryption
internal import Platform

/// The description of a SQLite database, and the only way to connect to it.
///
/// This module is the storage base under every database of a node. It alone opens SQLite, so that
/// whatever applies to all files is set in `open`, and it has the one implementation each of
/// migration (`Migration`), checkpointing (`Checkpointer`), scrubbing (`Scrubber`, `TableScan`),
/// quarantine (`Quarantine`) and salvage (`PageScan`). The stores add schemas, queries and recovery
/// rules. All I/O goes through `PlatformVFS`.
package struct SQLiteFile: Sendable {
  /// The point at which a commit reaches the disk. The raw value is that of `PRAGMA synchronous`.
  package enum Durability: String, Sendable {
    /// Before the commit returns.
    case commit = "FULL"
    /// At the next checkpoint or `syncLog`: a crash may lose the last commits, but only whole ones.
    case checkpoint = "NORMAL"
    /// Whenever the kernel writes it: a crash of the machine may corrupt the file.
    case never = "OFF"
  }

  /// The purpose of a connection.
  package enum Role: Sendable {
    /// Reads and writes. The file is created when absent, and migrated.
    case writer
    /// Reads, even concurrently with a writer. The file is never changed, and may have an older
    /// schema.
    case reader
    /// Checkpoints concurrently with the writer, which has migrated the file.
    case checkpointer
    /// Fills a new file in one transaction, without a write-ahead log or syncs. A crash corrupts
    /// it, so the caller renames it into place only after `endBulk`.
    case bulk
    /// Opens an empty database with the file's schema in memory, and ignores the path.
    case memory
  }

  package let path: String
  /// The migrations that define the schema.
  package let migrations: [Migration]
  /// The durability of a writer's commits.
  package var durability: Durability
  /// Whether free pages can be returned to the file system. Deletions are always overwritten.
  package let erasesDeletions: Bool

  package init(
    path: String, migrations: [Migration] = [], durability: Durability = .commit,
    erasesDeletions: Bool = false
  ) {
    self.path = path
    self.migrations = migrations
    self.durability = durability
    self.erasesDeletions = erasesDeletions
  }

  /// Opens a connection with a page cache of its own.
  ///
  /// - Throws: `SQLiteError`, with `newerVersion` when a file to migrate was written by a newer
  ///   release.
  package func open(
    _ role: Role, cacheBytes: Int = 2_097_152
  ) throws(SQLiteError) -> SQLiteConnection {
    let connection = try SQLiteConnection(
      opening: role == .memory ? ":memory:" : path, isReadOnly: role == .reader,
      isEncrypted: role == .memory ? false : isEncrypted,
      cacheBytes: cacheBytes)
    switch role {
    case .reader: try connection.execute("PRAGMA query_only=ON")
    case .checkpointer: try connection.configureWriter()
    case .memory: try connection.migrate(migrations)
    case .writer:
      try connection.configureWriter()
      try rewriteLog(connection)
      try connection.setDurability(durability)
      if erasesDeletions { try SQLiteFile.enableErasure(connection) }
      try connection.migrate(migrations)
    case .bulk:
      try connection.configureWriter()
      _ = try connection.text("PRAGMA journal_mode=MEMORY")
      try connection.setDurability(.never)
      try connection.migrate(migrations)
      // Keys come in random order: each intermediate commit would rewrite most index pages.
      try connection.execute("BEGIN")
    }
    return connection
  }

  /// Makes the log left by an earlier process durable, even if its last sync failed.
  private func rewriteLog(_ connection: SQLiteConnection) throws(SQLiteError) {
    guard Files.byteCount(of: path + "-wal") > 0 else { return }
    try connection.beginWrite()
    defer { connection.rollBack() }
    do { try DiskFile(updating: path + "-wal").rewriteExclusively() } catch {
      throw SQLiteError(error)
    }
  }

  private static func enableErasure(_ connection: SQLiteConnection) throws(SQLiteError) {
    guard try connection.isEmpty() else { return }
    // Switching to write-ahead logging has written the header, so the mode needs a VACUUM.
    try connection.execute("PRAGMA auto_vacuum=INCREMENTAL; VACUUM")
  }
}

extension SQLiteConnection {
  /// Commits what a `bulk` connection wrote, syncs it and leaves the file as other connections
  /// expect it. `finalWrite` makes a last change, which is what causes SQLite to sync the whole
  /// file. The caller syncs the directory.
  package func endBulk(_ finalWrite: () throws(SQLiteError) -> Void) throws(SQLiteError) {
    try execute("COMMIT")
    try enableWriteAheadLog()
    try setDurability(.commit)
    try finalWrite()
    try checkpointAndTruncate()
  }
}
