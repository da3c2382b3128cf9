internal import Glibc
internal import Platform
internal import Synchronization

/// Results that could not be written to the standard output.
package struct OutputError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The error number of the system.
  package let code: Int32

  package init(code: Int32) { self.code = code }

  /// Whether the reader has gone away, which needs no words: it wants nothing more.
  package var isClosedPipe: Bool { code == EPIPE }

  /// One line.
  package var description: String {
    "cannot write the results to standard output: \(SystemError.text(code))"
  }
}

/// Takes results until one cannot be written.
package final class ResultStream: Sendable {
  private let send: @Sendable ([UInt8]) -> Int32
  private let probe: @Sendable () -> Int32
  private let fault = Mutex<Int32>(0)

  /// Makes a stream of a sink that returns the system's error number, or 0; `probe` tells whether
  /// it surely would not take more.
  package convenience init(
    send: @escaping @Sendable (String) -> Int32, probe: @escaping @Sendable () -> Int32 = { 0 }
  ) {
    self.init(bytes: { send(String(decoding: $0, as: UTF8.self)) }, probe: probe)
  }

  private init(
    bytes send: @escaping @Sendable ([UInt8]) -> Int32, probe: @escaping @Sendable () -> Int32
  ) {
    self.send = send
    self.probe = probe
  }

  /// Writes to an open descriptor.
  package static func descriptor(_ descriptor: Int32) -> ResultStream {
    ResultStream(
      bytes: { ResultStream.send($0, to: descriptor) },
      probe: { ResultStream.obstacle(at: descriptor) })
  }

  /// Writes a text, unless an earlier one could not be written.
  func write(_ text: [UInt8]) {
    fault.withLock { code in
      if code == 0 { code = send(text) }
    }
  }

  /// Throws when a text could not be written.
  func checkWritten() throws(OutputError) {
    let code = fault.withLock { $0 }
    guard code == 0 else { throw OutputError(code: code) }
  }

  /// Throws when a text could not be written, or the next one surely cannot be.
  package func expectRoom() throws(OutputError) {
    fault.withLock { if $0 == 0 { $0 = probe() } }
    try checkWritten()
  }

  /// Writes all of a text; the error number of the system when that fails.
  static func send(_ text: [UInt8], to descriptor: Int32) -> Int32 {
    do { try ByteStream(descriptor, name: "output").write(text) } catch { return error.code }
    return 0
  }

  /// What would keep a short text from being written, as far as that can be told beforehand.
  private static func obstacle(at descriptor: Int32) -> Int32 {
    var entry = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
    if poll(&entry, 1, 0) > 0 {
      if entry.revents & Int16(POLLNVAL) != 0 { return EBADF }
      if entry.revents & Int16(POLLERR) != 0 { return EPIPE }
    }
    // Devices refuse an empty text as they would any other.
    if Glibc.write(descriptor, "", 0) < 0 { return errno }
    var (file, room) = (stat(), statvfs())
    guard fstat(descriptor, &file) == 0, file.st_mode & S_IFMT == S_IFREG,
      fstatvfs(descriptor, &room) == 0
    else { return 0 }
    let free = geteuid() == 0 ? room.f_bfree : room.f_bavail
    return free == 0 && room.f_blocks > 0 ? ENOSPC : 0
  }
}
