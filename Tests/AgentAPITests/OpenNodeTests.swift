import AgentAPI
import AgentService
import HTTPServer
import JSONText
import Primitives
import ServiceKit
import Testing

/// The limits of a node at which a stranger can register or read.
struct OpenNodeTests {
  private static let foreign = [HTTPField("Host", "page.example:8001")]
  private static let registration = #"{"name":"Stranger"}"#

  /// Returns the problem that a client at `address` gets before its request is routed.
  private func refusal(
    _ fixture: AccessFixture, _ method: HTTPMethod = .get, _ target: String = "/v1/questions",
    token: String? = nil, from address: String = "192.0.2.9"
  ) throws -> APIProblem? {
    let headers = token.map { [HTTPField("Authorization", "Bearer \($0)")] } ?? []
    let request = try #require(
      HTTPRequest(method, target, headers: headers, remoteAddress: address))
    return fixture.http.api.refusal(ofRemoteClient: request)
  }

  private func node(_ exposure: Exposure, isClosed: Bool = false) -> AccessFixture {
    let fixture = AccessFixture(isClosed: isClosed)
    fixture.http.api.service.access.exposure = exposure
    return fixture
  }

  // MARK: Other hosts

  @Test(arguments: [
    "/v1/questions", "/v1/ws", "/graphql", "/mcp", "/v1/models", "/metrics", "/",
    "/v1/access-policy",
    "/v1/swarms/other/questions",
  ])
  func `without the choice, other hosts get the remedy, and only the operator is served`(
    target: String
  ) throws {
    let fixture = node(.network)
    for caller in AccessFixture.Caller.allCases where caller != .operator_ {
      let problem = try #require(try refusal(fixture, .get, target, token: fixture.tokens[caller]))
      #expect(problem.kind == .forbidden && problem.detail.contains("rotate-token --access closed"))
    }
    #expect(try refusal(fixture, .get, target, token: TestNode.operatorToken) == nil)
    for address in ["127.0.0.1", "127.8.0.1", "::1"] {
      #expect(try refusal(fixture, .get, target, from: address) == nil)
    }
  }

  @Test func `such a node is alive, is not ready, and takes a signed policy`() throws {
    let fixture = node(.network)
    #expect(try refusal(fixture, .get, "/health") == nil)
    #expect(try refusal(fixture, .put, "/v1/access-policy") == nil)
    let problem = try #require(try refusal(fixture, .get, "/ready?quorum=1"))
    #expect(problem.kind == .notReady && problem.detail.contains("--access open"))
  }

  @Test func `clients may retry while the node may still learn that it is closed`() throws {
    let fixture = node(.network)
    fixture.http.node.host.conditions = [ConditionReport(.catchingUp, sinceMilliseconds: 0)]
    #expect(try refusal(fixture)?.kind == .notReady)
  }

  @Test func `other hosts are served after the choice, or once both restrictions hold`() throws {
    #expect(try refusal(node(.insecure)) == nil)
    let fixture = node(.network)
    fixture.set("reads", "token")
    #expect(try refusal(fixture) != nil)
    fixture.set("registration", "operator")
    #expect(try refusal(fixture) == nil)
  }

  @Test(arguments: ["registration", "reads"])
  func `a setting cannot open a network cluster without the choice`(name: String) {
    let refused = node(.network, isClosed: true).set(name, "open")
    #expect(refused.errors == ["value conflict"] && refused.text.contains("--access open"))
    #expect(node(.insecure, isClosed: true).set(name, "open").status == 200)
    #expect(node(.loopback, isClosed: true).set(name, "open").status == 200)
  }

  // MARK: Web pages

  @Test(arguments: [
    ("127.0.0.1:8001", false), ("192.0.2.1", false), ("[::1]:8001", false), ("LocalHost:1", false),
    ("me.localhost", false), ("Node-1.Example:8001", false), ("node-1.example.", false),
    ("proxy", false), ("proxy:9", false), ("page.example", true), ("node-1.example.page", true),
    ("x.node-1.example", true), ("localhost.page.example", true), ("127.0.0.1.page", true),
    ("notlocalhost", true), ("", true), (":8001", true), (".", true),
  ])
  func `a name is foreign unless the node advertises or lists it`(host: String, isForeign: Bool)
    throws
  {
    let origins = OriginPolicy(allowlist: ["http://proxy:8080"], advertised: ["node-1.example"])
    let request = try #require(HTTPRequest(.get, "/", headers: [HTTPField("Host", host)]))
    #expect(origins.hasForeignHost(request.headers) == isForeign)
  }

  /// Sends a request as it comes from a client, or from the node that has forwarded it.
  private func status(
    _ fixture: AccessFixture, _ method: HTTPMethod, _ target: String, _ headers: [HTTPField],
    body: String = "", isForwarded: Bool = false
  ) throws -> Int? {
    var status: Int?
    let request = try #require(
      HTTPRequest(method, target, headers: headers, body: Array(body.utf8)))
    let responder = Responder(
      park: { true }, respond: { status = $0.status }, stream: { _, _ in RecordingSink() })
    fixture.http.api.handle(request, responder, isForwarded: isForwarded)
    fixture.http.node.advance(milliseconds: 1_000)
    return status
  }

  @Test(
    arguments: [
      (.get, "/v1/questions"), (.post, "/v1/agents/register"), (.get, "/v1/ws"),
      (.post, "/graphql"),
      (.post, "/mcp"), (.get, "/v1/models"), (.get, "/metrics"), (.get, "/v1/events"), (.get, "/"),
    ] as [(HTTPMethod, String)])
  func `an open node refuses a foreign name without a valid token`(
    method: HTTPMethod, target: String
  ) throws {
    let fixture = node(.insecure)
    #expect(try status(fixture, method, target, Self.foreign) == 403)
    let unknown = Self.foreign + [HTTPField("Authorization", "Bearer so_nobody")]
    #expect(try status(fixture, method, target, unknown) == 401)
  }

  @Test func `a foreign name is served with a token, to probes, and at a closed node`() throws {
    let fixture = node(.loopback)
    let refused = fixture.http.post("/v1/agents/register", Self.registration, headers: Self.foreign)
    #expect(refused.text.contains("http://page.example:8001") && refused.text.contains("origins"))
    for caller in [AccessFixture.Caller.agent, .session, .operator_] {
      let reply = fixture.http.send(
        .get, "/v1/questions", token: fixture.tokens[caller], headers: Self.foreign)
      #expect(reply.status == 200, "\(caller)")
    }
    #expect(try status(fixture, .get, "/health", Self.foreign) == 200)
    #expect(try status(fixture, .get, "/ready", Self.foreign) == 200)
    #expect(try status(node(.network, isClosed: true), .get, "/", Self.foreign) == 200)
  }

  @Test func `the node that forwards a request judges its name`() throws {
    let fixture = node(.insecure)
    #expect(try status(fixture, .get, "/v1/questions", Self.foreign, isForwarded: true) == 200)
    var entry = EntryPolicy()
    entry.hasForeignHost = true
    let marked = Self.foreign + entry.values.map { HTTPField(EntryPolicy.header, $0) }
    #expect(try status(fixture, .get, "/v1/questions", marked, isForwarded: true) == 403)
  }

  /// A page may post these media types to any origin without a preflight.
  @Test(arguments: [nil, "text/plain", "application/x-www-form-urlencoded", "multipart/form-data"])
  func `no endpoint takes a simple POST from another origin`(type: String?) throws {
    let fixture = node(.loopback)
    let headers =
      [HTTPField("Host", "127.0.0.1:8001"), HTTPField("Origin", "https://page.example")]
      + (type.map { [HTTPField("Content-Type", $0)] } ?? [])
    let paths = try #require(TestClient.contract.document["paths"]?.object)
    let described = paths.filter { $0.value["post"] != nil }.map { path in
      path.key.split(separator: "/").map { $0.hasPrefix("{") ? "/1" : "/\($0)" }.joined()
    }
    #expect(described.contains("/v1/agents/register"))
    for target in described + ["/graphql", "/mcp"] {
      for body in ["", Self.registration] {
        let result = try #require(try status(fixture, .post, target, headers, body: body))
        #expect([401, 403, 404, 415].contains(result), "\(target): \(result)")
      }
    }
  }
}
