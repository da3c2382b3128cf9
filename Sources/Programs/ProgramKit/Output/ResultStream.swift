internal import Glibc
internal import Platform

/// A failure to write results to standard output.
package struct OutputError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The `errno` value.
  package let code: Int32

  package init(code: Int32) { self.code = code }

  /// Whether the reader has closed the pipe, which needs no error message.
  package var isClosedPipe: Bool { code == EPIPE }

  package var description: String {
    "cannot write the results to standard output: \(SystemError.text(code))"
  }
}

/// An output stream for results that stops at the first write error.
package final class ResultStream: Sendable {
  private let send: @Sendable ([UInt8]) -> Int32
  private let probe: @Sendable () -> Int32
  private let drain: @Sendable () -> Int32
  private let fault = Lock<Int32>(0)

  /// Wraps a sink that returns an `errno` value, or 0. `probe` returns the error that the next
  /// write is certain to hit, or 0.
  package convenience init(
    send: @escaping @Sendable (String) -> Int32, probe: @escaping @Sendable () -> Int32 = { 0 }
  ) {
    self.init(bytes: { send(String(decoding: $0, as: UTF8.self)) }, probe: probe, drain: { 0 })
  }

  private init(
    bytes send: @escaping @Sendable ([UInt8]) -> Int32, probe: @escaping @Sendable () -> Int32,
    drain: @escaping @Sendable () -> Int32
  ) {
    self.send = send
    self.probe = probe
    self.drain = drain
  }

  /// Writes to an open descriptor.
  package static func descriptor(_ descriptor: Int32) -> ResultStream {
    ResultStream(
      bytes: { ResultStream.send($0, to: descriptor) },
      probe: { ResultStream.probeError(at: descriptor) },
      drain: { ResultStream.drain(descriptor) })
  }

  /// Writes `text`, unless an earlier write failed.
  func write(_ text: [UInt8]) {
    fault.withLock { code in
      if code == 0 { code = send(text) }
    }
  }

  /// Throws if a write has failed.
  func checkWritten() throws(OutputError) {
    let code = fault.withLock { $0 }
    guard code == 0 else { throw OutputError(code: code) }
  }

  /// Throws if a write has failed, or the next one is certain to.
  package func checkWritable() throws(OutputError) {
    fault.withLock { if $0 == 0 { $0 = probe() } }
    try checkWritten()
  }

  /// Waits until all that was written has left a pipe or is on disk, and throws if it never will.
  package func waitUntilDelivered() throws(OutputError) {
    fault.withLock { if $0 == 0 { $0 = drain() } }
    try checkWritten()
  }

  /// Syncs a file, or waits until a pipe is empty. Returns an `errno` value, or 0.
  private static func drain(_ descriptor: Int32) -> Int32 {
    var file = stat()
    guard fstat(descriptor, &file) == 0 else { return errno }
    if file.st_mode & S_IFMT == S_IFREG {
      do { try ByteStream(descriptor, name: "output").sync() } catch { return error.code }
    }
    guard file.st_mode & S_IFMT == S_IFIFO else { return 0 }
    // No event reports an empty pipe, but one reports that its last reader has gone.
    var entry = pollfd(fd: descriptor, events: 0, revents: 0)
    var pauseMilliseconds: Int32 = 0
    while true {
      let isClosed = poll(&entry, 1, pauseMilliseconds) > 0
      var unreadCount: Int32 = 0
      guard ioctl(descriptor, UInt(FIONREAD), &unreadCount) == 0 else { return errno }
      if unreadCount == 0 { return 0 }
      if isClosed { return EPIPE }
      pauseMilliseconds = min(2 * pauseMilliseconds + 1, 100)
    }
  }

  /// Writes all of `text`. Returns an `errno` value, or 0.
  static func send(_ text: [UInt8], to descriptor: Int32) -> Int32 {
    do { try ByteStream(descriptor, name: "output").write(text) } catch { return error.code }
    return 0
  }

  /// Returns the error that a short write would hit, as far as it is predictable, or 0.
  private static func probeError(at descriptor: Int32) -> Int32 {
    var entry = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
    if poll(&entry, 1, 0) > 0 {
      if entry.revents & Int16(POLLNVAL) != 0 { return EBADF }
      if entry.revents & Int16(POLLERR) != 0 { return EPIPE }
    }
    // Devices fail an empty write like any other.
    if Glibc.write(descriptor, "", 0) < 0 { return errno }
    var file = stat()
    var fileSystem = statvfs()
    guard fstat(descriptor, &file) == 0, file.st_mode & S_IFMT == S_IFREG,
      fstatvfs(descriptor, &fileSystem) == 0
    else { return 0 }
    let free = geteuid() == 0 ? fileSystem.f_bfree : fileSystem.f_bavail
    return free == 0 && fileSystem.f_blocks > 0 ? ENOSPC : 0
  }
}
