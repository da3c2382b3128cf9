internal import Primitives
package import HTTPServer
package import ServiceKit

/// The policy for browser origins (RFC 6454, and the Fetch standard's CORS).
///
/// | `Origin` | JSON routes | handlers of other protocols |
/// |---|---|---|
/// | none: not a browser, or a same-origin read | served | served |
/// | allowed | responses are readable | served |
/// | the node's own | served | served |
/// | any other | responses are not readable | 403 |
///
/// An origin is the node's own if it matches `Host`, and that is an IP address or a loopback name.
/// Any other name could match through DNS rebinding.
package struct OriginPolicy {
  /// The allowed origins, as browsers serialize them: `https://app.example`.
  private let allowlist: [String]

  private static let exposedHeaders = HTTPField(
    "Access-Control-Expose-Headers",
    "Allow, Location, Retry-After, Server-Timing, WWW-Authenticate, X-Serves")
  private static let preflightHeaders = [
    HTTPField("Access-Control-Allow-Methods", "DELETE, GET, HEAD, PATCH, POST, PUT"),
    HTTPField(
      "Access-Control-Allow-Headers",
      "Authorization, Content-Type, Idempotency-Key, Last-Event-ID, MCP-Protocol-Version,"
        + " Mcp-Method, Mcp-Name, traceparent, tracestate, X-Consistency, X-Position, X-Require"),
    HTTPField("Access-Control-Max-Age", "7200"),
  ]

  package init(allowlist: [String]) {
    self.allowlist = allowlist
  }

  // MARK: CORS

  /// Returns the CORS headers to add to a request's response.
  func fields(for headers: HTTPHeaders) -> [HTTPField] {
    if allowlist.isEmpty { return [] }
    let vary = HTTPField("Vary", "Origin")
    guard let origin = allowedOrigin(headers) else { return [vary] }
    return [vary, HTTPField("Access-Control-Allow-Origin", origin), OriginPolicy.exposedHeaders]
  }

  /// Returns the response to a preflight from an allowed origin; `nil` for any other request.
  func response(toPreflight request: HTTPRequest) -> HTTPResponse? {
    guard request.method == .options, request.headers["Access-Control-Request-Method"] != nil,
      allowedOrigin(request.headers) != nil
    else { return nil }
    return HTTPResponse(status: 204, headers: OriginPolicy.preflightHeaders)
  }

  private func allowedOrigin(_ headers: HTTPHeaders) -> String? {
    guard !allowlist.isEmpty, let origin = headers["Origin"], !headers.isRepeated("Origin"),
      allowlist.contains(origin)
    else { return nil }
    return origin
  }

  // MARK: Other protocols

  /// Rejects a disallowed origin at a protocol handler, where browsers may send no preflight.
  package func check(_ headers: HTTPHeaders) throws(APIProblem) {
    guard let origin = headers["Origin"], !isSameOrigin(origin, headers),
      allowedOrigin(headers) == nil
    else { return }
    throw APIProblem(
      .forbidden,
      "the origin \"\(origin.prefix(80))\" is not allowed; the operator can add it to api.origins")
  }

  private func isSameOrigin(_ origin: String, _ headers: HTTPHeaders) -> Bool {
    guard let host = headers["Host"]?.lowercased(), !headers.isRepeated("Host"),
      !headers.isRepeated("Origin"), OriginPolicy.isRebindingSafe(host)
    else { return false }
    return ["http://", "https://"].contains { origin.lowercased() == $0 + host }
  }

  /// Whether a host, with or without a port, is an IP address or a loopback name.
  private static func isRebindingSafe(_ host: String) -> Bool {
    if host.hasPrefix("[") { return true }
    let labels = host.prefix { $0 != ":" }.split(separator: ".")
    guard let last = labels.last else { return false }
    // A host whose last label is a number is an address (URL standard, "ends in a number").
    return last == "localhost" || last.utf8.allSatisfy { (48...57).contains($0) }
  }
}

extension Responder {
  /// Returns a responder that adds headers to every response.
  func adding(_ fields: [HTTPField]) -> Responder {
    if fields.isEmpty { return self }
    var wrapped = self
    wrapped.respond = { [respond] response in
      var response = response
      response.headers += fields
      respond(response)
    }
    wrapped.stream = { [stream] in stream($0, $1 + fields) }
    return wrapped
  }
}
