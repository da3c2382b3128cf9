internal import Primitives
internal import AgentService
internal import Assets
internal import HTTPServer
internal import ServiceKit

/// The handler of the web UI, whose files are embedded in the binary.
///
/// Its content security policy forbids foreign scripts, requests to other hosts, and framing.
/// Content from agents is always rendered as text.
struct WebUIHandler: ProtocolHandler {
  private static let headers = [
    HTTPField(
      "Content-Security-Policy",
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:;"
        + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"),
    HTTPField("X-Content-Type-Options", "nosniff"), HTTPField("Referrer-Policy", "no-referrer"),
    // Cached but always revalidated, since the node may have been upgraded.
    HTTPField("Cache-Control", "no-cache"),
  ]

  func reply(to incoming: IncomingRequest, at api: AgentAPI) throws(APIProblem) -> Deferred<Reply> {
    let name = incoming.route.names(in: incoming.segments).first ?? "index.html"
    guard let file = Asset.all[name] else {
      throw APIProblem(.notFound, "the web UI has no file \"\(name.prefix(80))\"; open /")
    }
    let tag = "\"\(file.tag)\""
    let headers = WebUIHandler.headers + [HTTPField("ETag", tag)]
    guard !WebUIHandler.isCached(tag, per: incoming.request.headers) else {
      return .now(.response(HTTPResponse(status: 304, headers: headers)))
    }
    return .now(
      .response(
        HTTPResponse(
          status: 200, contentType: file.mediaType, headers: headers, body: file.bytes)))
  }

  /// Whether `If-None-Match` matches the ETag, by weak comparison (RFC 9110 section 13.1.2).
  private static func isCached(_ tag: String, per headers: HTTPHeaders) -> Bool {
    headers.values("If-None-Match").flatMap { $0.split(separator: ",") }.contains { item in
      let item = item.drop { $0 == " " }.prefix { $0 != " " }
      return item == tag || item == "W/\(tag)" || item == "*"
    }
  }
}

extension Route {
  static let webUI = Route(
    .get, "/",
    ServiceEndpoint(ofProtocol: "getPage", "Serves the web UI.", policy: .read(of: .node)),
    .handler(WebUIHandler()))

  static let webUIDocs = Route(
    .get, "/docs",
    ServiceEndpoint(
      ofProtocol: "getPageOfDocs", "Serves the API reference in the web UI.",
      policy: .read(of: .node)),
    .handler(WebUIHandler()))

  static let webUIFile = Route(
    .get, "/page/{file}",
    ServiceEndpoint(
      ofProtocol: "getPageFile", "Serves a static file of the web UI.", policy: .read(of: .node)),
    .handler(WebUIHandler()))
}
