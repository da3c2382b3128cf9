internal import Primitives

/// Where events are posted to. Only what every program reads alike is taken: nobody is to see
/// another host in it than the one that was judged.
struct WebhookURL {
  /// What a refused text should have been.
  static let expectation =
    "must be a URL such as https://hooks.example/swarm, in visible ASCII, with a lowercase scheme"
    + " and host, and without credentials or a fragment"

  /// Whether it is reached by TLS.
  let isEncrypted: Bool
  /// The host's name or address, without brackets.
  let host: String

  init?(_ text: String) {
    let scheme = ["https://", "http://"].first { text.hasPrefix($0) }
    let refused = "\"#<>@\\^`{|}".utf8
    let isPlain = text.utf8.allSatisfy { (0x21...0x7e).contains($0) && !refused.contains($0) }
    guard let scheme, isPlain else { return nil }
    let rest = text.dropFirst(scheme.count)
    let authority = rest.prefix { $0 != "/" && $0 != "?" }
    // Brackets stand around an address with colons, and nowhere else.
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

  /// Whether nothing stands behind the host, or a colon and a port.
  private static func isPort(_ text: Substring) -> Bool {
    guard let colon = text.first else { return true }
    guard colon == ":", let port = UInt16(text.dropFirst()) else { return false }
    return port > 0 && "\(port)" == text.dropFirst()
  }
}
