import Glibc

/// Host name resolution.
package enum HostLookup {
  /// The maximum number of addresses returned per host.
  private static let addressesMax = 8

  /// Resolves a host name or IP literal to addresses with `port`; empty if resolution fails.
  ///
  /// Blocks on DNS, so call it on a dedicated thread.
  package static func addresses(of host: String, port: UInt16) -> [SocketAddress] {
    if let address = SocketAddress(host: host, port: port) { return [address] }
    var hints = addrinfo()
    // Otherwise every address is returned once per socket type.
    hints.ai_socktype = Int32(SOCK_DGRAM.rawValue)
    var first: UnsafeMutablePointer<addrinfo>?
    guard getaddrinfo(host, nil, &hints, &first) == 0 else { return [] }
    defer { freeaddrinfo(first) }
    var found: [SocketAddress] = []
    var next = first
    while let entry = next?.pointee, found.count < addressesMax {
      let bytes = UnsafeRawBufferPointer(start: entry.ai_addr, count: Int(entry.ai_addrlen))
      if let address = SocketAddress(kernelBytes: bytes)?.withPort(port), !found.contains(address) {
        found.append(address)
      }
      next = entry.ai_next
    }
    return found
  }
}
