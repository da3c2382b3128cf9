internal import CSQLite
internal import Glibc
internal import Platform
internal import Synchronization

/// The SQLite VFS for databases in an encrypted directory (sqlite.org/vfs.html).
///
/// Only the database (`EncryptedPages`) and its write-ahead log (`EncryptedLog`) reach the disk.
/// The WAL index is in memory (`SharedIndex`), and temporary files are refused.
enum EncryptingVFS {
  /// The name under which it is registered.
  static let name: String = {
    guard let system = unsafe sqlite3_vfs_find(nil) else {
      preconditionFailure("SQLite has no VFS")
    }
    let name = "encrypted"
    var vfs = system.pointee
    vfs.zName = UnsafePointer(strdup(name))
    vfs.szOsFile = Int32(MemoryLayout<Handle>.size)
    vfs.xOpen = { EncryptingVFS.open($1, $2, flags: $3, $4) }
    vfs.xDelete = { _, path, _ in
      VirtualFile.status(or: .writeFailed) { () throws(IOError) in
        try Files.removeIfPresent(path.map { String(cString: $0) } ?? "")
        return SQLITE_OK
      }
    }
    // Resolving links could lead out of the directory that has the keys.
    vfs.xFullPathname = { _, path, capacity, result in
      guard let path, let result, strlen(path) < capacity else { return SQLITE_CANTOPEN }
      strcpy(result, path)
      return SQLITE_OK
    }
    let status = unsafe sqlite3_vfs_register(permanent(vfs), 0)
    precondition(status == SQLITE_OK, "SQLite refused a VFS: \(status)")
    return name
  }()

  /// The memory that SQLite allocates for an open file.
  private typealias Handle = (base: sqlite3_file, object: Unmanaged<VirtualFile>)
  private typealias Pointer = UnsafeMutablePointer<sqlite3_file>?

  // Safe: it is never written after its initialization.
  nonisolated(unsafe) private static let methods = permanent(
    sqlite3_io_methods(
      iVersion: 2,
      xClose: { file in
        handle(file).pointee.object.release()
        return SQLITE_OK
      },
      xRead: { file, bytes, count, offset in
        VirtualFile.status(or: .readFailed) { () throws(IOError) in
          try object(file).read(.init(start: bytes, count: Int(count)), at: Int(offset))
        }
      },
      xWrite: { file, bytes, count, offset in
        VirtualFile.status(or: .writeFailed) { () throws(IOError) in
          try object(file).write(.init(start: bytes, count: Int(count)), at: Int(offset))
        }
      },
      xTruncate: { file, size in
        VirtualFile.status(or: .writeFailed) { () throws(IOError) in
          try object(file).truncate(to: Int(size))
          return SQLITE_OK
        }
      },
      xSync: { file, _ in
        // Not even a full disk makes a failed sync worth retrying.
        (try? object(file).sync()) == nil ? .syncFailed : SQLITE_OK
      },
      xFileSize: { file, size in
        VirtualFile.status(or: SQLITE_IOERR) { () throws(IOError) in
          size?.pointee = Int64(try object(file).byteCount())
          return SQLITE_OK
        }
      },
      xLock: { pages($0).setLock($1) }, xUnlock: { pages($0).setLock($1) },
      xCheckReservedLock: { _, result in
        result?.pointee = 0
        return SQLITE_OK
      },
      xFileControl: { _, _, _ in SQLITE_NOTFOUND },
      xSectorSize: { _ in Int32(DiskBlock.byteCount) },
      xDeviceCharacteristics: { _ in SQLITE_IOCAP_POWERSAFE_OVERWRITE },
      xShmMap: { file, region, size, _, result in
        result?.pointee = pages(file).index.region(Int(region), byteCount: Int(size))
        return SQLITE_OK
      },
      xShmLock: { pages($0).lockIndex(Int($1)..<Int($1 + $2), flags: $3) },
      xShmBarrier: { _ in atomicMemoryFence(ordering: .sequentiallyConsistent) },
      xShmUnmap: { file, isDeleted in
        if isDeleted != 0 { pages(file).index.invalidate() }
        return pages(file).lockIndex(0..<Int(SQLITE_SHM_NLOCK), flags: SQLITE_SHM_UNLOCK)
      }, xFetch: nil, xUnfetch: nil))

  private static func open(
    _ name: UnsafePointer<CChar>?, _ file: Pointer, flags: Int32,
    _ granted: UnsafeMutablePointer<Int32>?
  ) -> Int32 {
    file?.pointee.pMethods = nil
    guard let name else { return SQLITE_CANTOPEN }
    return VirtualFile.status(or: SQLITE_CANTOPEN) { () throws(IOError) in
      let opened: VirtualFile
      if flags & SQLITE_OPEN_MAIN_DB != 0 {
        opened = try EncryptedPages(
          String(cString: name), isReadOnly: flags & SQLITE_OPEN_READONLY != 0)
      } else if flags & SQLITE_OPEN_WAL != 0 {
        opened = try pages(sqlite3_database_file_object(name)).openLog()
      } else if flags & SQLITE_OPEN_MAIN_JOURNAL != 0 {
        opened = VirtualFile()
      } else {
        return SQLITE_CANTOPEN
      }
      handle(file).pointee = (sqlite3_file(pMethods: methods), .passRetained(opened))
      granted?.pointee = flags
      return SQLITE_OK
    }
  }

  private static func handle(_ file: Pointer) -> UnsafeMutablePointer<Handle> {
    guard let file else { preconditionFailure("SQLite passed no file") }
    return UnsafeMutableRawPointer(file).assumingMemoryBound(to: Handle.self)
  }

  private static func object(_ file: Pointer) -> VirtualFile {
    handle(file).pointee.object.takeUnretainedValue()
  }

  /// SQLite locks and maps only the database itself.
  private static func pages(_ file: Pointer) -> EncryptedPages {
    unsafeDowncast(object(file), to: EncryptedPages.self)
  }

  private static func permanent<Value>(_ value: Value) -> UnsafeMutablePointer<Value> {
    let pointer = UnsafeMutablePointer<Value>.allocate(capacity: 1)
    pointer.initialize(to: value)
    return pointer
  }
}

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

  /// Runs `body`, and turns its error into a result code.
  static func status(or failure: Int32, _ body: () throws(IOError) -> Int32) -> Int32 {
    do { return try body() } catch {
      if error.code == EBUSY { return SQLITE_BUSY }
      if error.isDiskFull { return SQLITE_FULL }
      // A failed read counts as damage, which a lack of descriptors or memory is not.
      return failure == .readFailed && error.code != EIO ? SQLITE_IOERR : failure
    }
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
