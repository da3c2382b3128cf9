internal import CSQLite
internal import Platform
internal import Synchronization

/// One connection's unencrypted database file.
final class PlaintextPages: PagesFile {
  private let shared: SharedDescriptor

  /// Takes the arguments of `xOpen`.
  init(_ name: UnsafePointer<CChar>, flags: Int32) throws(IOError) {
    let (path, isReadOnly) = (String(cString: name), flags & SQLITE_OPEN_READONLY != 0)
    let shared = try SharedDescriptor(path, isReadOnly: isReadOnly)
    let locks: any DatabaseLocks =
      try Volume.containing(path).isHostBacked
      ? SystemLocks(name, flags: flags) : ProcessLocks(shared.file, isReadOnly: isReadOnly)
    self.shared = shared
    super.init(locks, isReadOnly: isReadOnly)
    if !isReadOnly { try discardTornCreation(path) }
  }

  override func read(_ bytes: UnsafeMutableRawBufferPointer, at offset: Int) throws(IOError)
    -> Int32
  { try shared.file.readPadded(bytes, at: offset) }

  override func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(IOError) -> Int32 {
    if let start = bytes.baseAddress {
      try shared.file.write(start, count: bytes.count, at: offset)
    }
    return SQLITE_OK
  }

  override func truncate(to byteCount: Int) throws(IOError) {
    try shared.file.truncate(to: byteCount)
  }
  override func sync() throws(IOError) { try shared.file.sync() }
  override func byteCount() throws(IOError) -> Int { try shared.file.byteCount() }

  /// The first page is written before there is a log, and only its first sector has content.
  private func discardTornCreation(_ path: String) throws(IOError) {
    guard try byteCount() <= DiskBlock.byteCount, !Files.exists(path + "-wal"),
      try shared.file.read(at: 0, upTo: 512) == Array(repeating: 0, count: 512)
    else { return }
    try truncate(to: 0)
  }
}

/// A reference-counted descriptor of a database. Closing any descriptor drops the POSIX locks that
/// SQLite holds on that file, so none is closed before the last connection.
private final class SharedDescriptor {
  private static let open = Mutex<[[UInt]: (users: Int, files: [Bool: DiskFile])]>([:])

  /// Owned by `open`, so that it closes under that lock.
  unowned let file: DiskFile
  private let identity: [UInt]

  init(_ path: String, isReadOnly: Bool) throws(IOError) {
    let found = try Self.open.withLock { (open) throws(IOError) -> (DiskFile, [UInt]) in
      // Opening creates a missing file or reports the error.
      let known = (try? Files.status(of: path)).flatMap { open[$0.identity]?.files[isReadOnly] }
      let file =
        if let known { known } else {
          try isReadOnly ? DiskFile(reading: path) : DiskFile(path: path, isNew: false)
        }
      let identity = try file.status().identity
      var entry = open[identity] ?? (0, [:])
      let kept = entry.files[isReadOnly] ?? file
      (entry.users, entry.files[isReadOnly]) = (entry.users + 1, kept)
      open[identity] = entry
      return (kept, identity)
    }
    (file, identity) = found
  }

  deinit {
    Self.open.withLock { [identity] open in
      open[identity]?.users -= 1
      if open[identity]?.users == 0 { open[identity] = nil }
    }
  }
}

extension DiskFile {
  /// Reads as `xRead` must: bytes beyond the end are zeros.
  func readPadded(_ bytes: UnsafeMutableRawBufferPointer, at offset: Int) throws(IOError) -> Int32 {
    guard let start = bytes.baseAddress else { return SQLITE_OK }
    let count = try read(at: offset, upTo: bytes.count, into: start)
    bytes[count...].initializeMemory(as: UInt8.self, repeating: 0)
    return count == bytes.count ? SQLITE_OK : .shortRead
  }
}
