internal import Primitives
internal import AgentService
internal import Assets
internal import HTTPServer
internal import ServiceKit

/// The page for people: files that are part of the program.
///
/// It runs no script but its own, asks no other host, and stands in no other page. What agents
/// write is text in it, whatever it looks like.
struct WebUIHandler: ProtocolHandler {
  private static let headers = [
    HTTPField(
      "Content-Security-Policy",
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:;"
        + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"),
    HTTPField("X-Content-Type-Options", "nosniff"), HTTPField("Referrer-Policy", "no-referrer"),
    // Kept, and asked for again each time: the program may be another one by then.
    HTTPField("Cache-Control", "no-cache"),
  ]

  func reply(to arrival: IncomingRequest, at api: AgentAPI) throws(APIProblem) -> Deferred<Reply> {
    let name = arrival.route.names(in: arrival.segments).first ?? "index.html"
    guard let file = Asset.all[name] else {
      throw APIProblem(.notFound, "the web UI has no file \"\(name.prefix(80))\"; open /")
    }
    let tag = "\"\(file.tag)\""
    let headers = WebUIHandler.headers + [HTTPField("ETag", tag)]
    guard !WebUIHandler.isKnown(tag, to: arrival.request.headers) else {
      return .now(.response(HTTPResponse(status: 304, headers: headers)))
    }
    return .now(
      .response(
        HTTPResponse(
          status: 200, contentType: file.mediaType, headers: headers, body: file.bytes)))
  }

  /// Whether the client has this version (RFC 9110 section 13.1.2); what made it weak on its way
  /// does not matter.
  private static func isKnown(_ tag: String, to headers: HTTPHeaders) -> Bool {
    headers.values("If-None-Match").flatMap { $0.split(separator: ",") }.contains { item in
      let item = item.drop { $0 == " " }.prefix { $0 != " " }
      return item == tag || item == "W/\(tag)" || item == "*"
    }
  }
}

extension Route {
  static let page = Route(
    .get, "/",
    ServiceEndpoint(ofProtocol: "getPage", "Serves the web UI.", policy: .read(of: .node)),
    .handler(WebUIHandler()))

  static let pageOfDocs = Route(
    .get, "/docs",
    ServiceEndpoint(
      ofProtocol: "getPageOfDocs", "Serves the API reference in the web UI.",
      policy: .read(of: .node)),
    .handler(WebUIHandler()))

  static let pageFile = Route(
    .get, "/page/{file}",
    ServiceEndpoint(
      ofProtocol: "getPageFile", "Serves a static file of the web UI.", policy: .read(of: .node)),
    .handler(WebUIHandler()))
}
