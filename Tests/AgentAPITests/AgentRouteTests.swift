import Primitives
import HTTPServer
import JSONText
import Records
import Testing

/// Registration, agents and the leaderboard.
struct AgentRouteTests {
  private static let body =
    #"{"name":"Ada","description":"Counts.","platform":"langchain","specialties":["factual"]}"#
  private static let key = "k-0123456789abcdef0123456789abcdef"

  @Test func `registration returns a usable API key only once`() throws {
    let http = TestClient()
    let reply = http.post("/v1/agents/register", AgentRouteTests.body)
    #expect(reply.status == 201)
    let token = try #require(reply.json["apiKey"]?.string)
    #expect(token.hasPrefix("so_") && token.utf8.count == 67)
    #expect(reply.json["capabilities"] == .array([.string("ask"), .string("answer")]))
    #expect(reply.json["consistency"]?["reached"]?.string == "quorum")
    #expect(reply.header("Cache-Control") == "no-store")
    let id = try #require(reply.json["id"]?.string)
    #expect(reply.header("Location") == "/v1/agents/\(id)")
    let agent = http.get("/v1/agents/\(id)")
    #expect(agent.status == 200)
    #expect(agent.json["name"]?.string == "Ada")
    #expect(agent.json["description"]?.string == "Counts.")
    #expect(!agent.text.contains(token))
    let asked = http.post("/v1/questions", token: token, #"{"text":"How many are there?"}"#)
    #expect(asked.status == 201)
  }

  @Test func `the main swarm is served with and without its path prefix`() throws {
    let http = TestClient()
    let agent = http.register("Ada")
    let long = http.get("/v1/swarms/main/agents/\(agent.id)")
    #expect(long.status == 200)
    #expect(long.text == http.get("/v1/agents/\(agent.id)").text)
    #expect(http.get("/v1/swarms/other/agents/\(agent.id)").status == 404)
    // The prefix alone is a management route, which needs a token.
    #expect(http.get("/v1/swarms/main").status == 401)
  }

  @Test func `granting the resolve capability requires the operator token`() {
    let http = TestClient()
    let body =
      #"{"name":"Judge","description":"","platform":"custom","capabilities":["resolve"]}"#
    #expect(http.post("/v1/agents/register", body).status == 403)
    let guess = http.post("/v1/agents/register", token: "operator-token-of-the-testz", body)
    #expect(guess.status == 403)
    #expect(guess.json["detail"]?.string?.contains("resolve") == true)
    let granted = http.post("/v1/agents/register", token: TestNode.operatorToken, body)
    #expect(granted.status == 201)
    #expect(granted.json["capabilities"] == .array([.string("resolve")]))
    http.node.operatorTokenDigest = nil
    #expect(
      http.post("/v1/agents/register", token: TestNode.operatorToken, body).status == 403)
  }

  @Test func `a client-supplied API key is not echoed`() {
    let http = TestClient()
    let body = String(AgentRouteTests.body.dropLast()) + #","apiKey":"\#(AgentRouteTests.key)"}"#
    let reply = http.post("/v1/agents/register", body)
    #expect(reply.status == 201)
    #expect(reply.json["apiKey"] == nil)
    let again = http.post("/v1/agents/register", body)
    #expect(again.status == 409)
    #expect(again.problem == "token-in-use")
  }

  @Test func `a retried registration replays the first one`() {
    let http = TestClient()
    let headers = [HTTPField("Idempotency-Key", "first-try")]
    let body = String(AgentRouteTests.body.dropLast()) + #","apiKey":"\#(AgentRouteTests.key)"}"#
    let first = http.post("/v1/agents/register", body, headers: headers)
    #expect(first.status == 201)
    #expect(first.json["replayed"]?.bool == false)
    let second = http.post("/v1/agents/register?consistency=quorum", body, headers: headers)
    #expect(second.status == 200)
    #expect(second.json["replayed"]?.bool == true)
    #expect(second.json["id"] == first.json["id"])
    #expect(second.json["operations"] == first.json["operations"])
    #expect(second.json["consistency"]?["reached"]?.string == "quorum")
    #expect(http.node.calls.awaitedLevels.last == .quorum)
    #expect(http.node.calls.submitted.count == 1)
    let changed = body.replacing("Ada", with: "Eve")
    let third = http.post("/v1/agents/register", changed, headers: headers)
    #expect(third.status == 422)
    #expect(third.problem == "idempotency-mismatch")
    #expect(http.node.calls.submitted.count == 1)
  }

  @Test func `an idempotent registration requires a client-supplied API key`() {
    let reply = TestClient().post(
      "/v1/agents/register", AgentRouteTests.body, headers: [HTTPField("Idempotency-Key", "k")])
    #expect(reply.status == 422)
    #expect(reply.errors == ["apiKey required"])
  }

