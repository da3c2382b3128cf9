internal import Primitives

/// The URL that a webhook posts to. Only unambiguous syntax is accepted, so that no parser can find
/// a host other than the validated one.
struct WebhookURL {
  /// The error text for a rejected URL.
  static let expectation =
    "must be a URL such as https://hooks.example/swarm, in visible ASCII, with a lowercase scheme"
    + " and host, and without credentials or a fragment"

  /// Whether the URL uses TLS.
  let isEncrypted: Bool
  /// The host's name or address, without brackets.
  let host: String

  init?(_ text: String) {
    let scheme = ["https://", "http://"].first { text.hasPrefix($0) }
    let forbidden = "\"#<>@\\^`{|}".utf8
    let isPlain = text.utf8.allSatisfy { (0x21...0x7e).contains($0) && !forbidden.contains($0) }
    guard let scheme, isPlain else { return nil }
    let rest = text.dropFirst(scheme.count)
    let authority = rest.prefix { $0 != "/" && $0 != "?" }
    // Brackets are allowed only around an IPv6 address.
    guard !rest.dropFirst(authority.count).contains(where: { $0 == "[" || $0 == "]" }) else {
      return nil
    }
    var host = authority
    if authority.first == "[" {
      guard let end = authority.firstIndex(of: "]") else { return nil }
      host = authority[authority.index(after: authority.startIndex)..<end]
      guard host.contains(":"), WebhookURL.isPort(authority[end...].dropFirst()) else { return nil }
    } else if let colon = authority.firstIndex(of: ":") {
      host = authority[..<colon]
      guard WebhookURL.isPort(authority[colon...]) else { return nil }
    }
    guard InternetAddress(host) != nil || EgressPolicy.isHostname(host) else { return nil }
    isEncrypted = scheme == "https://"
    self.host = String(host)
  }

  /// Whether the text after the host is either empty or a colon and a port.
  private static func isPort(_ text: Substring) -> Bool {
    guard let colon = text.first else { return true }
    guard colon == ":", let port = UInt16(text.dropFirst()) else { return false }
    return port > 0 && "\(port)" == text.dropFirst()
  }
}
