internal import Primitives

/// A host name or IP address with a port, tried when no member is reachable.
///
/// Names are resolved on every attempt, so members are rediscovered after their addresses change.
package struct SeedAddress: Hashable, Sendable, CustomStringConvertible {
  /// The maximum number of configured seeds.
  package static let countMax = 64
  /// The accepted format, for error messages.
  package static let expectation =
    "expected a host with port, such as node-1.example:4001, 192.0.2.1:4001 or [::1]:4001"
  /// Bytes of the longest host name (RFC 1035, section 2.3.4).
  private static let nameBytesMax = 253

  /// The host name or IP address, without brackets.
  package let host: String
  /// The port for peers.
  package let port: UInt16

  /// Parses `HOST:PORT`, ignoring surrounding whitespace; `nil` for anything else.
  package init?(_ text: String) {
    let text = String(text.trimmed)
    if let address = NetworkAddress(text) {
      guard address.port > 0, !address.isUnspecified else { return nil }
      host = address.host
      port = address.port
      return
    }
    guard let colon = text.lastIndex(of: ":") else { return nil }
    let name = text[..<colon]
    let digits = text[text.index(after: colon)...]
    let isName = name.utf8.allSatisfy(\.isPortableNameByte)
    // A host without letters is a malformed IP address.
    guard isName, name.contains(where: \.isLetter), name.utf8.count <= SeedAddress.nameBytesMax,
      digits.utf8.allSatisfy(\.isASCIIDigit), let port = UInt16(digits), port > 0
    else { return nil }
    host = String(name)
    self.port = port
  }

  /// Creates a seed from an address that peers can connect to.
  package init(_ address: NetworkAddress) {
    precondition(address.port > 0 && !address.isUnspecified, "\(address) is not a dialable address")
    host = address.host
    port = address.port
  }

  /// The text that `init(_:)` parses.
  package var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }

  /// Parses a comma-separated list, and throws on the first invalid entry.
  package static func list(_ text: String) throws(ParseError) -> [SeedAddress] {
    var seeds: [SeedAddress] = []
    for part in text.split(separator: ",").map(\.trimmed) where !part.isEmpty {
      guard let seed = SeedAddress(String(part)) else { throw ParseError(text: String(part)) }
      if !seeds.contains(seed) { seeds.append(seed) }
    }
    return seeds
  }

  /// An entry that is not a valid host and port.
  package struct ParseError: Error, Hashable, Sendable {
    package let text: String
  }
}
