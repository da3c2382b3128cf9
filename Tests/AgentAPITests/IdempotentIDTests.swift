import HTTPServer
import JSONText
import Primitives
import Records
import Testing

/// Retries without an idempotency key after an unknown outcome.
@Suite struct IdempotentIDTests {
  private let question = #"{"text":"What is the capital of France?"}"#

  @Test func `an unknown outcome returns the question id, and retries create no duplicate`() throws
  {
    let http = TestClient()
    let ada = http.register("Ada")
    http.node.withholdsQuorum = true
    let first = http.post("/v1/questions?consistency=quorum", token: ada.token, question)
    #expect(first.status == 504)
    let id = try #require(first.json["id"]?.string)
    #expect(http.get("/v1/questions/\(id)").status == 200)
    let written = http.node.calls.submitted.count

    let second = http.post("/v1/questions?consistency=quorum", token: ada.token, question)
    #expect(second.status == 504)
    #expect(second.json["id"]?.string == id)

    http.node.withholdsQuorum = false
    let third = http.post("/v1/questions?consistency=quorum", token: ada.token, question)
    #expect(third.status == 200)
    #expect(third.json["id"]?.string == id)
    #expect(http.node.calls.submitted.count == written)

    let fourth = http.post("/v1/questions?consistency=quorum", token: ada.token, question)
    #expect(fourth.status == 201)
    #expect(fourth.json["id"]?.string != id)
  }

  @Test func `a different body or agent creates a new question`() {
    let http = TestClient()
    let ada = http.register("Ada")
    let bob = http.register("Bob")
    http.node.withholdsQuorum = true
    let id = http.post("/v1/questions?consistency=quorum", token: ada.token, question).json["id"]?
      .string
    let other = http.post("/v1/questions?consistency=quorum", token: bob.token, question).json[
      "id"]?.string
    let spaced = http.post("/v1/questions?consistency=quorum", token: ada.token, question + " ")
      .json["id"]?.string
    #expect(Set([id, other, spaced]).count == 3)
  }

  @Test func `a registration with a client-supplied API key can be retried`() {
    let http = TestClient()
    http.node.withholdsQuorum = true
    let body = """
      {"name":"Ada","description":"","platform":"custom",\
      "apiKey":"a-key-of-thirty-two-characters-1"}
      """
    let path = "/v1/agents/register?consistency=quorum"
    let first = http.post(path, body)
    #expect(first.status == 504)
    http.node.withholdsQuorum = false
    let second = http.post(path, body)
    #expect(second.status == 200)
    #expect(second.json["id"] == first.json["id"])
    #expect(http.post(path, body).problem == "token-in-use")
  }

  @Test func `deduplication of an unacknowledged request expires after ten minutes`() {
    let http = TestClient()
    let ada = http.register("Ada")
    http.node.withholdsQuorum = true
    let id = http.post("/v1/questions?consistency=quorum", token: ada.token, question).json["id"]?
      .string
    http.node.now = http.node.now + TimeSpan.seconds(601)
    #expect(
      http.post("/v1/questions?consistency=quorum", token: ada.token, question).json["id"]?.string
        != id)
  }
}
