internal import Primitives

/// Where a member may be found when none is in reach: a host by name or number, and a port.
///
/// Names are looked up each time, so that members are found again after their addresses changed.
package struct SeedAddress: Hashable, Sendable, CustomStringConvertible {
  /// Addresses that one node may be given.
  package static let countMax = 64
  /// What a refused text should have been.
  package static let expectation =
    "expected a host with port, such as node-1.example:4001, 192.0.2.1:4001 or [::1]:4001"
  /// Bytes of the longest host name (RFC 1035, section 2.3.4).
  private static let nameBytesMax = 253

  /// The host's name or number, without brackets.
  package let host: String
  /// The port for peers.
  package let port: UInt16

  /// Parses `HOST:PORT`, with blanks around it or not; `nil` for anything else.
  package init?(_ text: String) {
    let text = String(text.trimmed)
    if let address = NetworkAddress(text) {
      guard address.port > 0, !address.isUnspecified else { return nil }
      host = address.host
      port = address.port
      return
    }
    guard let colon = text.lastIndex(of: ":") else { return nil }
    let (name, digits) = (text[..<colon], text[text.index(after: colon)...])
    let isName = name.utf8.allSatisfy(\.isPortableNameByte)
    // What has no letter was meant as a number, and is none.
    guard isName, name.contains(where: \.isLetter), name.utf8.count <= SeedAddress.nameBytesMax,
      digits.utf8.allSatisfy(\.isASCIIDigit), let port = UInt16(digits), port > 0
    else { return nil }
    host = String(name)
    self.port = port
  }

  /// Makes a seed of an address that peers can connect to.
  package init(_ address: NetworkAddress) {
    precondition(address.port > 0 && !address.isUnspecified, "nobody can connect to \(address)")
    host = address.host
    port = address.port
  }

  /// The text that `init(_:)` parses.
  package var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }

  /// Reads a list with commas; the text that is no seed, if there is one, is thrown.
  package static func list(_ text: String) throws(Unreadable) -> [SeedAddress] {
    var seeds: [SeedAddress] = []
    for part in text.split(separator: ",").map(\.trimmed) where !part.isEmpty {
      guard let seed = SeedAddress(String(part)) else { throw Unreadable(text: String(part)) }
      if !seeds.contains(seed) { seeds.append(seed) }
    }
    return seeds
  }

  /// A text that names no host and port.
  package struct Unreadable: Error, Hashable, Sendable {
    /// The text.
    package let text: String
  }
}
