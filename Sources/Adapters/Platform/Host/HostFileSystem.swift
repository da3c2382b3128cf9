internal import CPlatform
internal import Glibc

/// The operating system's files.
struct HostFileSystem: FileSystem {
  func open(_ path: String, flags: Int32, mode: UInt32) throws(Errno) -> any OpenFile {
    var descriptor = unsafe Glibc.open(path, flags | O_CLOEXEC, mode)
    if descriptor < 0 && errno == EINVAL {
      // A file system without direct writes.
      descriptor = unsafe Glibc.open(path, flags & ~cplatform_direct_flag() | O_CLOEXEC, mode)
    }
    try check(descriptor)
    return HostFile(descriptor, flags: flags, isOwned: true)
  }

  func status(of path: String, followsLinks: Bool) throws(Errno) -> FileStatus {
    var status = stat()
    try check(followsLinks ? stat(path, &status) : lstat(path, &status))
    return FileStatus(status)
  }

  func names(in directory: String) throws(Errno) -> [String] {
    guard let stream = unsafe opendir(directory) else { throw Errno(errno) }
    defer { _ = unsafe closedir(stream) }
    var names: [String] = []
    while true {
      errno = 0
      guard let entry = unsafe readdir(stream) else { break }
      // `d_name` must not be copied: an entry is only as long as its name.
      let start = unsafe UnsafeRawPointer(entry) + (MemoryLayout<dirent>.offset(of: \.d_name) ?? 0)
      names.append(unsafe String(cString: start.assumingMemoryBound(to: CChar.self)))
    }
    guard errno == 0 else { throw Errno(errno) }
    return names.filter { $0 != "." && $0 != ".." }
  }

  func apply(_ change: NameChange, to path: String) throws(Errno) {
    switch change {
    case .makeDirectory(let mode): try check(mkdir(path, mode))
    case .rename(let target): try check(rename(path, target))
    case .link(let target): try check(link(path, target))
    case .unlink: try check(unlink(path))
    case .removeDirectory: try check(rmdir(path))
    }
  }

  func checkWritable(_ path: String) throws(Errno) {
    if access(path, W_OK) != 0, errno != ENOENT { throw Errno(errno) }
  }

  func space(at path: String) throws(Errno) -> DiskSpace {
    var status = statvfs()
    try check(statvfs(path, &status))
    return DiskSpace(
      bytes: UInt64(status.f_bavail) * UInt64(status.f_frsize),
      isOutOfInodes: status.f_files > 0 && status.f_favail == 0)
  }
}

/// A file descriptor.
final class HostFile: OpenFile {
  /// The time added to every sync, with which benchmarks imitate a slower disk.
  private static let syncDelayNanoseconds =
    UInt64(Environment.value(Environment.syncDelayName).flatMap { UInt32($0) } ?? 0) * 1_000

  private let descriptor: Int32
  private let flags: Int32
  private let isOwned: Bool

  init(_ descriptor: Int32, flags: Int32 = 0, isOwned: Bool) {
    self.descriptor = descriptor
    self.flags = flags
    self.isOwned = isOwned
  }

  deinit { if isOwned { _ = close(descriptor) } }

  var stablePath: String { "/proc/self/fd/\(descriptor)" }

  func status() throws(Errno) -> FileStatus {
    var status = stat()
    try check(fstat(descriptor, &status))
    return FileStatus(status)
  }

  func read(into bytes: UnsafeMutableRawBufferPointer, at offset: Int?) throws(Errno) -> Int {
    try transfer(POLLIN) {
      guard let offset else { return Glibc.read(descriptor, bytes.baseAddress, bytes.count) }
      return pread(descriptor, bytes.baseAddress, bytes.count, offset)
    }
  }

  func write(_ bytes: UnsafeRawBufferPointer, at offset: Int?) throws(Errno) -> Int {
    if flags & O_DSYNC != 0 { delaySync() }
    return try transfer(POLLOUT) {
      guard let offset else { return Glibc.write(descriptor, bytes.baseAddress, bytes.count) }
      // Only cached writes leave dirty pages that a background thread must pace.
      return flags & cplatform_direct_flag() == 0
        ? Int(cplatform_write(descriptor, bytes.baseAddress, bytes.count, Int64(offset)))
        : pwrite(descriptor, bytes.baseAddress, bytes.count, offset)
    }
  }

  func truncate(to byteCount: Int) throws(Errno) { try check(ftruncate(descriptor, byteCount)) }

  func reserve(_ byteCount: Int) throws(Errno) {
    // Where a file system cannot allocate, glibc writes single bytes, which direct writes forbid.
    let code =
      flags & cplatform_direct_flag() == 0
      ? posix_fallocate(descriptor, 0, byteCount) : -cplatform_reserve(descriptor, Int64(byteCount))
    guard code == 0 || code == EOPNOTSUPP else { throw Errno(code) }
  }

  func sync() throws(Errno) {
    delaySync()
    try check(flags & O_DIRECTORY == 0 ? fdatasync(descriptor) : fsync(descriptor))
  }

  func lock(byte: Int?, _ kind: DiskFile.ByteLock, waiting: Bool) throws(Errno) -> Bool {
    func attempt() -> Int32 {
      guard let byte else {
        let operation =
          switch kind {
          case .shared: LOCK_SH
          case .exclusive: LOCK_EX
          case .unlocked: LOCK_UN
          }
        return flock(descriptor, waiting ? operation : operation | LOCK_NB)
      }
      var range = flock()
      let type =
        switch kind {
        case .shared: F_RDLCK
        case .exclusive: F_WRLCK
        case .unlocked: F_UNLCK
        }
      range.l_type = Int16(type)
      (range.l_start, range.l_len) = (byte, 1)
      // F_OFD_SETLKW and F_OFD_SETLK, which Glibc does not export.
      return unsafe fcntl(descriptor, waiting ? 38 : 37, &range)
    }
    while attempt() != 0 {
      if errno == EAGAIN || errno == EACCES { return false }
      guard errno == EINTR else { throw Errno(errno) }
    }
    return true
  }

  private func delaySync() {
    guard Self.syncDelayNanoseconds > 0 else { return }
    SystemClock.wait(until: SystemClock.nanoseconds + Self.syncDelayNanoseconds)
  }

  /// Blocks even if a process that shares the descriptor has made it non-blocking.
  private func transfer(_ event: Int32, _ call: () -> Int) throws(Errno) -> Int {
    while true {
      let count = call()
      if count >= 0 { return count }
      guard errno == EAGAIN || errno == EINTR else { throw Errno(errno) }
      var entry = pollfd(fd: descriptor, events: Int16(event), revents: 0)
      poll(&entry, 1, -1)
    }
  }
}

private func check(_ result: Int32) throws(Errno) { if result < 0 { throw Errno(errno) } }

extension FileStatus {
  fileprivate init(_ raw: stat) {
    let kind: Kind =
      switch raw.st_mode & S_IFMT {
      case S_IFREG: .regular
      case S_IFDIR: .directory
      case S_IFLNK: .link
      case S_IFSOCK: .socket
      default: .other
      }
    self.init(
      kind,
      byteCount: raw.st_size, mode: raw.st_mode & 0o7777, device: raw.st_dev, inode: raw.st_ino)
    owner = (raw.st_uid, raw.st_gid)
  }
}
