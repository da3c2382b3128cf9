import Crypto
import HTTPServer
import JSONText
import Operations
import Primitives
import Records
import Testing

/// Sessions of agents: what they may, at which nodes, and how they end.
struct SessionRouteTests {
  private let http = TestClient()
  private let ada: TestClient.Agent

  init() {
    http.node.control.rules = SessionRevocation.protocolVersion
    ada = http.register("Ada")
  }

  private func begin(_ body: String = "{}") throws -> String {
    let reply = http.post("/v1/sessions", token: ada.token, body)
    #expect(reply.status == 201 && reply.header("Cache-Control") == "no-store", "\(reply.text)")
    return try #require(reply.json["token"]?.string)
  }

  private func end() -> Reply { http.send(.delete, "/v1/sessions", token: ada.token) }

  /// The status with which the agent is told about itself, at this node or another one.
  private func status(_ token: String, at other: TestClient? = nil) -> Int {
    (other ?? http).get("/v1/agents/me", token: token).status
  }

  /// A node of the same cluster that knows the agent, and whose members are both.
  private func neighbour() -> TestClient {
    let other = TestClient(over: TestNode(key: SigningKey(seed: Digest(words: 6, 6, 6, 6))))
    other.node.control.rules = SessionRevocation.protocolVersion
    other.node.others = [NodeID(key: http.node.identity.key.publicKey)]
    http.node.others = [NodeID(key: other.node.identity.key.publicKey)]
    other.node.receive(Array(http.node.calls.submitted.joined()))
    return other
  }

