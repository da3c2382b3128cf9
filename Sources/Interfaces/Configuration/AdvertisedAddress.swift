/// The address at which others reach a node: a host name or an IP address, with a port.
package struct AdvertisedAddress: Hashable, Sendable, CustomStringConvertible {
  /// The limit of an address in membership messages.
  static let bytesMax = 128
  /// The accepted format, for error messages.
  package static let expectation = SeedAddress.expectation + ", of at most \(bytesMax) bytes"

  /// The host without brackets; a name is in lower case.
  package let host: String
  package private(set) var port: UInt16

  package init(_ address: NetworkAddress) {
    host = address.host
    port = address.port
  }

  /// Parses `HOST:PORT`, or `HOST` alone if there is a default port.
  package init?(_ text: String, defaultPort: UInt16? = nil) {
    if let address = defaultPort.flatMap({ NetworkAddress(host: text, port: $0) })
      ?? NetworkAddress(text)
    {
      host = address.host
      port = address.port
      return
    }
    guard let seed = SeedAddress(text) ?? defaultPort.flatMap({ SeedAddress("\(text):\($0)") }),
      seed.host.utf8.count + ":65535".count <= Self.bytesMax
    else { return nil }
    host = seed.host.lowercased()
    port = seed.port
  }

  /// The IP address; `nil` for a name.
  package var numeric: NetworkAddress? { NetworkAddress(host: host, port: port) }
  package var isUnspecified: Bool { numeric?.isUnspecified ?? false }
  package var isLoopback: Bool { numeric?.isLoopback ?? (host == "localhost") }
  package var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }

  /// Returns the same host with another port.
  package func withPort(_ port: UInt16) -> AdvertisedAddress {
    var address = self
    address.port = port
    return address
  }
}
