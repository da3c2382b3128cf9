internal import Glibc
internal import Platform
internal import Synchronization

/// A file that is on no disk: a standard stream, or a file of `/proc`.
final class PseudoFile: OpenFile {
  let stablePath = "/dev/null"
  private let content: [UInt8]
  private let position = Atomic(0)
  private let onWrite: @Sendable (UnsafeRawBufferPointer) -> Void

  init(
    _ text: String = "", onWrite: @escaping @Sendable (UnsafeRawBufferPointer) -> Void = { _ in }
  ) {
    content = Array(text.utf8)
    self.onWrite = onWrite
  }

  func status() -> FileStatus {
    FileStatus(.other, byteCount: content.count, mode: 0o600, device: 0, inode: 0)
  }

  func read(into bytes: UnsafeMutableRawBufferPointer, at offset: Int?) -> Int {
    let part = content.dropFirst(offset ?? position.add(bytes.count, ordering: .relaxed).oldValue)
      .prefix(bytes.count)
    bytes.copyBytes(from: part)
    return part.count
  }

  func write(_ bytes: UnsafeRawBufferPointer, at offset: Int?) -> Int {
    onWrite(bytes)
    return bytes.count
  }

  func truncate(to byteCount: Int) throws(Errno) { throw Errno(EINVAL) }
  func reserve(_ byteCount: Int) throws(Errno) { throw Errno(EINVAL) }
  func sync() throws(Errno) { throw Errno(EINVAL) }
  func lock(byte: Int?, _ kind: DiskFile.ByteLock, waiting: Bool) throws(Errno) -> Bool {
    throw Errno(EINVAL)
  }
}
