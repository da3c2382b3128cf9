internal import CPlatform
internal import Glibc
internal import Synchronization

/// An open file with positional reads and writes, usable from any thread and closed on release.
package final class DiskFile: Sendable {
  /// The way in which writes reach the disk.
  package enum Mode: Sendable {
    /// Through the page cache; durable after `sync`.
    case cached
    /// Bypassing the page cache where the file system allows it; durable after `sync`.
    case direct
    /// Bypassing the page cache where the file system allows it; durable when the write returns.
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
  let volume: Volume
  let handle: any OpenFile
  /// Whether this object has created the file, and not synced its directory yet.
  private let isNameVolatile: Atomic<Bool>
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
    let volume = Volume.containing(path)
    let isNew = flags & O_CREAT != 0 && !Files.exists(path)
    handle = try volume.perform(verb, name) { () throws(Errno) in
      try volume.fileSystem.open(path, flags: flags, mode: mode)
    }
    isNameVolatile = Atomic(isNew)
    self.path = path
    self.name = name
    self.volume = volume
    self.flags = flags
    self.interception = interception
  }

  /// The file as a stream, from its current position on.
  package var stream: ByteStream { ByteStream(name: name, handle: handle, volume: volume) }

  /// A path that stays valid while the file is open, even if it is renamed.
  package var stablePath: String { handle.stablePath }

  /// The file's metadata.
  package func status() throws(IOError) -> FileStatus {
    try volume.perform("read", name, handle.status)
  }

  /// The file's size.
  package func byteCount() throws(IOError) -> Int { try status().byteCount }

  /// Acquires the exclusive `flock`; false if another holds it and this call is not `waiting`.
  @discardableResult package func lock(waiting: Bool = true) throws(IOError) -> Bool {
    try lock(byte: nil, .exclusive, waiting: waiting)
  }

  /// Releases the lock. Closing alone does not while a child between fork and exec shares the file.
  package func unlock() {
    // It fails only where locking did.
    _ = try? lock(byte: nil, .unlocked)
  }

  /// A state of an open file description lock.
  package enum ByteLock {
    case shared, exclusive, unlocked
  }

  /// Sets the lock on one byte; false if another holds it and this call is not `waiting`. Unlike a
  /// POSIX lock, it survives when the process closes another descriptor of the file.
  @discardableResult package func lock(byte: Int?, _ kind: ByteLock, waiting: Bool = false)
    throws(IOError) -> Bool
  {
    // Bypasses the watchdog: waiting for another process is not a disk stall.
    do { return try handle.lock(byte: byte, kind, waiting: waiting) } catch {
      throw IOError("lock", name, code: error.code)
    }
  }

  /// Truncates the file to a size.
  package func truncate(to byteCount: Int = 0) throws(IOError) {
    try volume.perform("truncate", name) { () throws(Errno) in try handle.truncate(to: byteCount) }
  }

  /// Reads `count` bytes, or fewer if the file ends before.
  package func read(at offset: Int, upTo count: Int) throws(IOError) -> [UInt8] {
    try [UInt8](unsafeUninitializedCapacity: count) { (buffer, filled) throws(IOError) in
      guard let start = buffer.baseAddress else { return }
      filled = try unsafe read(at: offset, upTo: count, into: start)
    }
  }

  /// Reads up to `count` bytes into the caller's memory; returns the number read.
  package func read(at offset: Int, upTo count: Int, into start: UnsafeMutableRawPointer)
    throws(IOError) -> Int
  {
    var filled = 0
    while filled < count {
      let result = try volume.perform("read", name) { () throws(Errno) in
        try handle.read(
          into: .init(start: start + filled, count: count - filled), at: offset + filled)
      }
      if result == 0 { break }
      filled += result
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

  /// Allocates the file's first `byteCount` bytes, or none if the disk lacks the space. Does
  /// nothing on a file system that cannot allocate.
  package func reserve(_ byteCount: Int) throws(IOError) {
    try interception?.check(.reserve(file: name, byteCount: byteCount), "reserve space for", name)
    let oldSize = try self.byteCount()
    do {
      try volume.perform("reserve space for", name) { () throws(Errno) in
        try handle.reserve(byteCount)
      }
    } catch {
      // Many file systems keep what they had allocated before space ran out.
      try? truncate(to: oldSize)
      throw error
    }
  }

  /// Makes the written bytes, the size and the name of a new file durable.
  package func sync() throws(IOError) {
    try interception?.check(.sync(file: name), "sync", name)
    try volume.perform("sync", name, handle.sync)
    guard isNameVolatile.load(ordering: .relaxed) else { return }
    try Files.syncName(path)
    isNameVolatile.store(false, ordering: .relaxed)
  }

  /// Writes a range of a `cached` file again, durably. After a failed sync the page cache shows
  /// bytes that the disk lacks and that no later sync writes.
  package func rewrite(_ range: Range<Int> = 0..<Int.max) throws(IOError) {
    let end = min(range.upperBound, try byteCount())
    for offset in stride(from: range.lowerBound, to: end, by: 1 << 20) {
      try write(read(at: offset, upTo: min(1 << 20, end - offset)), at: offset)
    }
    try sync()
  }

  /// Writes the caller's memory.
  package func write(_ start: UnsafeRawPointer, count: Int, at offset: Int) throws(IOError) {
    let verdict = interception?.decide(
      .write(file: name, offset: offset, byteCount: count, isDurable: flags & O_DSYNC != 0))
    switch verdict ?? .proceed {
    case .proceed: break
    case .fail(let code): throw IOError("write", name, code: code)
    case .tear(let byteCount, let code):
      precondition(byteCount <= count, "a write of \(count) bytes torn after \(byteCount)")
      // Direct writes must be whole blocks.
      try DiskFile(updating: stablePath).write(start, count: byteCount, at: offset)
      throw IOError("write", name, code: code)
    }
    try volume.perform("write", name) { () throws(Errno) in
      try handle.writeAll(.init(start: start, count: count), at: offset)
    }
  }
}
