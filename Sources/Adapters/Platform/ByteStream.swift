internal import Glibc

/// Blocking sequential I/O on a file, pipe, terminal or socket, also when a process that shares the
/// descriptor has made it non-blocking.
package struct ByteStream: Sendable {
  /// Opening `/dev/stdin` is no substitute: that fails for a socket, and rewinds a file.
  package static let standardInput = ByteStream(STDIN_FILENO, name: "standard input")

  /// The name in errors.
  package let name: String
  private let descriptor: Int32
  private let owner: DiskFile?

  /// Borrows a descriptor, and retains the file that would close it.
  package init(_ descriptor: Int32, name: String, owner: DiskFile? = nil) {
    self.descriptor = descriptor
    self.name = name
    self.owner = owner
  }

  /// Waits for the next bytes, 64 KiB at most; `nil` at the end.
  package func read() throws(IOError) -> [UInt8]? {
    var chunk = [UInt8](repeating: 0, count: 1 << 16)
    let count = try transfer("read", POLLIN) { Glibc.read(descriptor, &chunk, chunk.count) }
    chunk.removeLast(chunk.count - count)
    return count > 0 ? chunk : nil
  }

  /// Writes all bytes.
  package func write(_ bytes: [UInt8]) throws(IOError) {
    var rest = bytes[...]
    while !rest.isEmpty {
      let count = try transfer("write", POLLOUT) {
        rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
      }
      guard count > 0 else { throw IOError("write", name, code: EIO) }
      rest = rest.dropFirst(count)
    }
  }

  private func transfer(_ verb: String, _ event: Int32, _ call: () -> Int) throws(IOError) -> Int {
    defer { withExtendedLifetime(owner) {} }
    while true {
      let count = call()
      if count >= 0 { return count }
      guard errno == EAGAIN || errno == EINTR else { throw IOError(verb, name, code: errno) }
      var entry = pollfd(fd: descriptor, events: Int16(event), revents: 0)
      poll(&entry, 1, -1)
    }
  }
}
