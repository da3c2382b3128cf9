/// Which hosts a node connects to because a client wants it to: those that everybody on the
/// Internet reaches, and only by TLS; of all others those that its operator has named.
///
/// A name may lead anywhere, and elsewhere a moment later: what counts is the address that is
/// connected to.
package struct HostRules: Hashable, Sendable {
  /// Hosts and networks that one node may be given.
  package static let countMax = 64

  private var names: [String] = []
  private var networks: [InternetNetwork] = []
  /// Addresses by which others reach the node, which its own interfaces may not have.
  private let ownAddresses: [InternetAddress]

  /// Takes what the operator has named: hosts by their names in small letters, addresses, and
  /// networks. `nil` when something is none of them.
  package init?(allowing entries: [String], ownAddresses: [InternetAddress] = []) {
    self.init(ownAddresses: ownAddresses)
    for entry in entries {
      if let network = InternetNetwork(entry) {
        networks.append(network)
      } else if HostRules.isName(entry) {
        names.append(entry)
      } else {
        return nil
      }
    }
  }

  package init(ownAddresses: [InternetAddress] = []) {
    self.ownAddresses = ownAddresses
  }

  /// Whether a text is a host's name in small letters (RFC 1123, section 2.1), and no number.
  package static func isName(_ text: some StringProtocol) -> Bool {
    let text = Substring(text)
    let labels = text.split(separator: ".", omittingEmptySubsequences: false)
    let areWhole = labels.allSatisfy { label in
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
    guard areWhole, text.utf8.count <= 253, let last = labels.last?.utf8.first else { return false }
    // What ends in a number is read as an address, in one of several ways.
    return !(UInt8(ascii: "0")...UInt8(ascii: "9")).contains(last)
  }

  /// Whether the operator has named a host: then it is reached without TLS, too.
  package func isNamed(_ host: String) -> Bool {
    if names.contains(host) { return true }
    guard let address = InternetAddress(host) else { return false }
    return networks.contains { $0.contains(address) }
  }

  /// Whether the node connects to an address to which a host's name has led. `present` are those of
  /// the node's interfaces.
  package func allows(
    _ address: InternetAddress, of host: String, besides present: [InternetAddress] = []
  ) -> Bool {
    if names.contains(host) || networks.contains(where: { $0.contains(address) }) { return true }
    return address.isPublic && !ownAddresses.contains(address) && !present.contains(address)
  }
}
