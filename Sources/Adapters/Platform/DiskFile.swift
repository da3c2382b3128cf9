internal import CPlatform
internal import Glibc

/// An open file with positional reads and writes, usable from any thread and closed on release.
package final class DiskFile: Sendable {
  /// The way in which writes reach the disk.
  package enum Mode: Sendable {
    /// Through the page cache; durable after `sync`.
    case cached
    /// Past the page cache where the file system allows it; durable after `sync`.
    case direct
    /// Past the page cache where the file system allows it; durable when the write returns.
    case durable

    var flags: Int32 {
      switch self {
      case .cached: 0
      case .direct: cplatform_direct_flag()
      case .durable: cplatform_direct_flag() | O_DSYNC
      }
    }
  }

  /// The path by which the file was opened.
  package let path: String
  /// The name in errors and intercepted operations: the path, unless a `Directory` opened it.
  package let name: String
  private let descriptor: Int32
  private let flags: Int32
  private let interception: FileInterception?

  /// Opens a file for cached writes. It is created if missing, and emptied if `isNew`.
  package convenience init(path: String, isNew: Bool) throws(IOError) {
    try self.init(path, name: path, flags: O_RDWR | O_CREAT | (isNew ? O_TRUNC : 0))
  }

  /// Opens an existing file read-only. A named pipe blocks until it has a writer, if it `mayBlock`.
  package convenience init(reading path: String, mayBlock: Bool = true) throws(IOError) {
    try self.init(path, name: path, flags: mayBlock ? O_RDONLY : O_RDONLY | O_NONBLOCK)
  }

  /// Creates a file that must not exist yet, for cached writes.
  package convenience init(creating path: String, mode: UInt32 = 0o600) throws(IOError) {
    try self.init(path, name: path, flags: O_WRONLY | O_CREAT | O_EXCL, mode: mode, verb: "create")
  }

  /// Opens an existing file for cached reads and writes.
  package convenience init(updating path: String) throws(IOError) {
    try self.init(path, name: path, flags: O_RDWR)
  }

  init(
    _ path: String, name: String, flags: Int32, mode: UInt32 = 0o600, verb: String = "open",
    interception: FileInterception? = nil
  ) throws(IOError) {
    var descriptor = unsafe open(path, flags | O_CLOEXEC, mode)
    if descriptor < 0 && errno == EINVAL {
      // A file system without direct writes.
      descriptor = unsafe open(path, flags & ~cplatform_direct_flag() | O_CLOEXEC, mode)
    }
    guard descriptor >= 0 else { throw IOError(verb, name, code: errno) }
    self.path = path
    self.name = name
    self.descriptor = descriptor
    self.flags = flags
    self.interception = interception
  }

  deinit { _ = close(descriptor) }

  /// The file as a stream, from its current position on.
  package var stream: ByteStream { ByteStream(descriptor, name: name, owner: self) }

  /// A path that leads to the file while it is open, wherever it is moved.
  package var stablePath: String { "/proc/self/fd/\(descriptor)" }

  /// The file's metadata.
  package func status() throws(IOError) -> FileStatus {
    var status = stat()
    guard unsafe fstat(descriptor, &status) == 0 else { throw IOError("read", name, code: errno) }
    return FileStatus(raw: status)
  }

  /// The file's size.
  package func byteCount() throws(IOError) -> Int { try status().byteCount }

  /// Acquires the exclusive `flock`; false if another holds it and this call is not `waiting`.
  @discardableResult package func lock(waiting: Bool = true) throws(IOError) -> Bool {
    while flock(descriptor, waiting ? LOCK_EX : LOCK_EX | LOCK_NB) != 0 {
      if errno == EWOULDBLOCK { return false }
      guard errno == EINTR else { throw IOError("lock", name, code: errno) }
    }
    return true
  }

  /// Releases the lock. Closing alone does not while a child between fork and exec shares the file.
  package func unlock() { _ = flock(descriptor, LOCK_UN) }

  /// A state of an open file description lock.
  package enum ByteLock {
    case shared, exclusive, unlocked
  }

  /// Sets the lock on one byte; false if another holds it and this call is not `waiting`. Unlike a
  /// POSIX lock, it survives when the process closes another descriptor of the file.
  @discardableResult package func lock(byte: Int, _ kind: ByteLock, waiting: Bool = false)
    throws(IOError) -> Bool
  {
    var range = flock()
    range.l_type = Int16(kind == .shared ? F_RDLCK : kind == .exclusive ? F_WRLCK : F_UNLCK)
    (range.l_start, range.l_len) = (byte, 1)
    // F_OFD_SETLKW and F_OFD_SETLK, which Glibc does not export.
    while unsafe fcntl(descriptor, waiting ? 38 : 37, &range) != 0 {
      if errno == EAGAIN || errno == EACCES { return false }
      guard errno == EINTR else { throw IOError("lock", name, code: errno) }
    }
    return true
  }

  /// Cuts the file to a size.
  package func truncate(to byteCount: Int = 0) throws(IOError) {
    guard ftruncate(descriptor, byteCount) == 0 else {
      throw IOError("truncate", name, code: errno)
    }
  }

  /// Reads `count` bytes, or fewer if the file ends before.
  package func read(at offset: Int, upTo count: Int) throws(IOError) -> [UInt8] {
    try [UInt8](unsafeUninitializedCapacity: count) { (buffer, filled) throws(IOError) in
      guard let start = buffer.baseAddress else { return }
      filled = try unsafe read(at: offset, upTo: count, into: start)
    }
  }

  /// The same into the caller's memory; returns the number of bytes.
  package func read(at offset: Int, upTo count: Int, into start: UnsafeMutableRawPointer)
    throws(IOError) -> Int
  {
    var filled = 0
    while filled < count {
      let result = unsafe pread(descriptor, start + filled, count - filled, offset + filled)
      if result == 0 { break }
      guard result > 0 || errno == EINTR else { throw IOError("read", name, code: errno) }
      filled += max(result, 0)
    }
    return filled
  }

  /// Reads exactly `count` bytes; `nil` if they are missing or unreadable.
  package func read(at offset: Int, count: Int) -> [UInt8]? {
    // Callers treat unreadable bytes as missing ones.
    guard let bytes = try? read(at: offset, upTo: count), bytes.count == count else { return nil }
    return bytes
  }

  /// Writes all bytes to a file in `cached` mode.
  package func write(_ bytes: [UInt8], at offset: Int) throws(IOError) {
    try bytes.withUnsafeBufferPointer { (buffer) throws(IOError) in
      guard let start = buffer.baseAddress else { return }
      try unsafe write(UnsafeRawPointer(start), count: buffer.count, at: offset)
    }
  }

  /// Writes the first `count` bytes of `buffer`. In all modes but `cached`, `count` and `offset`
  /// are multiples of a block.
  package func write(_ buffer: AlignedBuffer, count: Int, at offset: Int) throws(IOError) {
    precondition(count <= buffer.byteCount, "\(count) bytes of \(buffer.byteCount)")
    try unsafe write(UnsafeRawPointer(buffer.start), count: count, at: offset)
  }

  /// Allocates the file's first `byteCount` bytes, or none if the disk has too few. Does nothing on
  /// a file system that cannot allocate.
  package func reserve(_ byteCount: Int) throws(IOError) {
    try interception?.check(.reserve(file: name, byteCount: byteCount), "reserve space for", name)
    let before = lseek(descriptor, 0, SEEK_END)
    let status = cplatform_reserve(descriptor, Int64(byteCount))
    guard status < 0 && status != -EOPNOTSUPP else { return }
    // Many file systems keep what they had allocated before space ran out.
    _ = ftruncate(descriptor, before)
    throw IOError("reserve space for", name, code: -status)
  }

  /// Makes the written bytes and the file's size durable.
  package func sync() throws(IOError) {
    try interception?.check(.sync(file: name), "sync", name)
    guard fdatasync(descriptor) == 0 else { throw IOError("sync", name, code: errno) }
  }

  private func write(_ start: UnsafeRawPointer, count: Int, at offset: Int) throws(IOError) {
    let verdict = interception?.decide(
      .write(file: name, offset: offset, byteCount: count, isDurable: flags & O_DSYNC != 0))
    switch verdict ?? .proceed {
    case .proceed: break
    case .fail(let code): throw IOError("write", name, code: code)
    case .tear(let byteCount, let code):
      precondition(byteCount <= count, "a write of \(count) bytes torn after \(byteCount)")
      // Direct writes must be whole blocks.
      let status = fcntl(descriptor, F_GETFL)
      _ = fcntl(descriptor, F_SETFL, status & ~cplatform_direct_flag())
      _ = unsafe pwrite(descriptor, start, byteCount, offset)
      _ = fcntl(descriptor, F_SETFL, status)
      throw IOError("write", name, code: code)
    }
    // Only cached writes leave dirty pages that a background thread must pace.
    let isCached = flags & cplatform_direct_flag() == 0
    var done = 0
    while done < count {
      let written =
        isCached
        ? Int(unsafe cplatform_write(descriptor, start + done, count - done, Int64(offset + done)))
        : unsafe pwrite(descriptor, start + done, count - done, offset + done)
      if written > 0 {
        done += written
      } else if written == 0 || errno != EINTR {
        throw IOError("write", name, code: written == 0 ? EIO : errno)
      }
    }
  }
}
