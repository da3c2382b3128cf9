internal import CSQLite
package import Platform

/// A failure that SQLite reported, or corruption that a store found in what it read.
package struct SQLiteError: Error, Hashable, Sendable {
  /// A file's schema version, and the latest one that this binary supports.
  package struct Versions: Hashable, Sendable {
    package let found: Int64
    package let supported: Int64
  }

  /// SQLite's extended result code (sqlite.org/rescode.html).
  package let code: Int32
  /// SQLite's error message.
  package let message: String
  /// The file path or statement that failed.
  package let context: String
  /// The database; empty when it was not opened.
  package let path: String
  /// The schema versions, when the failure is that a newer release wrote the file.
  package internal(set) var newerVersion: Versions?

  package init(code: Int32, message: String, context: String, path: String = "") {
    self.code = code
    self.message = message
    self.context = context
    self.path = path
  }

  /// Wraps an I/O error on a file related to a database.
  package init(_ failure: IOError) {
    self.init(
      code: failure.isDiskFull ? SQLITE_FULL : SQLITE_IOERR, message: "\(failure)",
      context: failure.operation)
  }

  /// The primary result code: the low eight bits.
  package var primaryCode: Int32 { code & 0xff }

  /// Whether the file's content is at fault rather than the disk or the caller.
  package var isCorruption: Bool {
    primaryCode == SQLITE_CORRUPT || primaryCode == SQLITE_NOTADB || isReadFailure
  }

  /// Whether stored data is unreadable or fails authentication.
  private var isReadFailure: Bool {
    code == .readFailed || code == .notAuthentic || code == SQLITE_IOERR | 33 << 8
  }

  /// Whether the file has corrupt pages, or missing or altered tables.
  package var isCorruptOrMismatched: Bool {
    isCorruption || primaryCode == SQLITE_ERROR || primaryCode == SQLITE_FORMAT
      || primaryCode == SQLITE_MISMATCH
  }

  /// Whether another connection held a conflicting lock.
  package var isBusy: Bool { primaryCode == SQLITE_BUSY }

  /// Whether the disk or a quota is full. SQLite has another code for the index of a write-ahead
  /// log that cannot grow (`SQLITE_IOERR_SHMSIZE`).
  package var isDiskFull: Bool { primaryCode == SQLITE_FULL || code == SQLITE_IOERR | 19 << 8 }
}

extension SQLiteConnection {
  /// The error for corruption of this file that SQLite itself does not notice.
  package func corruption(_ finding: String) -> SQLiteError {
    SQLiteError(code: SQLITE_CORRUPT, message: finding, context: path, path: path)
  }
}

extension SQLiteError: CustomStringConvertible {
  package var description: String { "SQLite error \(code) (\(message)) in \(context)" }
}
