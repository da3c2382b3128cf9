/// An IPv4 or IPv6 address, without a port.
package struct InternetAddress: Hashable, Sendable {
  /// The address width: 32 or 128.
  package let bitCount: Int
  /// The address bits, left-aligned.
  fileprivate let bits: UInt128

  /// Reads 4 or 16 bytes; `nil` for any other count.
  package init?(_ bytes: some Collection<UInt8>) {
    guard bytes.count == 4 || bytes.count == 16 else { return nil }
    bitCount = 8 * bytes.count
    let number = bytes.reduce(UInt128(0)) { $0 << 8 | UInt128($1) }
    bits = number << (128 - bitCount)
  }

  /// Parses dotted-decimal IPv4, or IPv6 (RFC 4291, section 2.2) without an embedded dotted quad;
  /// `nil` for anything else.
  package init?(_ text: some StringProtocol) {
    let text = String(text)
    guard text.contains(":") else {
      let parts = text.split(separator: ".", omittingEmptySubsequences: false)
      let bytes = parts.compactMap { part in
        part.allSatisfy(\.isNumber) && (part == "0" || part.first != "0") ? UInt8(part) : nil
      }
      guard parts.count == 4, bytes.count == 4 else { return nil }
      self.init(bytes)
      return
    }
    guard let bits = InternetAddress.bits(ofGroups: text) else { return nil }
    self.init(bitCount: 128, bits: bits)
  }

  private static func bits(ofGroups text: String) -> UInt128? {
    // A single `::` expands to one or more zero groups.
    let sides = text.split(separator: "::", maxSplits: 1, omittingEmptySubsequences: false)
    guard var groups = self.groups(sides[0]) else { return nil }
    if sides.count == 2 {
      guard let rest = self.groups(sides[1]), groups.count + rest.count < 8 else { return nil }
      groups += [UInt16](repeating: 0, count: 8 - groups.count - rest.count) + rest
    }
    guard groups.count == 8 else { return nil }
    return groups.reduce(UInt128(0)) { $0 << 16 | UInt128($1) }
  }

  private static func groups(_ text: Substring) -> [UInt16]? {
    if text.isEmpty { return [] }
    var groups: [UInt16] = []
    for part in text.split(separator: ":", omittingEmptySubsequences: false) {
      guard part.utf8.count <= 4, part.allSatisfy(\.isHexDigit), let group = UInt16(part, radix: 16)
      else { return nil }
      groups.append(group)
    }
    return groups
  }

  /// Whether this is a globally routable unicast address: not loopback, private, reserved or
  /// multicast, nor a NAT64 mapping of such an address.
  package var isPublic: Bool {
    if InternetNetwork.nat64.contains(self) {
      // On IPv6-only networks, IPv4-only hosts resolve to this prefix (RFC 6052).
      return InternetAddress(bitCount: 32, bits: bits << 96).isPublic
    }
    let isAssigned = bitCount == 32 || InternetNetwork.globalUnicast.contains(self)
    return isAssigned && !InternetNetwork.reserved.contains { $0.contains(self) }
  }

  private init(bitCount: Int, bits: UInt128) {
    self.bitCount = bitCount
    self.bits = bits
  }
}

/// An IP network: all addresses with a common prefix.
package struct InternetNetwork: Hashable, Sendable {
  private let base: InternetAddress
  private let bitCount: Int

  /// Parses CIDR notation (`10.0.0.0/8`, `fd00::/8`) or a single address; `nil` if malformed or if
  /// host bits are set.
  package init?(_ text: some StringProtocol) {
    let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
    guard let base = InternetAddress(parts[0]) else { return nil }
    var bitCount = base.bitCount
    if parts.count == 2 {
      guard let count = Int(parts[1]), "\(count)" == parts[1], (0...bitCount).contains(count) else {
        return nil
      }
      bitCount = count
    }
    guard base.bits << bitCount == 0 else { return nil }
    self.base = base
    self.bitCount = bitCount
  }

  /// Whether the network contains an address. IPv4 and IPv6 never match each other.
  package func contains(_ address: InternetAddress) -> Bool {
    address.bitCount == base.bitCount
      && (address.bits ^ base.bits) >> (128 - bitCount) == 0
  }

  /// The IPv6 global unicast range (RFC 4291, section 2.4).
  fileprivate static let globalUnicast = literal("2000::/3")
  /// The NAT64 well-known prefix, which embeds an IPv4 address (RFC 6052, section 2.1).
  fileprivate static let nat64 = literal("64:ff9b::/96")
  /// Multicast ranges, and IANA special-purpose ranges that are not globally reachable.
  fileprivate static let reserved = [
    "0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12",
    "192.0.0.0/24", "192.0.2.0/24", "192.88.99.0/24", "192.168.0.0/16", "198.18.0.0/15",
    "198.51.100.0/24", "203.0.113.0/24", "224.0.0.0/3", "2001::/23", "2001:db8::/32", "2002::/16",
    "3fff::/20",
  ].map(literal)

  private static func literal(_ text: String) -> InternetNetwork {
    guard let network = InternetNetwork(text) else { preconditionFailure("\(text) is no network") }
    return network
  }
}
