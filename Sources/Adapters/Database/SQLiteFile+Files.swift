package import Platform

/// The files of a database. All but the queries require that no connection is open.
extension SQLiteFile {
  /// The suffixes of the files of one database: itself, its write-ahead log and the log's index.
  package static let suffixes = ["", "-wal", "-shm"]

  /// Whether the database exists.
  package var exists: Bool { Files.exists(path) }

  /// The size of the database and its write-ahead log.
  package var byteCount: UInt64 {
    Files.byteCount(of: path) + Files.byteCount(of: path + "-wal")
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
