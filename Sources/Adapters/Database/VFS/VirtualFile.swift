internal import CSQLite
internal import Glibc
internal import Platform

/// A file of the VFS. The base class stores nothing, and serves as the rollback journal: only a
/// database that is being created has one, and has nothing to roll back to.
class VirtualFile {
  func read(_ bytes: UnsafeMutableRawBufferPointer, at offset: Int) throws(IOError) -> Int32 {
    bytes.initializeMemory(as: UInt8.self, repeating: 0)
    return .shortRead
  }

  func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(IOError) -> Int32 { SQLITE_OK }
  func truncate(to byteCount: Int) throws(IOError) {}
  func sync() throws(IOError) {}
  func byteCount() throws(IOError) -> Int { 0 }

  /// Drops the frames of an uncommitted transaction; the next writer reuses their offsets.
  func endTransaction() {}

  /// Runs `body`, and turns its error into a result code.
  static func status(or failure: Int32, _ body: () throws(IOError) -> Int32) -> Int32 {
    do { return try body() } catch {
      if error.code == EBUSY { return SQLITE_BUSY }
      if error.isDiskFull { return SQLITE_FULL }
      // A failed read counts as corruption, but running out of descriptors or memory does not.
      return failure == .readFailed && error.code != EIO ? SQLITE_IOERR : failure
    }
  }
}

/// One connection's database file.
class PagesFile: VirtualFile {
  let locks: any DatabaseLocks
  let isReadOnly: Bool
  weak var log: VirtualFile?

  init(_ locks: any DatabaseLocks, isReadOnly: Bool) {
    self.locks = locks
    self.isReadOnly = isReadOnly
  }

  func openLog(_ path: String) throws(IOError) -> VirtualFile {
    try PlaintextLog(path, isReadOnly: isReadOnly)
  }
}

/// SQLite's extended result codes, whose macros Swift does not import.
extension Int32 {
  static let readFailed = SQLITE_IOERR | 1 << 8
  static let shortRead = SQLITE_IOERR | 2 << 8
  static let writeFailed = SQLITE_IOERR | 3 << 8
  static let syncFailed = SQLITE_IOERR | 4 << 8
  static let notAuthentic = SQLITE_IOERR | 32 << 8
}
