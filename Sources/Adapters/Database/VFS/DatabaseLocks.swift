internal import CSQLite
internal import Glibc
internal import Platform

/// One connection's locks and WAL index, which hold nothing durable. Results are SQLite's codes.
protocol DatabaseLocks: AnyObject {
  typealias Region = UnsafeMutablePointer<UnsafeMutableRawPointer?>?

  func raise(to level: Int32) -> Int32
  func lower(to level: Int32) -> Int32
  func map(region: Int32, byteCount: Int32, extends: Int32, into result: Region) -> Int32
  func lockIndex(_ slots: Range<Int>, flags: Int32) -> Int32
  func unmap(deletes: Int32) -> Int32
}

/// Locks backed by a `SharedIndex`, for databases that other SQLite programs cannot read.
final class ProcessLocks: DatabaseLocks {
  private let index: SharedIndex
  private var heldLocks = SharedIndex.HeldLocks()

  init(_ file: DiskFile, isReadOnly: Bool) throws(IOError) {
    index = try SharedIndex.join(file, asWriter: !isReadOnly)
  }

  deinit {
    _ = index.set(0..<SharedIndex.slotCount, .unlocked, &heldLocks)
    index.leave()
  }

  /// Sets the lock on the whole file, which matters only until write-ahead logging is on.
  func raise(to level: Int32) -> Int32 {
    let kind: DiskFile.ByteLock =
      level == SQLITE_LOCK_NONE ? .unlocked : level == SQLITE_LOCK_SHARED ? .shared : .exclusive
    return index.set(SharedIndex.fileSlots, kind, &heldLocks) ? SQLITE_OK : SQLITE_BUSY
  }

  func lower(to level: Int32) -> Int32 { raise(to: level) }

  func map(region: Int32, byteCount: Int32, extends: Int32, into result: Region) -> Int32 {
    result?.pointee = index.region(Int(region), byteCount: Int(byteCount))
    return SQLITE_OK
  }

  func lockIndex(_ slots: Range<Int>, flags: Int32) -> Int32 {
    let kind: DiskFile.ByteLock =
      flags & SQLITE_SHM_UNLOCK != 0
      ? .unlocked : flags & SQLITE_SHM_SHARED != 0 ? .shared : .exclusive
    return index.set(slots, kind, &heldLocks) ? SQLITE_OK : SQLITE_BUSY
  }

  func unmap(deletes: Int32) -> Int32 {
    if deletes != 0 { index.invalidate() }
    return lockIndex(0..<Int(SQLITE_SHM_NLOCK), flags: SQLITE_SHM_UNLOCK)
  }
}

/// The locks of SQLite's own VFS, so that any SQLite program can read while a node runs.
final class SystemLocks: DatabaseLocks {
  private let file: UnsafeMutablePointer<sqlite3_file>
  private let methods: UnsafePointer<sqlite3_io_methods>

  /// Takes the arguments of `xOpen`.
  init(_ name: UnsafePointer<CChar>, flags: Int32) throws(IOError) {
    let system = PlatformVFS.system
    let file = calloc(1, Int(system.pointee.szOsFile)).assumingMemoryBound(to: sqlite3_file.self)
    guard system.pointee.xOpen(system, name, file, flags, nil) == SQLITE_OK else {
      defer { free(file) }
      throw IOError("open", String(cString: name), code: errno)
    }
    self.file = file
    methods = file.pointee.pMethods
  }

  deinit {
    _ = methods.pointee.xClose(file)
    free(file)
  }

  func raise(to level: Int32) -> Int32 { methods.pointee.xLock(file, level) }
  func lower(to level: Int32) -> Int32 { methods.pointee.xUnlock(file, level) }
  func unmap(deletes: Int32) -> Int32 { methods.pointee.xShmUnmap(file, deletes) }

  func map(region: Int32, byteCount: Int32, extends: Int32, into result: Region) -> Int32 {
    methods.pointee.xShmMap(file, region, byteCount, extends, result)
  }

  func lockIndex(_ slots: Range<Int>, flags: Int32) -> Int32 {
    methods.pointee.xShmLock(file, Int32(slots.lowerBound), Int32(slots.count), flags)
  }
}
