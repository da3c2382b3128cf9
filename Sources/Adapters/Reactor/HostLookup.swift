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
    var head: UnsafeMutablePointer<addrinfo>?
    guard getaddrinfo(host, nil, &hints, &head) == 0 else { return [] }
    defer { freeaddrinfo(head) }
    var results: [SocketAddress] = []
    var next = head
    while let entry = next?.pointee, results.count < addressesMax {
      let bytes = UnsafeRawBufferPointer(start: entry.ai_addr, count: Int(entry.ai_addrlen))
      if let address = SocketAddress(kernelBytes: bytes)?.withPort(port), !results.contains(address)
      {
        results.append(address)
      }
      next = entry.ai_next
    }
    return results
  }
}
