import HTTPServer
import JSONText
import Operations
import Primitives
import Records
import Testing

/// Read-your-writes positions, and API keys that are used before they have replicated.
@Suite struct PositionTests {
  private static func header(_ position: String) -> [HTTPField] {
    [HTTPField("X-Position", position)]
  }

  /// Applies a peer's writes until the ledger reaches `height`.
  private func finalize(_ node: TestNode, through height: UInt64) {
    for number in 1...height {
      let agent = AgentRegistration(
        agent: AgentID(high: 1, low: number), name: "Agent", description: "", platform: "custom",
        specialties: [], capabilities: .answer, tokenDigest: Digest(words: number, 0, 0, 1))
      node.receive([.register(agent)])
      node.advance(milliseconds: 500)
    }
  }

  private func position(_ reply: Reply) throws -> SwarmPosition {
    try #require(SwarmPosition(reply.json["position"]?.string ?? ""))
  }

  @Test func `a write returns a position that covers its bundle and the client's position`() throws
  {
    let http = TestClient(over: TestNode(finalizes: true))
    let ada = http.register("Ada")
    let other = TestNode.lane(ofPeer: 0)
    finalize(http.node, through: 9)
    var seen = SwarmPosition()
    seen.advance(other, to: 4)
    seen.height = 8
    let asked = http.post(
      "/v1/questions", token: ada.token, #"{"text":"What is the capital of France?"}"#,
      headers: PositionTests.header("\(seen)"))
    let written = try position(asked)
    #expect(written[http.node.lane] == 2)
    #expect(written[other] == 0, "the new bundle has it behind itself")
    #expect(written.height == 8)
    let put = http.send(
      .put, "/v1/kv/a", token: ada.token, body: Array(#"{"value":"1"}"#.utf8),
      headers: PositionTests.header("\(written)"))
    let ordered = try position(put)
    #expect(ordered[http.node.lane] == 2)
    #expect(ordered.revision == put.json["revision"]?.integer.map { UInt64($0) })
  }

  @Test func `a request waits until the node has caught up to its position`() throws {
    let http = TestClient(over: TestNode(finalizes: true))
    let sent = http.start(.get, "/v1/agents", headers: PositionTests.header("h7"))
    #expect(sent.reply == nil)
    #expect(http.node.calls.conditionMilliseconds == [5_000])
    finalize(http.node, through: 7)
    while http.node.hasPending { http.node.runNext() }
    #expect(sent.reply?.status == 200)
  }

  @Test func `a node that cannot catch up in time returns 503 and writes nothing`() {
    let http = TestClient(over: TestNode(finalizes: true))
    let ada = http.register("Ada")
    let count = http.node.calls.submitted.count
    let reply = http.post(
      "/v1/questions?timeout=70", token: ada.token, #"{"text":"What is the capital of France?"}"#,
      headers: PositionTests.header("h7"))
    #expect(reply.status == 503)
    #expect(reply.problem == "not-ready")
    #expect(reply.header("Retry-After") == "1")
    #expect(http.node.calls.conditionMilliseconds == [70])
    #expect(http.node.calls.submitted.count == count)
  }

  @Test(arguments: ["", "h007", "r5.h6", "0.h5", "lD9kjyl5y", "nonsense"])
  func `a malformed position is rejected`(text: String) {
    let reply = TestClient().send(.get, "/v1/agents", headers: PositionTests.header(text))
    #expect(reply.status == 422)
    #expect(reply.errors == ["X-Position format"])
  }

  @Test func `health checks never wait for a position`() {
    #expect(TestClient().send(.get, "/health", headers: PositionTests.header("h7")).status == 200)
  }

  @Test func `a request with an unknown token waits once, briefly, for it to replicate`() throws {
    let http = TestClient(over: TestNode(finalizes: true))
    let ada = http.register("Ada")
    let token = "another-token-of-32-characters-and-more"
    let unknown = http.post("/v1/questions", token: token, #"{"text":"Is anybody there at all?"}"#)
    #expect(unknown.status == 401)
    #expect(http.node.calls.conditionMilliseconds == [250])
    let sent = http.start(
      .post, "/v1/questions", token: token, body: Array(#"{"text":"Is anybody there now?"}"#.utf8))
    #expect(sent.reply == nil)
    let other = TestClient()
    other.post(
      "/v1/agents/register",
      #"{"name":"Bob","description":"","platform":"custom","apiKey":"\#(token)"}"#)
    http.node.receive(try #require(other.node.calls.submitted.last))
    while http.node.hasPending { http.node.runNext() }
    #expect(sent.reply?.status == 201)
    #expect(!ada.token.isEmpty)
  }
}
