/// The policy for outbound connections made on a client's behalf (SSRF protection). Public hosts
/// are allowed over TLS only; other hosts must be on the operator's allowlist.
///
/// A hostname can resolve to any address and change at any time (DNS rebinding), so the policy
/// applies to the address actually dialed.
package struct EgressPolicy: Hashable, Sendable {
  /// The maximum number of allowlist entries per node.
  package static let countMax = 64

  private var names: [String] = []
  private var networks: [InternetNetwork] = []
  /// The node's external addresses, which may not be bound to its interfaces.
  private let ownAddresses: [InternetAddress]

  /// Parses an allowlist of lowercase hostnames, IP addresses and CIDR networks; `nil` if an entry
  /// is invalid.
  package init?(allowing entries: [String], ownAddresses: [InternetAddress] = []) {
    self.init(ownAddresses: ownAddresses)
    for entry in entries {
      if let network = InternetNetwork(entry) {
        networks.append(network)
      } else if EgressPolicy.isHostname(entry) {
        names.append(entry)
      } else {
        return nil
      }
    }
  }

  package init(ownAddresses: [InternetAddress] = []) {
    self.ownAddresses = ownAddresses
  }

  /// Whether a string is a lowercase, non-numeric hostname (RFC 1123, section 2.1).
  package static func isHostname(_ text: some StringProtocol) -> Bool {
    let text = Substring(text)
    let labels = text.split(separator: ".", omittingEmptySubsequences: false)
    let areValid = labels.allSatisfy { label in
      (1...63).contains(label.utf8.count) && label.utf8.first != UInt8(ascii: "-")
        && label.utf8.last != UInt8(ascii: "-")
        && label.utf8.allSatisfy { byte in
          switch byte {
          case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "0")...UInt8(ascii: "9"),
            UInt8(ascii: "-"), UInt8(ascii: "_"):
            true
          default: false
          }
        }
    }
    guard areValid, text.utf8.count <= 253, let last = labels.last?.utf8.first else { return false }
    // Resolvers parse a name that ends in a number as an IP address, in various notations.
    return !(UInt8(ascii: "0")...UInt8(ascii: "9")).contains(last)
  }

  /// Whether a host is on the allowlist, which also permits connecting without TLS.
  package func isAllowlisted(_ host: String) -> Bool {
    if names.contains(host) { return true }
    guard let address = InternetAddress(host) else { return false }
    return networks.contains { $0.contains(address) }
  }

  /// Whether the node may connect to an address that `host` resolved to. The node's own addresses
  /// are denied unless allowlisted.
  package func allows(
    _ address: InternetAddress, of host: String,
    excluding interfaceAddresses: [InternetAddress] = []
  ) -> Bool {
    if names.contains(host) || networks.contains(where: { $0.contains(address) }) { return true }
    return address.isPublic && !ownAddresses.contains(address)
      && !interfaceAddresses.contains(address)
  }
}
