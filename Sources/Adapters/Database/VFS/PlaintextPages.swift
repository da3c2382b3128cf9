internal import CSQLite
internal import Platform

/// One connection's unencrypted database file.
final class PlaintextPages: PagesFile {
  private let descriptor: SharedDescriptor

  /// Takes the arguments of `xOpen`.
  init(_ name: UnsafePointer<CChar>, flags: Int32) throws(IOError) {
    let path = String(cString: name)
    let isReadOnly = flags & SQLITE_OPEN_READONLY != 0
    let descriptor = try SharedDescriptor(path, isReadOnly: isReadOnly)
    let locks: any DatabaseLocks =
      try Volume.containing(path).isHostBacked
      ? SystemLocks(name, flags: flags) : ProcessLocks(descriptor.file, isReadOnly: isReadOnly)
    self.descriptor = descriptor
    super.init(locks, isReadOnly: isReadOnly)
    if !isReadOnly { try discardTornCreation(path) }
  }

  override func read(_ bytes: UnsafeMutableRawBufferPointer, at offset: Int) throws(IOError)
    -> Int32
  { try descriptor.file.readPadded(bytes, at: offset) }

  override func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(IOError) -> Int32 {
    if let start = bytes.baseAddress {
      try descriptor.file.write(start, count: bytes.count, at: offset)
    }
    return SQLITE_OK
  }

  override func truncate(to byteCount: Int) throws(IOError) {
    try descriptor.file.truncate(to: byteCount)
  }
  override func sync() throws(IOError) { try descriptor.file.sync() }
  override func byteCount() throws(IOError) -> Int { try descriptor.file.byteCount() }

  /// The first page is written before there is a log, and only its first sector has content.
  private func discardTornCreation(_ path: String) throws(IOError) {
    guard try byteCount() <= DiskBlock.byteCount, !Files.exists(path + "-wal"),
      try descriptor.file.read(at: 0, upTo: 512) == Array(repeating: 0, count: 512)
    else { return }
    try truncate(to: 0)
  }
}

/// A reference-counted descriptor of a database. Closing any descriptor drops the POSIX locks that
/// SQLite holds on that file, so none is closed before the last connection.
private final class SharedDescriptor {
  private static let registry = ProcessGlobal<[[UInt]: (users: Int, files: [Bool: DiskFile])]>([:])

  /// Owned by `registry`, so that the file closes under the registry's lock.
  unowned let file: DiskFile
  private let identity: [UInt]

  init(_ path: String, isReadOnly: Bool) throws(IOError) {
    let result = try Self.registry.withLock { (registry) throws(IOError) -> (DiskFile, [UInt]) in
      // Opening creates a missing file or reports the error.
      let cachedFile = (try? Files.status(of: path)).flatMap {
        registry[$0.identity]?.files[isReadOnly]
      }
      let file =
        if let cachedFile { cachedFile } else {
          try isReadOnly ? DiskFile(reading: path) : DiskFile(path: path, isNew: false)
        }
      let identity = try file.status().identity
      var entry = registry[identity] ?? (0, [:])
      let sharedFile = entry.files[isReadOnly] ?? file
      entry.users += 1
      entry.files[isReadOnly] = sharedFile
      registry[identity] = entry
      return (sharedFile, identity)
    }
    (file, identity) = result
  }

  deinit {
    Self.registry.withLock { [identity] registry in
      registry[identity]?.users -= 1
      if registry[identity]?.users == 0 { registry[identity] = nil }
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
