/// Proxy settings from the conventional environment variables: `http_proxy`, `https_proxy`,
/// `all_proxy` and `no_proxy`.
///
/// The local host always bypasses the proxy.
package struct HTTPProxies: Hashable, Sendable {
  /// No proxy at all.
  package static let none = HTTPProxies { _ in nil }
  private static let localHosts = ["localhost", "127.0.0.0/8", "::1", "0.0.0.0", "::"]

  /// The hosts that bypass the proxy, in libcurl's format.
  package let exceptions: String
  private let httpProxy: String?
  private let httpsProxy: String?

  /// Reads the variables through `value`, by their lower-case or upper-case names.
  package init(_ value: (String) -> String?) {
    func lookUp(_ name: String) -> String? { value(name) ?? value(name.uppercased()) }
    let all = lookUp("all_proxy")
    httpProxy = lookUp("http_proxy") ?? all
    httpsProxy = lookUp("https_proxy") ?? all
    let bypassed = (lookUp("no_proxy") ?? "").split { $0 == "," || $0 == " " }.map(String.init)
    // libcurl recognizes `*` only as the entire list.
    exceptions =
      bypassed.contains("*") ? "*" : (bypassed + HTTPProxies.localHosts).joined(separator: ",")
  }

  /// The proxy for a URL; empty when there is none.
  package func proxy(for url: String) -> String {
    (url.lowercased().hasPrefix("https:") ? httpsProxy : httpProxy) ?? ""
  }
}
