internal import Glibc

/// A process's exclusive lock on a directory: an `flock` on its file `lock`.
///
/// The kernel releases it however the process exits, so it never goes stale. The file contains the
/// holder's PID, for error messages.
package final class DirectoryLock: Sendable {
  /// The failure to lock a directory that another process, or this one, holds already.
  package struct Held: Error {
    /// The holder's PID; `nil` if the file has none.
    package let processIdentifier: Int32?
  }

  private let file: Lock<DiskFile?>

  /// Acquires the lock without waiting, or throws `Held` or an `IOError`.
  package init(directory: String) throws {
    let file = try DiskFile("\(directory)/lock", name: "the lock file", flags: O_RDWR | O_CREAT)
    self.file = Lock(file)
    guard try file.lock(waiting: false) else {
      let digits = try file.read(at: 0, upTo: 16).prefix { $0 != UInt8(ascii: "\n") }
      throw Held(processIdentifier: Int32(String(decoding: digits, as: UTF8.self)))
    }
    // In place and at a fixed length, so that a full disk does not prevent startup.
    let text = Array("\(System.processes.currentID)\n".utf8)
    try file.write(text + repeatElement(UInt8(ascii: " "), count: 12 - text.count), at: 0)
  }

  deinit { release() }

  /// Releases the lock and closes its file; the second call does nothing.
  package func release() { file.withLock { $0.take() }?.unlock() }

  /// The message for an operator whose directory is locked.
  package static func advice(_ directory: String, holder: Int32?) -> String {
    let name = holder.map { "process \($0)" } ?? "another process"
    return "\(directory) is in use by \(name); stop it first"
  }
}
