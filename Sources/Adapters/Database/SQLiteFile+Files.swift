package import Platform

/// File operations on a database. The mutating operations require that no connection is open.
extension SQLiteFile {
  /// The suffixes of the files of one database: itself, its write-ahead log and the log's index.
  package static let suffixes = ["", "-wal", "-shm"]

  /// Whether the database exists.
  package var exists: Bool { Files.exists(path) }

  /// Whether the database file is empty, or is missing without having been quarantined.
  package var isLost: Bool {
    exists
      ? Files.byteCount(of: path) == 0
      : Files.exists(path + "-wal")
        || Quarantine.paths(of: Files.name(of: path), in: Files.parent(of: path)).isEmpty
  }

  /// The size of the database and its write-ahead log.
  package var byteCount: UInt64 {
    Files.byteCount(of: path) + Files.byteCount(of: path + "-wal")
  }

  /// Whether the write-ahead log has a torn or corrupt frame, after which SQLite sees no commits.
  package var hasInvalidFrame: Bool { LogPages(path + "-wal")?.hasInvalidFrame ?? false }

  /// Whether transactions have committed after an invalid frame. If each commit is synced, a torn
  /// write cannot explain that. The log is read twice: a concurrent writer can race one read, but
  /// not two at the same frame.
  package var hasLostCommits: Bool {
    LogPages(path + "-wal")?.lostCommitsOffset.map {
      $0 == LogPages(path + "-wal")?.lostCommitsOffset
    } ?? false
  }

  /// Removes the write-ahead log and its index.
  package func removeLog() throws(IOError) {
    for suffix in SQLiteFile.suffixes.dropFirst().reversed() {
      try Files.removeIfPresent(path + suffix)
    }
  }

  /// Removes all files, the database last, so that a crash leaves no log without its database.
  package func remove() throws(IOError) {
    try removeLog()
    try Files.removeIfPresent(path)
  }

  /// Renames all files, the database last, so that an interrupted move is found and repeated.
  package func move(to newPath: String) throws(IOError) {
    for suffix in SQLiteFile.suffixes.reversed() {
      try Files.moveIfPresent(path + suffix, to: newPath + suffix)
    }
  }
}
