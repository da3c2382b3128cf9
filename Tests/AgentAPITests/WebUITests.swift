import Primitives
import AgentAPI
import AgentService
import HTTPServer
import Testing

/// The web UI's static assets.
struct WebUITests {
  private static func get(_ target: String, _ headers: HTTPField...) throws -> HTTPResponse {
    let node = TestNode()
    let api = AgentAPI(AgentService(backend: node))
    let request = try #require(HTTPRequest(.get, target, headers: headers))
    var responses: [HTTPResponse] = []
    api.handle(
      request,
      Responder(
        park: { true }, respond: { responses.append($0) }, stream: { _, _ in RecordingSink() }))
    try #require(responses.count == 1)
    return withExtendedLifetime(node) { responses[0] }
  }

  private static func text(_ target: String) throws -> String {
    String(decoding: try get(target).body, as: UTF8.self)
  }

  private static func header(_ name: String, of response: HTTPResponse) -> String? {
    response.headers.first { $0.name == name }?.value
  }

  @Test(arguments: [
    ("/", "text/html"), ("/docs", "text/html"), ("/page/app.css", "text/css"),
    ("/page/app.js", "text/javascript"),
  ])
  func `each asset has its content type and a same-origin security policy`(
    _ target: String, _ type: String
  ) throws {
    let response = try WebUITests.get(target)
    #expect(response.status == 200)
    #expect(response.contentType == type + "; charset=utf-8")
    let policy = try #require(WebUITests.header("Content-Security-Policy", of: response))
    let directives = policy.split(separator: ";").map { $0.drop { $0 == " " } }
    #expect(directives.contains("default-src 'none'"))
    #expect(directives.contains("script-src 'self'"))
    #expect(directives.contains("frame-ancestors 'none'"))
    #expect(!policy.contains("unsafe"))
  }

  @Test func `a matching ETag returns 304`() throws {
    let tag = try #require(WebUITests.header("ETag", of: try WebUITests.get("/page/app.js")))
    for condition in [tag, "W/\(tag)", "\"older\", \(tag)", "*"] {
      let response = try WebUITests.get("/page/app.js", HTTPField("If-None-Match", condition))
      #expect(response.status == 304)
      #expect(response.body.isEmpty)
      #expect(WebUITests.header("ETag", of: response) == tag)
    }
    let other = try #require(WebUITests.header("ETag", of: try WebUITests.get("/page/app.css")))
    #expect(other != tag)
    #expect(try WebUITests.get("/page/app.js", HTTPField("If-None-Match", other)).status == 200)
  }

  @Test(arguments: ["/page/app.py", "/page/..%2Findex.html", "/page", "/page/", "/page/a/app.js"])
  func `an unknown asset returns 404`(_ target: String) throws {
    #expect(try WebUITests.get(target).status == 404)
  }

  /// Crawls the assets as a browser does, following references from the index page.
  @Test func `every referenced asset exists and uses no unsafe DOM API`() throws {
    var targets = ["/"]
    var next = 0
    while next < targets.count {
      let target = targets[next]
      next += 1
      let response = try WebUITests.get(target)
      #expect(response.status == 200, "\(target) is missing")
      let text = String(decoding: response.body, as: UTF8.self)
      for unsafeAPI in ["innerHTML", "outerHTML", "insertAdjacentHTML", "document.write", "eval("] {
        #expect(!text.contains(unsafeAPI), "\(target) uses \(unsafeAPI)")
      }
      let linked = text.split(separator: "\"/page/").dropFirst().map {
        "/page/" + $0.prefix { $0 != "\"" }
      }
      let imported = text.split(separator: " from './").dropFirst().map {
        "/page/" + $0.prefix { $0 != "'" }
      }
      for file in linked + imported where !targets.contains(file) { targets.append(file) }
    }
    #expect(targets.count > 10)
  }
}
