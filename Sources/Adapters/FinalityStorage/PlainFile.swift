internal import CPlatform
internal import Glibc
internal import LaneStorage

/// A file that is read and written at places, by any thread.
final class PlainFile: Sendable {
  let path: String
  private let descriptor: Int32

  /// Opens a file, which is made when it is absent, or made anew.
  convenience init(path: String, isNew: Bool) throws(FileSystem.Failure) {
    try self.init(path, O_RDWR | O_CREAT | (isNew ? O_TRUNC : 0))
  }

  /// Opens a file that is only read.
  convenience init(reading path: String) throws(FileSystem.Failure) {
    try self.init(path, O_RDONLY)
  }

  private init(_ path: String, _ flags: Int32) throws(FileSystem.Failure) {
    self.path = path
    descriptor = unsafe open(path, flags | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else {
      throw FileSystem.Failure(code: errno, operation: "open \(path)")
    }
  }

  deinit { close(descriptor) }

  func byteCount() throws(FileSystem.Failure) -> Int {
    var status = stat()
    guard unsafe fstat(descriptor, &status) == 0 else {
      throw FileSystem.Failure(code: errno, operation: "read \(path)")
    }
    return Int(status.st_size)
  }

  /// So many bytes from a place on; `nil` when they cannot be read or there are fewer.
  func read(at offset: Int, count: Int) -> [UInt8]? {
    var bytes = [UInt8](repeating: 0, count: count)
    var done = 0
    while done < count {
      let got = bytes.withUnsafeMutableBytes { buffer in
        unsafe pread(
          descriptor, buffer.baseAddress?.advanced(by: done), count - done, offset + done)
      }
      if got < 0 && errno == EINTR { continue }
      guard got > 0 else { return nil }
      done += got
    }
    return bytes
  }

  func write(_ bytes: [UInt8], at offset: Int) throws(FileSystem.Failure) {
    var written = 0
    while written < bytes.count {
      let count = bytes.withUnsafeBytes { buffer in
        let start = unsafe buffer.baseAddress?.advanced(by: written)
        return unsafe cplatform_write(
          descriptor, start, bytes.count - written, Int64(offset + written))
      }
      if count < 0 && errno == EINTR { continue }
      guard count > 0 else { throw FileSystem.Failure(code: errno, operation: "write \(path)") }
      written += Int(count)
    }
  }

  /// Makes all that was written durable.
  func sync() throws(FileSystem.Failure) {
    guard fsync(descriptor) == 0 else {
      throw FileSystem.Failure(code: errno, operation: "sync \(path)")
    }
  }
}
