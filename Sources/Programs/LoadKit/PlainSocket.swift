internal import Glibc
internal import Reactor

/// The IPv4 address and port of a server.
package struct PlainAddress: Hashable, Sendable {
  fileprivate let address: UInt32
  fileprivate let port: UInt16
  /// The value of the Host header.
  package let host: String

  /// Parses `http://A.B.C.D:PORT`, the format used in `cluster.json`.
  package init?(_ url: String) {
    guard url.hasPrefix("http://") else { return nil }
    host = String(url.dropFirst("http://".count))
    let parts = host.split(separator: ":", omittingEmptySubsequences: false)
    var address = in_addr()
    guard parts.count == 2, let port = UInt16(parts[1]), port > 0,
      inet_pton(AF_INET, String(parts[0]), &address) == 1
    else { return nil }
    self.address = address.s_addr
    self.port = port
  }
}

/// A non-blocking TCP socket, on which `PlainConnection` and `ConnectionGroup` are built.
final class PlainSocket {
  let descriptor: Int32

  /// Begins to connect; the socket is writable once that has succeeded or failed.
  init(_ address: PlainAddress) throws(SystemCallError) {
    let type = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)
    let handle = socket(AF_INET, type, 0)
    guard handle >= 0 else { throw SystemCallError(number: errno, call: "connect") }
    descriptor = handle
    var yes: Int32 = 1
    setsockopt(handle, Int32(IPPROTO_TCP), TCP_NODELAY, &yes, socklen_t(MemoryLayout<Int32>.size))
    var target = sockaddr_in()
    target.sin_family = sa_family_t(AF_INET)
    target.sin_port = address.port.bigEndian
    target.sin_addr.s_addr = address.address
    let result = withUnsafePointer(to: &target) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { generic in
        connect(handle, generic, socklen_t(MemoryLayout<sockaddr_in>.size))
      }
    }
    guard result == 0 || errno == EINPROGRESS else {
      throw SystemCallError(number: errno, call: "connect")
    }
  }

  deinit { close(descriptor) }

  /// Whether connecting has failed.
  var hasFailed: Bool {
    var code: Int32 = 0
    var length = socklen_t(MemoryLayout<Int32>.size)
    return getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &code, &length) != 0 || code != 0
  }

  /// Whether the connection is open and has nothing to read.
  var isIdle: Bool {
    var byte: UInt8 = 0
    return recv(descriptor, &byte, 1, Int32(MSG_PEEK)) < 0 && (errno == EAGAIN || errno == EINTR)
  }

  /// Sends the bytes from `offset` on and advances it; false when the kernel's buffer is full.
  func send(_ bytes: [UInt8], from offset: inout Int) throws(SystemCallError) -> Bool {
    while offset < bytes.count {
      let count = bytes.withUnsafeBytes { bytes in
        Glibc.send(
          descriptor, bytes.baseAddress?.advanced(by: offset), bytes.count - offset,
          Int32(MSG_NOSIGNAL))
      }
      if count >= 0 {
        offset += count
      } else if errno == EAGAIN {
        return false
      } else if errno != EINTR {
        throw SystemCallError(number: errno, call: "send")
      }
    }
    return true
  }

  /// Reads once, and returns the number of bytes: 0 at end of stream, `nil` when none have arrived.
  func receive(into buffer: inout [UInt8]) throws(SystemCallError) -> Int? {
    let count = buffer.withUnsafeMutableBytes { recv(descriptor, $0.baseAddress, $0.count, 0) }
    if count >= 0 { return count }
    if errno == EAGAIN || errno == EINTR { return nil }
    throw SystemCallError(number: errno, call: "recv")
  }
}
