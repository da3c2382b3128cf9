internal import Primitives
package import HTTPServer
package import ServiceKit

/// Which pages may use a node from within a browser (RFC 6454, and the Fetch standard's CORS).
///
/// | `Origin` | JSON routes | handlers of other protocols |
/// |---|---|---|
/// | none: no browser, or a page that reads from its own host | as ever | as ever |
/// | one that is allowed | answers can be read | served |
/// | the node's own | as ever | served |
/// | another one | answers cannot be read | 403 |
///
/// A page is the node's own if it comes from where the request goes to, and that is an address or a
/// loopback name: a name of others can be pointed at the node after the page was loaded (DNS
/// rebinding), and then both are equal, too.
package struct PageOrigins {
  /// As browsers write them: `https://app.example`.
  private let allowed: [String]

  private static let exposed = HTTPField(
    "Access-Control-Expose-Headers", "Allow, Location, Retry-After, Server-Timing, WWW-Authenticate"
  )
  private static let preflight = [
    HTTPField("Access-Control-Allow-Methods", "DELETE, GET, HEAD, PATCH, POST, PUT"),
    HTTPField(
      "Access-Control-Allow-Headers",
      "Authorization, Content-Type, Idempotency-Key, Last-Event-ID, MCP-Protocol-Version,"
        + " Mcp-Method, Mcp-Name, traceparent, tracestate, X-Position"),
    HTTPField("Access-Control-Max-Age", "7200"),
  ]

  package init(allowed: [String]) {
    self.allowed = allowed
  }

  // MARK: Reading answers

  /// What every answer to a request says beside its own header fields.
  func fields(for headers: HTTPHeaders) -> [HTTPField] {
    if allowed.isEmpty { return [] }
    let vary = HTTPField("Vary", "Origin")
    guard let origin = allowedOrigin(headers) else { return [vary] }
    return [vary, HTTPField("Access-Control-Allow-Origin", origin), PageOrigins.exposed]
  }

  /// The answer to a browser that asks whether an allowed page may send a request; `nil` for every
  /// other request.
  func answer(toPreflight request: HTTPRequest) -> HTTPResponse? {
    guard request.method == .options, request.headers["Access-Control-Request-Method"] != nil,
      allowedOrigin(request.headers) != nil
    else { return nil }
    return HTTPResponse(status: 204, headers: PageOrigins.preflight)
  }

  private func allowedOrigin(_ headers: HTTPHeaders) -> String? {
    guard !allowed.isEmpty, let origin = headers["Origin"], !headers.isRepeated("Origin"),
      allowed.contains(origin)
    else { return nil }
    return origin
  }

  // MARK: Other protocols

  /// Refuses a request that a page of others has sent to a handler of another protocol: there
  /// browsers may not ask before they send.
  package func check(_ headers: HTTPHeaders) throws(APIProblem) {
    guard let origin = headers["Origin"], !isOwn(origin, headers), allowedOrigin(headers) == nil
    else { return }
    throw APIProblem(
      .forbidden,
      "the origin \"\(origin.prefix(80))\" is not allowed; the operator can add it to api.origins")
  }

  private func isOwn(_ origin: String, _ headers: HTTPHeaders) -> Bool {
    guard let host = headers["Host"]?.lowercased(), !headers.isRepeated("Host"),
      !headers.isRepeated("Origin"), PageOrigins.isFixed(host)
    else { return false }
    return ["http://", "https://"].contains { origin.lowercased() == $0 + host }
  }

  /// Whether a host, with or without a port, is an address or a loopback name, which nobody can
  /// point elsewhere.
  private static func isFixed(_ host: String) -> Bool {
    if host.hasPrefix("[") { return true }
    let labels = host.prefix { $0 != ":" }.split(separator: ".")
    guard let last = labels.last else { return false }
    // A host whose last label is a number is an address (URL standard, "ends in a number").
    return last == "localhost" || last.utf8.allSatisfy { (48...57).contains($0) }
  }
}

extension Responder {
  /// The same ways, which add header fields to whatever goes out.
  func adding(_ fields: [HTTPField]) -> Responder {
    if fields.isEmpty { return self }
    var ways = self
    ways.respond = { [respond] response in
      var response = response
      response.headers += fields
      respond(response)
    }
    ways.stream = { [stream] in stream($0, $1 + fields) }
    return ways
  }
}
