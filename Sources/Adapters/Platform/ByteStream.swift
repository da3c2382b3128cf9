internal import Glibc

/// Blocking sequential I/O on a file, pipe, terminal or socket.
package struct ByteStream: Sendable {
  /// Opening `/dev/stdin` is no substitute: that fails for a socket, and rewinds a file.
  package static var standardInput: ByteStream { ByteStream(STDIN_FILENO, name: "standard input") }

  /// The name in errors.
  package let name: String
  let handle: any OpenFile
  let volume: Volume

  /// Waits for the next bytes, 64 KiB at most; `nil` at the end.
  package func read() throws(IOError) -> [UInt8]? {
    let chunk = try volume.perform("read", name) { () throws(Errno) in
      try [UInt8](unsafeUninitializedCapacity: 1 << 16) { (buffer, count) throws(Errno) in
        count = try handle.read(into: .init(buffer), at: nil)
      }
    }
    return chunk.isEmpty ? nil : chunk
  }

  /// Writes all bytes.
  package func write(_ bytes: [UInt8]) throws(IOError) {
    try volume.perform("write", name) { () throws(Errno) in
      try bytes.withUnsafeBufferPointer { (buffer) throws(Errno) in
        try handle.writeAll(.init(buffer), at: nil)
      }
    }
  }

  /// Makes what was written to a regular file durable.
  package func sync() throws(IOError) {
    try volume.perform("sync", name) { () throws(Errno) in try handle.sync() }
  }
}

extension ByteStream {
  /// Borrows a descriptor.
  package init(_ descriptor: Int32, name: String) {
    self.init(
      name: name, handle: System.processes.file(descriptor: descriptor), volume: System.rootVolume)
  }
}

extension OpenFile {
  func writeAll(_ bytes: UnsafeRawBufferPointer, at offset: Int?) throws(Errno) {
    var writtenCount = 0
    while writtenCount < bytes.count {
      let count = try write(
        .init(rebasing: bytes[writtenCount...]), at: offset.map { $0 + writtenCount })
      guard count > 0 else { throw Errno(EIO) }
      writtenCount += count
    }
  }
}
