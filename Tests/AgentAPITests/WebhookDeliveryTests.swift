import EventService
import AgentService
import ControlCore
import Crypto
import HTTPServer
import JSONText
import Primitives
import Records
import Testing
import WebhookCore

/// What receivers of webhooks get, whatever becomes of them and of the node.
struct WebhookDeliveryTests {
  private let side = WebhookSide()
  private let ada: TestClient.Agent
  private var http: TestClient { side.http }

  init() { ada = side.http.register("Ada") }

  private func make(url: String = "https://hooks.example/a", more: String = "") throws -> String {
    let made = side.make(ada.token, url: url, more: more)
    return try #require(made.json["id"]?.string, "\(made.text)")
  }

  /// As `standardwebhooks` for Python signs it.
  @Test func `an event is signed as other programs check it`() throws {
    let question = "0198c0de-0000-7000-8000-000000000001"
    let body = """
      {"type":"consensus:reached","timestamp":"2026-01-01T00:00:00.000Z","data":\
      {"question":"\(question)","winner":"Canberra","tier":"final","height":81234}}
      """
    let secret = try #require(Digest(Array(0..<32 as Range<UInt8>)))
    let text = "whsec_AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="
    #expect(WebhookMessage.text(ofSecret: secret) == text)
    let headers = WebhookMessage.headers(
      of: WebhookDeliveryQueue.Payload(event: "h81234-0", body: Array(body.utf8)),
      signedWith: secret,
      at: 1_767_225_600)
    #expect(
      headers.map { "\($0.name): \($0.value)" } == [
        "Content-Type: application/json", "webhook-id: h81234-0", "webhook-timestamp: 1767225600",
        "webhook-signature: v1,ifB23JG6wMe+K0QK6lVT7dqK4kGmDdb1ceD5ilFnNqk=",
      ])
  }

  @Test func `events come in their order, signed with the secret, and only those wanted`() throws {
    let made = side.make(ada.token, more: #","types":["question:new"]"#)
    let secret = try #require(made.json["secret"]?.string?.dropFirst(6))
    let key = try #require(Base64.bytes(String(secret)).flatMap { Digest($0) })
    let questions = (1...3).map { http.ask(ada, "What is number \($0)?") }
    http.post("/v1/questions/\(questions[0])/answers", token: ada.token, TestClient.answer())
    side.pass(seconds: 8)
    #expect(side.questions() == questions)
    #expect(Set(side.posted.map { $0.headers[1].value }).count == 3)
    let message = try #require(side.posted.first)
    let said = try JSONValue.parse(message.body)
    #expect(said["type"]?.string == "question:new" && said["timestamp"]?.string != nil)
    #expect(said["data"]?["tier"]?.string == "local" && said["data"]?["id"] == nil)
    let signed = "\(message.headers[1].value).\(message.headers[2].value)."
    let code = HMACSHA256.bytes(for: Array(signed.utf8) + message.body, by: key)
    #expect(message.headers[3].value == "v1,\(Base64.text(code))")
    // Nothing comes again.
    side.pass(seconds: 70)
    #expect(side.posted.count == 3)
  }

  @Test func `a receiver that is back gets what it has missed, in order`() throws {
    let id = try make()
    side.answer = { _ in .failed(WebhookReason(code: 502)) }
    let questions = (1...3).map { http.ask(ada, "What is number \($0)?") }
    side.pass(seconds: 8)
    #expect(side.questions() == [questions[0]])
    side.pass(seconds: 5)
    #expect(side.questions() == [questions[0], questions[0]])
    side.pass(seconds: 6)
    let failing = side.status(of: id, ada.token)
    #expect(failing["state"]?.string == "failing")
    #expect(failing["failing"]?["failures"]?.integer == 2)
    #expect(failing["failing"]?["reason"]?.string == "status")
    #expect(failing["failing"]?["status"]?.integer == 502)
    side.answer = { _ in .accepted }
    http.node.wallMilliseconds += 300_000
    side.pass(seconds: 6)
    #expect(side.questions() == [questions[0], questions[0]] + questions)
    #expect(side.status(of: id, ada.token)["state"]?.string == "delivering")
  }

  @Test func `what was given up is listed, and sent again when its owner wants it`() throws {
    let id = try make()
    side.answer = { _ in .failed(.noResponse) }
    let lost = http.ask(ada, "What is lost?")
    side.pass(seconds: 7)
    for _ in WebhookDeliveryQueue.retryDelays {
      http.node.wallMilliseconds += 36_000_000
      side.pass(seconds: 1)
    }
    #expect(side.posted.count == 7)
    side.answer = { _ in .accepted }
    let next = http.ask(ada, "What is next?")
    side.pass(seconds: 6)
    #expect(side.questions().last == next)
    let dead = try #require(side.status(of: id, ada.token)["dead"]?.array)
    #expect(dead.count == 1 && dead[0]["reason"]?.string == "no-answer")
    #expect(dead[0]["event"]?.string == side.posted[0].headers[1].value)
    #expect(http.send(.post, "/v1/webhooks/\(id)/resend", token: ada.token).status == 202)
    side.pass(seconds: 8)
    #expect(side.questions().suffix(2) == [next, lost])
    #expect(side.status(of: id, ada.token)["dead"]?.array?.isEmpty == true)
    side.pass(seconds: 70)
    #expect(side.posted.count == 9)
  }

  @Test func `an event that this node does not hold any more is said to be forgotten`() throws {
    let id = try make()
    side.answer = { _ in .failed(.noResponse) }
    _ = http.ask(ada, "What is lost?")
    side.pass(seconds: 7)
    for _ in WebhookDeliveryQueue.retryDelays {
      http.node.wallMilliseconds += 36_000_000
      side.pass(seconds: 1)
    }
    side.pass(seconds: 6)
    side.stop()
    // Begun anew, it has what is on its disk.
    let after = WebhookSide(over: http.node)
    http.node.base = UInt64(http.node.log.count)
    #expect(after.http.send(.post, "/v1/webhooks/\(id)/resend", token: ada.token).status == 202)
    after.pass(seconds: 15)
    let dead = after.status(of: id, ada.token)["dead"]?.array
    #expect(dead?.map { $0["reason"]?.string } == ["forgotten"])
  }

  @Test(arguments: [false, true])
  func `what comes while nobody delivers arrives later`(isCrash: Bool) throws {
    _ = try make()
    let first = http.ask(ada, "What was before?")
    side.pass(seconds: 12)
    #expect(side.questions() == [first])
    let second = http.ask(ada, "What came last?")
    if !isCrash { side.stop() }
    let third = http.ask(ada, "What came in between?")
    let after = WebhookSide(over: http.node)
    let fourth = after.http.ask(ada, "What is now?")
    // Who lives is to be sure before anybody takes work over.
    after.pass(seconds: 4)
    #expect(after.posted.isEmpty)
    after.pass(seconds: 8)
    #expect(after.questions() == [second, third, fourth])
  }

  @Test func `a receiver that never answers delays nobody else`() throws {
    _ = try make()
    _ = try make(url: "https://hooks.example/b")
    side.answer = { $0.url.hasSuffix("/a") ? nil : .accepted }
    let questions = (1...100).map { http.ask(ada, "What is number \($0)?") }
    side.pass(seconds: 15)
    #expect(side.questions() == [questions[0]])
    #expect(side.questions(at: "https://hooks.example/b") == questions)
  }

  @Test func `a receiver that wants nothing more is left alone until its owner says so`() throws {
    let id = try make()
    side.answer = { _ in .gone }
    let first = http.ask(ada, "What is unwanted?")
    side.pass(seconds: 12)
    _ = http.ask(ada, "What is next?")
    side.pass(seconds: 12)
    #expect(side.questions() == [first])
    #expect(side.status(of: id, ada.token)["state"]?.string == "ended")
    side.answer = { _ in .accepted }
    #expect(http.send(.post, "/v1/webhooks/\(id)/resend", token: ada.token).status == 202)
    side.pass(seconds: 12)
    #expect(side.questions().count == 3 && side.questions()[1] == first)
  }

  @Test func `of several nodes one delivers`() throws {
    let id = try #require(WebhookID(text: try make()))
    let others = (1...7).map { NodeID(key: Digest(words: $0, 9, 9, 9)) }
    let question = http.ask(ada, "Who delivers this?")
    side.holders = (others + [side.thisNode]).sorted()
    let isOwn = WebhookAssignment.owner(of: id, among: side.holders) == side.thisNode
    side.pass(seconds: 8)
    #expect(side.questions() == (isOwn ? [question] : []))
    side.holders = [side.thisNode]
    side.pass(seconds: 8)
    #expect(side.questions() == [question])
  }

  @Test func `metrics say how deliveries go`() throws {
    _ = try make()
    _ = http.ask(ada, "What is counted?")
    side.pass(seconds: 8)
    let text = http.get("/metrics").text
    #expect(text.contains("\nswarmoracle_webhooks 1\n"))
    #expect(text.contains("\nswarmoracle_webhook_deliveries_total{outcome=\"taken\"} 1\n"))
  }
}
