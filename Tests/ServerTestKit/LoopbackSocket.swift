internal import Glibc

/// A TCP socket that is bound to a loopback port until the value is released.
///
/// While it does not listen, connections to its port are refused, and the kernel gives the port to
/// nobody who asks for an ephemeral one. A server that names the port can still bind it.
package final class LoopbackSocket: Sendable {
  package let port: UInt16
  let descriptor: Int32

  struct Failure: Error { let code: Int32 }

  /// Binds `port`, or an ephemeral port if it is 0.
  package init(port: UInt16 = 0) throws {
    let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    var reuseAddress: Int32 = 1
    setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &reuseAddress, 4)
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_port = port.bigEndian
    address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
    var length = socklen_t(MemoryLayout<sockaddr_in>.size)
    let status = withUnsafeMutablePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { general in
        bind(descriptor, general, length) == 0 ? getsockname(descriptor, general, &length) : -1
      }
    }
    guard status == 0 else {
      let failure = Failure(code: errno)
      close(descriptor)
      throw failure
    }
    self.descriptor = descriptor
    self.port = UInt16(bigEndian: address.sin_port)
  }

  deinit { close(descriptor) }
}
