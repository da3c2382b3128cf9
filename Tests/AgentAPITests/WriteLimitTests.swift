import HTTPServer
import JSONText
import Primitives
import Testing

/// The per-agent write rate limit and its error responses.
@Suite struct WriteLimitTests {
  private let http = TestClient()

  private func setLimit(to value: Int) -> Reply {
    http.send(
      .put, "/v1/settings/writesPerMinute", token: TestNode.operatorToken,
      body: Array(#"{"value":\#(value)}"#.utf8))
  }

  private func ask(_ agent: TestClient.Agent, _ key: String) -> Reply {
    http.post(
      "/v1/questions", token: agent.token, #"{"text":"What is it now?"}"#,
      headers: [HTTPField("Idempotency-Key", key)])
  }

  @Test func `a refusal states the limit, how it is derived, and when to retry`() {
    let ada = http.register("Ada")
    #expect(setLimit(to: 2).status == 200)
    // Without a track record, the limit is 2 times 1.8.
    for key in ["a", "b", "c"] { #expect(ask(ada, key).status == 201) }
    let refused = ask(ada, "d")
    #expect(refused.status == 429)
    #expect(refused.problem == "too-many-writes")
    #expect(refused.header("Retry-After") == "60")
    let allowance = refused.json["allowance"]
    #expect(allowance?["limit"]?.integer == 3)
    #expect(allowance?["counted"]?.integer == 3)
    #expect(allowance?["writesPerMinute"]?.integer == 2)
    #expect(allowance?["accuracyBound"]?.fixedPoint(scale: 6) == 200_000)
    let retryAt = CalendarTime.text(milliseconds: http.node.wallMilliseconds + 60_000)
    #expect(allowance?["roomAt"]?.string == retryAt)
    for phrase in ["3 writes in the last minute", "base rate of 2", "bound (20 %)", retryAt] {
      #expect(refused.json["detail"]?.string?.contains(phrase) == true, "\(refused.text)")
    }
    #expect(
      http.get("/metrics").text.contains(#"swarmoracle_writes_total{outcome="limited"} 1"#))
    http.node.wallMilliseconds += 59_999
    #expect(ask(ada, "d").header("Retry-After") == "1")
    http.node.wallMilliseconds += 1
    #expect(ask(ada, "d").status == 201)
  }

  @Test func `the limit applies to every kind of write, but not to replays`() {
    let (ada, bob) = (http.register("Ada"), http.register("Bob"))
    let question = http.ask(bob)
    #expect(setLimit(to: 1).status == 200)
    #expect(ask(ada, "a").status == 201)
    #expect(ask(ada, "a").status == 200)
    let answers = "/v1/questions/\(question)/answers"
    #expect(http.post(answers, token: ada.token, TestClient.answer()).status == 429)
    let collection = http.send(
      .put, "/v1/collections/notes", token: ada.token, body: Array(#"{"policy":"counter"}"#.utf8))
    #expect(collection.status == 429)
    // Other agents are unaffected, and a registration counts against no agent.
    #expect(http.post(answers, token: bob.token, TestClient.answer()).status == 201)
    #expect(http.post(answers, token: bob.token, TestClient.answer()).status == 200)
    #expect(!http.register("Cleo").id.isEmpty)
    #expect(setLimit(to: 0).status == 200)
    #expect(http.post(answers, token: ada.token, TestClient.answer()).status == 201)
  }

  @Test func `a batch of answers is accepted up to the limit`() {
    let (ada, bob) = (http.register("Ada"), http.register("Bob"))
    let items = ["One?", "Two?", "Three?", "Four?", "Five?"].map { text in
      #"{"question":"\#(http.ask(bob, "What is " + text))",\#(TestClient.answer().dropFirst())"#
    }
    #expect(setLimit(to: 2).status == 200)
    let path = "/v1/agents/\(ada.id)/answers/batch"
    let body = #"{"answers":[\#(items.joined(separator: ","))]}"#
    func statuses(_ reply: Reply) -> [String] {
      (reply.json["results"]?.array ?? []).compactMap { $0["status"]?.string }
    }
    let first = http.post(path, token: ada.token, body)
    #expect(statuses(first) == ["accepted", "accepted", "accepted", "refused", "refused"])
    let problem = first.json["results"]?.array?.last?["problem"]
    #expect(problem?["type"]?.string == "/problems/too-many-writes")
    #expect(problem?["allowance"]?["limit"]?.integer == 3)
    #expect(problem?["allowance"]?["counted"]?.integer == 3)
    let retryAt = CalendarTime.text(milliseconds: http.node.wallMilliseconds + 60_000)
    #expect(problem?["allowance"]?["roomAt"]?.string == retryAt)
    let second = http.post(path, token: ada.token, body)
    #expect(statuses(second) == ["replayed", "replayed", "replayed", "refused", "refused"])
    http.node.wallMilliseconds += 60_000
    let third = http.post(path, token: ada.token, body)
    #expect(statuses(third) == ["replayed", "replayed", "replayed", "accepted", "accepted"])
  }

  @Test func `the limit cannot be set out of range`() {
    #expect(setLimit(to: 1_000_001).errors == ["value range"])
    #expect(setLimit(to: -1).status == 422)
    let settings = http.send(.get, "/v1/settings", token: TestNode.operatorToken)
    #expect(settings.json["settings"]?["writesPerMinute"]?.integer == 0)
  }
}
