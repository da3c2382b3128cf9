import Primitives
import AgentAPI
import AgentService
import HTTPServer
import ServiceKit
import Testing

/// CORS and origin checks.
struct OriginTests {
  private static let app = "https://app.example"
  private let node = TestNode()

  private func send(
    _ method: HTTPMethod, _ target: String, _ headers: [HTTPField],
    allowing: [String] = [OriginTests.app]
  ) -> HTTPResponse? {
    var response: HTTPResponse?
    let api = AgentAPI(AgentService(backend: node), origins: OriginPolicy(allowlist: allowing))
    guard let request = HTTPRequest(method, target, headers: headers) else { return nil }
    api.handle(
      request,
      Responder(park: { true }, respond: { response = $0 }, stream: { _, _ in RecordingSink() }))
    return response
  }

  private func value(_ name: String, _ response: HTTPResponse?) -> String? {
    response?.headers.first { $0.name == name }?.value
  }

  private static func preflight(_ origin: String) -> [HTTPField] {
    [HTTPField("Origin", origin), HTTPField("Access-Control-Request-Method", "POST")]
  }

  @Test func `an allowed origin passes preflight and can read responses and errors`() {
    let preflightReply = send(.options, "/v1/questions", OriginTests.preflight(OriginTests.app))
    #expect(preflightReply?.status == 204)
    #expect(value("Access-Control-Allow-Origin", preflightReply) == OriginTests.app)
    let headers = value("Access-Control-Allow-Headers", preflightReply)
    let fields = Set(headers?.split(separator: ", ").map(String.init) ?? [])
    // The list includes the headers of SSE and MCP clients.
    #expect(
      fields == [
        "Authorization", "Content-Type", "Idempotency-Key", "X-Position", "Last-Event-ID",
        "MCP-Protocol-Version", "Mcp-Method", "Mcp-Name", "traceparent", "tracestate",
        "X-Consistency", "X-Require",
      ])
    for target in ["/health", "/v1/agents/me", "/nowhere"] {
      let reply = send(.get, target, [HTTPField("Origin", OriginTests.app)])
      #expect(value("Access-Control-Allow-Origin", reply) == OriginTests.app, "\(target)")
      #expect(value("Access-Control-Expose-Headers", reply)?.contains("Retry-After") == true)
      #expect(value("Vary", reply) == "Origin")
      #expect(value("Access-Control-Allow-Credentials", reply) == nil)
    }
  }

  @Test(arguments: ["https://evil.example", "http://app.example", "https://app.example:1", "null"])
  func `other origins get no CORS access`(origin: String) {
    #expect(send(.options, "/v1/questions", OriginTests.preflight(origin))?.status == 405)
    let reply = send(.get, "/health", [HTTPField("Origin", origin)])
    #expect(reply?.status == 200)
    #expect(value("Access-Control-Allow-Origin", reply) == nil)
    #expect(value("Vary", reply) == "Origin")
  }

  @Test func `no CORS headers are added without allowed origins`() {
    let reply = send(.get, "/health", [HTTPField("Origin", OriginTests.app)], allowing: [])
    #expect(reply?.headers.map(\.name) == ["X-Serves"])
  }

  @Test(
    arguments: [
      (nil, "node.example", true), ("http://127.0.0.1:8001", "127.0.0.1:8001", true),
      ("http://localhost:8001", "LOCALHOST:8001", true), ("http://[::1]:8001", "[::1]:8001", true),
      ("https://me.localhost", "me.localhost", true),
      ("https://app.example", "127.0.0.1:8001", true),
      // DNS rebinding: the name is pointed at the node after its page has loaded.
      ("http://evil.example:8001", "evil.example:8001", false),
      ("http://localhost.evil.example", "localhost.evil.example", false),
      ("http://127.0.0.1.evil.example", "127.0.0.1.evil.example", false),
      ("http://127.0.0.1:8002", "127.0.0.1:8001", false), ("null", "127.0.0.1:8001", false),
      ("http://127.0.0.1:8001", nil, false), ("", "", false),
    ] as [(String?, String?, Bool)])
  func `other protocols accept only the node's own origin and allowed origins`(
    origin: String?, host: String?, isServed: Bool
  ) {
    let fields = [
      origin.map { HTTPField("Origin", $0) }, host.map { HTTPField("Host", $0) },
    ]
    guard let request = HTTPRequest(.get, "/", headers: fields.compactMap(\.self)) else { return }
    let origins = OriginPolicy(allowlist: [OriginTests.app])
    do throws(APIProblem) {
      try origins.check(request.headers)
      #expect(isServed)
    } catch {
      #expect(!isServed && error.kind == .forbidden)
    }
  }
}
