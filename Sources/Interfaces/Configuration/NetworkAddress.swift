internal import Glibc

/// A numeric IPv4 or IPv6 address with a port, in canonical text form.
///
/// Names are not resolved: a node that cannot reach a name server must still find its peers.
package struct NetworkAddress: Hashable, Sendable, CustomStringConvertible {
  /// The numeric host without brackets, such as `127.0.0.1` or `::1`.
  package let host: String
  /// The port; 0 lets the kernel choose when listening.
  package let port: UInt16

  /// The accepted format, for error messages.
  package static let expectation =
    "expected a numeric address with port, such as 127.0.0.1:4000 or [::1]:4000"

  /// Parses `127.0.0.1:4000` or `[::1]:4000`; `nil` for anything else.
  package init?(_ text: String) {
    guard let colon = text.lastIndex(of: ":") else { return nil }
    let digits = text[text.index(after: colon)...]
    guard digits.utf8.allSatisfy({ (48...57).contains($0) }), let port = UInt16(digits) else {
      return nil
    }
    let hostText = text[..<colon]
    guard hostText.hasPrefix("[") || !hostText.contains(":") else { return nil }
    self.init(host: String(hostText), port: port)
  }

  /// Parses a host without a port, such as `127.0.0.1`, `::1` or `[::1]`, and adds `port`.
  package init?(host text: String, port: UInt16) {
    let isBracketed = text.hasPrefix("[") && text.hasSuffix("]") && text.count > 2
    let bare = isBracketed ? String(text.dropFirst().dropLast()) : text
    let family = isBracketed || bare.contains(":") ? AF_INET6 : AF_INET
    guard let host = NetworkAddress.canonical(bare, family) else { return nil }
    self.init(canonical: host, port)
  }

  private init(canonical host: String, _ port: UInt16) {
    self.host = host
    self.port = port
  }

  /// The genesis address of an initial member that is discovered through seeds.
  package static let placeholder = NetworkAddress(canonical: "0.0.0.0", 0)

  /// Returns the same host with another port.
  package func withPort(_ port: UInt16) -> NetworkAddress {
    NetworkAddress(canonical: host, port)
  }

  /// Whether the host is an IPv6 address.
  package var isIPv6: Bool { host.contains(":") }

  /// Whether the host means every interface, which can be listened on but not connected to.
  package var isUnspecified: Bool { host == "0.0.0.0" || host == "::" }

  /// Whether only the host itself can connect to the address.
  package var isLoopback: Bool { host.hasPrefix("127.") || host == "::1" }

  /// The text that `init(_:)` parses.
  package var description: String { isIPv6 ? "[\(host)]:\(port)" : "\(host):\(port)" }

  private static func canonical(_ host: String, _ family: Int32) -> String? {
    var bytes = [UInt8](repeating: 0, count: 16)
    guard inet_pton(family, host, &bytes) == 1 else { return nil }
    var buffer = [CChar](repeating: 0, count: Int(INET6_ADDRSTRLEN))
    guard inet_ntop(family, bytes, &buffer, socklen_t(buffer.count)) != nil else { return nil }
    return String(decoding: buffer.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
  }
}
