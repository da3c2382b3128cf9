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
/// An origin is the node's own if it matches `Host`, and that is an IP address, a loopback name, an
/// advertised name or the name of an allowed origin. Any other name is *foreign*: a web page could
/// have pointed it at the node (DNS rebinding).
package struct OriginPolicy {
  /// The allowed origins, as browsers serialize them: `https://app.example`.
  private let allowlist: [String]
  /// The advertised names and those of the allowed origins, in lower case.
  private let names: [[UInt8]]
  private static let loopbackName = Array("localhost".utf8)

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

  /// `advertised` has the node's own host names.
  package init(allowlist: [String] = [], advertised: [String] = []) {
    self.allowlist = allowlist
    let listed = allowlist.compactMap { $0.split(separator: "/").last.map(String.init) }
    names = (advertised + listed).map { Array(Self.name(in: Array($0.lowercased().utf8)[...])) }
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
    guard let host = headers["Host"]?.lowercased(), !headers.isRepeated("Origin"),
      !hasForeignHost(headers)
    else { return false }
    return ["http://", "https://"].contains { origin.lowercased() == $0 + host }
  }

  // MARK: DNS rebinding

  /// Whether `Host` is a foreign name. A request without it is not from a browser. It runs for
  /// every request to an open node, and does not allocate.
  package func hasForeignHost(_ headers: HTTPHeaders) -> Bool {
    guard let host = headers.bytes(of: "Host") else { return false }
    if headers.isRepeated("Host") { return true }
    if host.first == UInt8(ascii: "[") { return false }
    let name = Self.name(in: host)
    let lastLabel = name.lastIndex(of: UInt8(ascii: ".")).map { name[($0 + 1)...] } ?? name
    // A host whose last label is a number is an address (URL standard, "ends in a number").
    let isAddress = !lastLabel.isEmpty && lastLabel.allSatisfy(\.isASCIIDigit)
    if isAddress || Self.matches(lastLabel, Self.loopbackName) { return false }
    return !names.contains { Self.matches(name, $0) }
  }

  /// Returns a host without its port and the root's dot.
  private static func name(in host: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    let name = host.prefix { $0 != UInt8(ascii: ":") }
    return name.last == UInt8(ascii: ".") ? name.dropLast() : name
  }

  private static func matches(_ text: ArraySlice<UInt8>, _ lowercase: [UInt8]) -> Bool {
    text.elementsEqual(lowercase) { ($0 >= 0x41 && $0 <= 0x5A ? $0 | 0x20 : $0) == $1 }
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