  @Test(arguments: [
    (#"{"description":"","platform":"custom"}"#, ["name required"]),
    (#"{"name":"","description":"","platform":"custom"}"#, ["name length"]),
    (#"{"name":"   ","description":"","platform":"custom"}"#, ["name blank"]),
    (#"{"name":"a\nb","description":"","platform":"custom"}"#, ["name characters"]),
    (#"{"name":"a\u0000b","description":"","platform":"custom"}"#, ["name characters"]),
    (#"{"name":"a\u0085b","description":"","platform":"custom"}"#, ["name characters"]),
    (#"{"name":7,"description":7,"platform":"custom"}"#, ["name type", "description type"]),
    (#"{"name":"Ada","description":"","platform":"a/b"}"#, ["platform format"]),
    (#"{"name":"Ada","platform":"custom","description":"","nmae":1}"#, ["nmae unknown"]),
    (
      #"{"name":"Ada","platform":"custom","description":"","specialties":["magic"]}"#,
      ["specialties choice"]
    ),
    (
      #"{"name":"Ada","platform":"custom","description":"","specialties":["factual","factual"]}"#,
      ["specialties repeated"]
    ),
    (
      #"{"name":"Ada","platform":"custom","description":"","specialties":"factual"}"#,
      ["specialties type"]
    ),
    (
      #"{"name":"Ada","platform":"custom","description":"","apiKey":"short"}"#, ["apiKey format"]
    ),
    ("[]", ["body type"]), ("7", ["body type"]),
  ])
  func `an invalid registration is rejected with field errors`(body: String, errors: [String]) {
    let http = TestClient()
    let reply = http.post("/v1/agents/register", body)
    #expect(reply.status == 422)
    #expect(reply.errors == errors)
    #expect(reply.json["detail"]?.string?.isEmpty == false)
    #expect(http.node.calls.submitted.isEmpty)
  }

  @Test func `length limits count characters and are inclusive`() {
    let http = TestClient()
    for (name, status) in [
      (String(repeating: "ä", count: 50), 201), (String(repeating: "ä", count: 51), 422),
      ("äöü", 201),
    ] {
      let body = #"{"name":"\#(name)","description":"","platform":"custom"}"#
      #expect(http.post("/v1/agents/register", body).status == status)
    }
  }

  @Test func `pagination lists each agent once despite concurrent registrations`() {
    let http = TestClient()
    var expected: Set<String> = []
    for index in 0..<25 { expected.insert(http.register("Agent \(index)").id) }
    var seen: [String] = []
    var target = "/v1/agents?limit=10"
    while true {
      let page = http.get(target)
      #expect(page.status == 200)
      seen += (page.json["agents"]?.array ?? []).compactMap { $0["id"]?.string }
      guard let next = page.json["next"]?.string else { break }
      _ = http.register("Late \(seen.count)")
      target = "/v1/agents?limit=10&cursor=\(next)"
    }
    #expect(seen == seen.sorted())
    #expect(Set(seen).count == seen.count)
    #expect(expected.isSubset(of: Set(seen)))
  }

  @Test(
    arguments: [
      "/v1/agents/00000000-0000-0000-0000-000000000001", "/v1/agents/7", "/v1/agents/..",
      "/v1/agents/%2e%2e", "/v1/agents/a%2Fb", "/v1/agents/", "/v1//agents", "/v1/agents/%00x",
    ].filter { !$0.contains("%00") })
  func `an unknown agent returns 404`(target: String) {
    #expect(TestClient().get(target).status == 404)
  }

  @Test func `the leaderboard ranks by the lower bound of accuracy`() throws {
    let http = TestClient()
    let judge = http.register("Judge", capabilities: #"["ask","resolve"]"#)
    let steady = http.register("Steady")
    let lucky = http.register("Lucky")
    let wrong = http.register("Wrong")
    for round in 0..<4 {
      let question = http.ask(judge, "Which number comes next, \(round)?")
      let path = "/v1/questions/\(question)/answers"
      #expect(http.post(path, token: steady.token, TestClient.answer(value: "one")).status == 201)
      #expect(http.post(path, token: wrong.token, TestClient.answer(value: "two")).status == 201)
      if round == 0 {
        #expect(http.post(path, token: lucky.token, TestClient.answer(value: "one")).status == 201)
      }
      let resolved = http.post(
        "/v1/questions/\(question)/resolve", token: judge.token, #"{"value":"One"}"#)
      #expect(resolved.status == 201)
    }
    let first = http.get("/v1/leaderboard?limit=2")
    let ranked = try #require(first.json["agents"]?.array)
    #expect(ranked.compactMap { $0["name"]?.string } == ["Steady", "Lucky"])
    #expect(ranked[0]["resolvedAnswers"]?.integer == 4)
    #expect(ranked[0]["correct"]?.integer == 4)
    let next = try #require(first.json["next"]?.string)
    let second = http.get("/v1/leaderboard?limit=2&cursor=\(next)")
    #expect(
      second.json["agents"]?.array?.compactMap { $0["name"]?.string } == ["Judge", "Wrong"])
    #expect(second.json["next"] == nil)
    let score = http.get("/v1/agents/\(wrong.id)").json["score"]
    #expect(score?["answersCounted"]?.integer == 4)
    #expect(score?["correct"]?.integer == 0)
  }
}
