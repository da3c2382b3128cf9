internal import Glibc
internal import Platform
internal import Reactor

/// The addresses that are bound, or once were. Its dictionary is used only for lookup.
struct PortTable {
  enum Port: Hashable {
    case udp(SocketAddress)
    case tcp(SocketAddress)
    /// A Unix socket, by the identity of its directory and its name. It has no file.
    case unix([UInt], String)
  }

  private(set) var bindings: [Port: (descriptor: Descriptor, process: VirtualProcess)] = [:]

  func listener(_ port: Port) -> Descriptor? {
    bindings[port].flatMap { $0.descriptor.isClosed ? nil : $0.descriptor }
  }

  /// Whether the host of an address has no power, and so does not respond at all.
  func isSilent(_ port: Port) -> Bool {
    guard let binding = bindings[port] else { return false }
    return !binding.process.machine.isPowered
  }

  /// Replaces port 0 with one that was never used.
  func completed(_ address: SocketAddress) -> SocketAddress {
    address.port == 0 ? address.withPort(32_768 + UInt16(bindings.count % 32_768)) : address
  }

  /// Returns the process's new descriptor, or a negative error number.
  mutating func bind(_ descriptor: Descriptor, to port: Port, in process: VirtualProcess) -> Int32 {
    guard listener(port) == nil else { return -EADDRINUSE }
    bindings[port] = (descriptor, process)
    return process.add(descriptor)
  }
}
