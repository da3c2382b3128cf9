/// An endpoint of an OpenAI-compatible server.
///
/// It accepts the server's address, its base URL with `/v1`, or the full path, with or without a
/// trailing slash.
package struct ModelAddress: Hashable, Sendable {
  /// The accepted format, for error messages.
  package static let expectation =
    "expected a server URL without a key or password, such as http://127.0.0.1:8080 or "
    + "https://api.openai.com/v1"

  /// The request URL.
  package let url: String
  /// The request URL without `/v1`, if that was added: some servers have their endpoints at the
  /// root.
  package let unversionedURL: String?

  /// Parses an address. The scheme defaults to HTTP for a host with a port other than 443, as is
  /// usual for local servers, and to HTTPS otherwise.
  package init?(_ text: String, endpoint: String) {
    let text = text.trimmed
    // Rejects whitespace and control characters. The fragment is dropped, as it is never sent.
    guard text.unicodeScalars.allSatisfy({ $0.value > 0x20 && $0.value != 0x7f }) else {
      return nil
    }
    var rest = text.prefix { $0 != "#" }
    var scheme: String?
    if let separator = rest.firstRange(of: "://") {
      scheme = rest[..<separator.lowerBound].lowercased()
      rest = rest[separator.upperBound...]
    }
    let query = rest.firstIndex(of: "?").map { rest[$0...] } ?? ""
    rest = rest.prefix { $0 != "?" }
    let authority = rest.prefix { $0 != "/" }
    guard let port = ModelAddress.port(of: authority) else { return nil }
    let defaultScheme = port.isEmpty || port == "443" ? "https" : "http"
    guard ["http", "https"].contains(scheme ?? defaultScheme) else { return nil }
    var path = rest[authority.endIndex...]
    while path.hasSuffix("/") { path.removeLast() }
    let origin = "\(scheme ?? defaultScheme)://\(authority)"
    let fullPath =
      path.hasSuffix(endpoint) ? String(path) : (path.isEmpty ? "/v1" : path) + endpoint
    url = "\(origin)\(fullPath)\(query)"
    unversionedURL = path.isEmpty ? "\(origin)\(endpoint)\(query)" : nil
  }

  /// Returns the port of an authority; empty if it has none, `nil` if the authority is invalid.
  private static func port(of authority: Substring) -> Substring? {
    guard !authority.contains("@") else { return nil }
    let isBracketed = authority.hasPrefix("[")
    guard let end = isBracketed ? authority.firstIndex(of: "]") : authority.startIndex else {
      return nil
    }
    guard let colon = authority[end...].firstIndex(of: ":") else {
      return authority.isEmpty ? nil : ""
    }
    let port = authority[authority.index(after: colon)...]
    guard colon > authority.startIndex, let number = UInt16(port), number > 0 else { return nil }
    return port
  }
}
