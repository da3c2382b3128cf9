import Primitives
import AgentAPI
import AgentService
import HTTPServer
import Testing

/// The page for people, as a node serves it.
struct PageTests {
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
  func `each file has its type and may run nothing from elsewhere`(
    _ target: String, _ type: String
  ) throws {
    let response = try PageTests.get(target)
    #expect(response.status == 200)
    #expect(response.contentType == type + "; charset=utf-8")
    let policy = try #require(PageTests.header("Content-Security-Policy", of: response))
    let rules = policy.split(separator: ";").map { $0.drop { $0 == " " } }
    #expect(rules.contains("default-src 'none'"))
    #expect(rules.contains("script-src 'self'"))
    #expect(rules.contains("frame-ancestors 'none'"))
    #expect(!policy.contains("unsafe"))
  }

  @Test func `a browser that has the present version gets no other`() throws {
    let tag = try #require(PageTests.header("ETag", of: try PageTests.get("/page/app.js")))
    for known in [tag, "W/\(tag)", "\"older\", \(tag)", "*"] {
      let response = try PageTests.get("/page/app.js", HTTPField("If-None-Match", known))
      #expect(response.status == 304)
      #expect(response.body.isEmpty)
      #expect(PageTests.header("ETag", of: response) == tag)
    }
    let other = try #require(PageTests.header("ETag", of: try PageTests.get("/page/app.css")))
    #expect(other != tag)
    #expect(try PageTests.get("/page/app.js", HTTPField("If-None-Match", other)).status == 200)
  }

  @Test(arguments: ["/page/app.py", "/page/..%2Findex.html", "/page", "/page/", "/page/a/app.js"])
  func `what is no file of the page is not found`(_ target: String) throws {
    #expect(try PageTests.get(target).status == 404)
  }

  /// The page as a browser loads it: from the first file on, whatever one of them names.
  @Test func `all that the page needs is there, and writes no markup`() throws {
    var targets = ["/"]
    var next = 0
    while next < targets.count {
      let target = targets[next]
      next += 1
      let response = try PageTests.get(target)
      #expect(response.status == 200, "\(target) is missing")
      let text = String(decoding: response.body, as: UTF8.self)
      for risk in ["innerHTML", "outerHTML", "insertAdjacentHTML", "document.write", "eval("] {
        #expect(!text.contains(risk), "\(target) uses \(risk)")
      }
      let own = text.split(separator: "\"/page/").dropFirst().map {
        "/page/" + $0.prefix { $0 != "\"" }
      }
      let imported = text.split(separator: " from './").dropFirst().map {
        "/page/" + $0.prefix { $0 != "'" }
      }
      for file in own + imported where !targets.contains(file) { targets.append(file) }
    }
    #expect(targets.count > 10)
  }
}