  @Test func `a session may do what it was made for, and neither make nor end sessions`() throws {
    let token = try begin(#"{"capabilities":["ask"],"seconds":60}"#)
    #expect(http.get("/v1/agents/me", token: token).json["id"]?.string == ada.id)
    let question = http.post("/v1/questions", token: token, #"{"text":"What is it now?"}"#)
    let id = try #require(question.json["id"]?.string)
    let answer = http.post("/v1/questions/\(id)/answers", token: token, TestClient.answer())
    #expect(answer.status == 403)
    #expect(answer.json["detail"]?.string?.contains("session lacks the answer capability") == true)
    #expect(http.post("/v1/sessions", token: token, "{}").status == 403)
    #expect(http.send(.delete, "/v1/sessions", token: token).status == 403)
    #expect(http.post("/v1/tickets", token: token, "{}").status == 401)
  }

  @Test func `a session may do no more than its agent, and nothing if so asked`() throws {
    #expect(
      http.post("/v1/sessions", token: ada.token, #"{"capabilities":["resolve"]}"#).status == 403)
    #expect(http.post("/v1/sessions", token: ada.token, #"{"seconds":86401}"#).status == 422)
    #expect(http.post("/v1/sessions", "{}").status == 401)
    let token = try begin(#"{"capabilities":[]}"#)
    #expect(http.post("/v1/questions", token: token, #"{"text":"What now?!"}"#).status == 403)
  }

  @Test func `a session ends by itself`() throws {
    let token = try begin(#"{"seconds":10}"#)
    // Clocks may be a minute apart.
    http.node.wallMilliseconds += 69_999
    #expect(status(token) == 200)
    http.node.wallMilliseconds += 1
    #expect(status(token) == 401)
    #expect(status(ada.token) == 200)
  }

  @Test func `every member takes a session until the node that made it is removed`() throws {
    let other = neighbour()
    let token = try begin()
    #expect(status(token, at: other) == 200)
    other.node.others = []
    #expect(status(token, at: other) == 401)
    #expect(status(token) == 200)
    // A node of another cluster.
    let stranger = neighbour()
    stranger.node.identity.cluster = ClusterID(digest: Digest(words: 1, 1, 1, 1))
    #expect(status(token, at: stranger) == 401)
  }

  @Test func `an agent ends its sessions, and those that follow are others`() throws {
    let tokens = [try begin(), try begin()]
    #expect(tokens.map { status($0) } == [200, 200])
    let ended = end()
    #expect(ended.status == 200 && ended.json["agent"]?.string == ada.id)
    #expect(tokens.map { status($0) } == [401, 401])
    // All in one millisecond.
    let next = try begin()
    #expect(status(next) == 200)
    #expect(end().status == 200)
    #expect(status(next) == 401 && status(ada.token) == 200)
    let last = try begin()
    #expect(status(last) == 200)
  }

  @Test func `sessions that were ended beyond a cut are over when it heals`() throws {
    let other = neighbour()
    let tokens = [
      try begin(),
      try #require(other.post("/v1/sessions", token: ada.token, "{}").json["token"]?.string),
    ]
    #expect(end().status == 200)
    #expect(tokens.map { status($0) } == [401, 401])
    #expect(tokens.map { status($0, at: other) } == [200, 200])
    other.node.receive(try #require(http.node.calls.submitted.last))
    #expect(tokens.map { status($0, at: other) } == [401, 401])
  }

  @Test func `who writes all that an agent may does not keep it from ending sessions`() throws {
    let limit = http.send(
      .put, "/v1/settings/writesPerMinute", token: TestNode.operatorToken,
      body: Array(#"{"value":1}"#.utf8))
    #expect(limit.status == 200)
    let token = try begin()
    func ask(_ number: Int) -> Int {
      http.post("/v1/questions", token: token, #"{"text":"What is number \#(number)?"}"#).status
    }
    #expect((1...5).map(ask).last == 429)
    #expect(end().status == 200)
    #expect(status(token) == 401)
    // Only once a second.
    #expect(end().status == 429)
  }

  @Test func `an answer has one seal, with whichever token it comes to which node`() throws {
    let question = http.ask(ada, more: #","mode":"bft""#)
    let other = neighbour()
    let token = try begin(#"{"capabilities":["answer"]}"#)
    let path = "/v1/questions/\(question)/answers"
    let first = http.post(path, token: token, TestClient.answer())
    #expect(first.status == 201)
    let again = http.post(path, token: ada.token, TestClient.answer())
    #expect(again.status == 200 && again.json["operations"] == first.json["operations"])
    #expect(other.post(path, token: token, TestClient.answer()).status == 201)
    #expect(other.node.calls.submitted.last == http.node.calls.submitted.last)
  }

  @Test func `the keys of members are given as others read them`() throws {
    let keys = try #require(http.get("/.well-known/jwks.json").json["keys"]?.array)
    let key = http.node.identity.key.publicKey
    #expect(keys.count == 1)
    #expect(keys.first?["kid"]?.string == key.hexadecimal)
    #expect(keys.first?["x"]?.string.flatMap { Base64.bytes(urlText: $0) } == key.bytes)
  }

  @Test func `streams are over when their session is`() throws {
    let token = try begin(#"{"seconds":60}"#)
    let path = "/v1/agents/\(ada.id)/questions/stream"
    let sink = try #require(http.start(.get, path, token: token).sink)
    let others = try #require(http.start(.get, "/v1/events?rooms=questions", token: token).sink)
    http.node.pass(milliseconds: 0)
    _ = http.ask(ada)
    http.node.pass(milliseconds: 100)
    #expect(sink.takeEvents().contains { $0.name == "question:new" })
    http.node.wallMilliseconds += 120_001
    _ = http.ask(ada, "What is the capital of Spain?")
    http.node.pass(milliseconds: 100)
    #expect(sink.takeEvents().isEmpty && sink.end == .finished)
    #expect(others.end == .finished)
  }

  @Test func `while members know no sessions, there are none`() {
    http.node.control.rules = SessionRevocation.protocolVersion - 1
    for reply in [http.post("/v1/sessions", token: ada.token, "{}"), end()] {
      #expect(reply.status == 503 && reply.problem == "not-ready")
      #expect(reply.json["detail"]?.string?.contains("0.5.0") == true)
    }
  }
}
