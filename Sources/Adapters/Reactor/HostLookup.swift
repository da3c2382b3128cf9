internal import Platform

/// Host name resolution.
package enum HostLookup {
  /// The maximum number of addresses returned per host.
  private static let addressesMax = 8

  /// Resolves a host name or IP literal to addresses with `port`; empty if resolution fails.
  ///
  /// Blocks on DNS, so call it on a dedicated thread.
  package static func addresses(of host: String, port: UInt16) -> [SocketAddress] {
    if let address = SocketAddress(host: host, port: port) { return [address] }
    var results: [SocketAddress] = []
    for bytes in System.sockets.resolve(host) where results.count < addressesMax {
      let address = bytes.withUnsafeBytes { SocketAddress(kernelBytes: $0) }?.withPort(port)
      if let address, !results.contains(address) { results.append(address) }
    }
    return results
  }

  /// Returns the local address from which this host reaches another; `nil` without a route.
  package static func source(toward destination: SocketAddress) -> SocketAddress? {
    var address = destination.kernelAddress
    return System.sockets.findSource(&address) == 0 ? SocketAddress(address) : nil
  }
}
