internal import Platform
package import Configuration
internal import Glibc

/// A reservation of free ports on the loopback interface.
///
/// The ports stay bound until the value is released, so that several reservations never collide;
/// after that another program may take one before the node does, which the node then reports.
package final class PortReservation {
  private var descriptors: [Int32] = []

  package init() {}

  deinit { for descriptor in descriptors { close(descriptor) } }

  /// The kinds of ports.
  package enum Kind: Sendable {
    /// For agents.
    case tcp
    /// For peers.
    case udp

    fileprivate var socketType: Int32 {
      switch self {
      case .tcp: Int32(SOCK_STREAM.rawValue)
      case .udp: Int32(SOCK_DGRAM.rawValue)
      }
    }
  }

  /// Whether an address is already bound, so that a node could not listen on it.
  package static func isInUse(_ address: NetworkAddress, _ kind: Kind) -> Bool {
    address.port > 0 && bindError(address, kind) == EADDRINUSE
  }

  /// Whether an address belongs to this host.
  package static func isLocal(_ address: NetworkAddress) -> Bool {
    bindError(address.withPort(0), .udp) == nil
  }

  private static func bindError(_ address: NetworkAddress, _ kind: Kind) -> Int32? {
    var hints = addrinfo()
    hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV
    hints.ai_socktype = kind.socketType
    var info: UnsafeMutablePointer<addrinfo>?
    guard getaddrinfo(address.host, "\(address.port)", &hints, &info) == 0, let info else {
      return EINVAL
    }
    defer { freeaddrinfo(info) }
    let descriptor = socket(
      info.pointee.ai_family, kind.socketType | Int32(SOCK_CLOEXEC.rawValue), 0)
    guard descriptor >= 0 else { return errno }
    defer { close(descriptor) }
    var yes: Int32 = 1
    let size = socklen_t(MemoryLayout<Int32>.size)
    // The node's own options: ignore sockets in TIME_WAIT, and keep IPv6 separate from IPv4.
    if kind == .tcp { setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &yes, size) }
    if address.isIPv6 {
      setsockopt(descriptor, Int32(IPPROTO_IPV6), IPV6_V6ONLY, &yes, size)
    }
    return bind(descriptor, info.pointee.ai_addr, info.pointee.ai_addrlen) == 0 ? nil : errno
  }

  /// Binds `port`, or any free port if it is 0, and returns its number.
  ///
  /// Free ports are chosen below the ephemeral range, where an outgoing connection could take the
  /// port while its node is down.
  package func reserve(_ kind: Kind, port: UInt16 = 0) throws -> UInt16 {
    guard port == 0 else { return try bindPort(kind, port, isExplicit: true) }
    for _ in 0..<256 {
      // If the port is in use, try another.
      if let port = try? bindPort(kind, .random(in: 20_000..<32_768)) { return port }
    }
    return try bindPort(kind, 0)
  }

  private func bindPort(_ kind: Kind, _ port: UInt16, isExplicit: Bool = false) throws -> UInt16 {
    let descriptor = socket(AF_INET, kind.socketType | Int32(SOCK_CLOEXEC.rawValue), 0)
    guard descriptor >= 0 else { throw failure("socket", kind, port) }
    descriptors.append(descriptor)
    if kind == .tcp, isExplicit {
      // A connection of an earlier node that lingers in TIME_WAIT must not count as taken. Only for
      // an explicit port: with this option two reservations could get the same one.
      var yes: Int32 = 1
      setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &yes, socklen_t(MemoryLayout<Int32>.size))
    }
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_port = port.bigEndian
    address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
    var length = socklen_t(MemoryLayout<sockaddr_in>.size)
    let status = withUnsafeMutablePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { socketAddress in
        bind(descriptor, socketAddress, length) == 0
          ? getsockname(descriptor, socketAddress, &length) : -1
      }
    }
    guard status == 0 else { throw failure("bind", kind, port) }
    return UInt16(bigEndian: address.sin_port)
  }

  private func failure(_ operation: String, _ kind: Kind, _ port: UInt16) -> IOError {
    let name = kind == .tcp ? "TCP" : "UDP"
    return IOError(operation, "\(name) port 127.0.0.1:\(port)", code: errno)
  }
}
