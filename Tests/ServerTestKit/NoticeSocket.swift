internal import Foundation
internal import Glibc

/// A fake service manager socket that receives a process's `sd_notify` messages.
package final class NoticeSocket {
  /// The maximum wait for an expected notification.
  private static let timeoutSeconds = 40

  /// The value for `NOTIFY_SOCKET`.
  package let name: String
  private let descriptor: Int32

  private struct Failure: Error { let code: Int32 }

  /// Binds to `path`, or to a unique abstract socket name.
  package init(path: String? = nil) throws {
    descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    name = path ?? "@swarmoracle-test-\(UUID().uuidString)"
    var bytes = Array(name.utf8)
    if path == nil { bytes[0] = 0 }
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: bytes) }
    let length = socklen_t(MemoryLayout<sa_family_t>.size + bytes.count)
    let status = withUnsafePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { bind(descriptor, $0, length) }
    }
    guard status == 0 else { throw Failure(code: errno) }
    var timeout = timeval(tv_sec: NoticeSocket.timeoutSeconds, tv_usec: 0)
    let size = socklen_t(MemoryLayout<timeval>.size)
    setsockopt(descriptor, SOL_SOCKET, SO_RCVTIMEO, &timeout, size)
  }

  deinit {
    close(descriptor)
    if !name.hasPrefix("@") { unlink(name) }
  }

  /// Returns all queued notifications without blocking.
  package func drain() -> [String] {
    var notices: [String] = []
    while let notice = next(Int32(MSG_DONTWAIT)) { notices.append(notice) }
    return notices
  }

  /// Waits for a notification that contains `text`, discarding earlier ones. Returns `nil` on
  /// timeout.
  package func notice(containing text: String) -> String? {
    while let notice = next(0) {
      if notice.contains(text) { return notice }
    }
    return nil
  }

  private func next(_ flags: Int32) -> String? {
    var buffer = [UInt8](repeating: 0, count: 4_096)
    let count = recv(descriptor, &buffer, buffer.count, flags)
    return count > 0 ? String(decoding: buffer[..<count], as: UTF8.self) : nil
  }
}
