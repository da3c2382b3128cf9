internal import Glibc
internal import Platform
internal import Synchronization

/// An open file of a `ModelDisk`.
final class ModelFile: OpenFile {
  private let files: ModelFileSystem
  private let inode: Int
  private let path: String
  private let flags: Int32
  private let position = Atomic(0)

  init(_ inode: Int, path: String, flags: Int32, of files: ModelFileSystem) {
    self.inode = inode
    self.path = path
    self.flags = flags
    self.files = files
    files.image.withLock { $0.inodes[inode].openCount += 1 }
  }

  deinit {
    files.image.withLock { $0.inodes[inode].openCount -= 1 }
    close()
  }

  var stablePath: String { "\(files.root)/#\(inode)" }

  func close() {
    let holder = ObjectIdentifier(self)
    files.locks.update { $0.removeAll { $0.holder == holder } }
  }

  func status() -> FileStatus { files.status(of: inode) }

  func read(into bytes: UnsafeMutableRawBufferPointer, at offset: Int?) -> Int {
    let start = offset ?? position.load(ordering: .relaxed)
    let content = files.image.withLock { $0.inodes[inode].content.cached }
    let count = content.read(into: bytes, at: start)
    if offset == nil { position.add(count, ordering: .relaxed) }
    return count
  }

  func write(_ bytes: UnsafeRawBufferPointer, at offset: Int?) throws(Errno) -> Int {
    let start = offset ?? position.add(bytes.count, ordering: .relaxed).oldValue
    try apply(.write(SparseBytes.fragments(of: bytes, at: start)))
    if flags & O_DSYNC != 0 { try sync() }
    return bytes.count
  }

  func truncate(to byteCount: Int) throws(Errno) { try apply(.resize(byteCount)) }

  func reserve(_ byteCount: Int) throws(Errno) {
    if status().byteCount < byteCount { try truncate(to: byteCount) }
  }

  func sync() throws(Errno) {
    // A write that another thread makes during the sync is not covered by it.
    let serial = files.image.withLock { $0.serial }
    switch files.hook.withLock({ $0 }).decide?(path) ?? .perform {
    case .perform: files.image.withLock { $0.sync(inode, through: serial) }
    case .ignore: break
    case .fail:
      files.image.withLock {
        $0.inodes[inode].dirty.removeAll { if case .write = $0.change { true } else { false } }
      }
      throw Errno(EIO)
    }
  }

  func lock(byte: Int?, _ kind: DiskFile.ByteLock, waiting: Bool) -> Bool {
    let request = ModelFileSystem.Lock(
      holder: ObjectIdentifier(self), inode: inode, byte: byte, isExclusive: kind == .exclusive)
    // Wakes the threads waiting for a released lock.
    defer { files.locks.update { _ in } }
    return files.locks.wait { locks -> Bool? in
      let others = locks.filter {
        $0.inode == inode && $0.byte == byte && $0.holder != request.holder
      }
      if kind != .unlocked, others.contains(where: { $0.isExclusive || request.isExclusive }) {
        return waiting ? nil : false
      }
      locks.removeAll { $0.holder == request.holder && $0.byte == byte }
      if kind != .unlocked { locks.append(request) }
      return true
    }
  }

  private func apply(_ change: ContentChange) throws(Errno) {
    guard flags & O_ACCMODE != O_RDONLY else { throw Errno(EBADF) }
    files.image.withLock { $0.apply(change, to: inode) }
  }
}
