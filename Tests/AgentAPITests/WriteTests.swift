import HTTPServer
import JSONText
import Primitives
import Records
import ServiceKit
import Testing

/// Consistency levels, deadlines, overload and concurrent requests.
struct WriteTests {
  private let http = TestClient()
  private let body = #"{"text":"What is it now?"}"#

  @Test func `the level comes from the query or the header and is echoed`() {
    let ada = http.register("Ada")
    let header = [HTTPField("X-Consistency", "quorum")]
    let reply = http.post("/v1/questions", token: ada.token, body, headers: header)
    #expect(reply.json["consistency"]?["requested"]?.string == "quorum")
    #expect(http.node.calls.lastLevel == .quorum)
    #expect(http.node.calls.lastDeadlineMilliseconds == 5_000)
    http.post("/v1/questions?consistency=local&timeout=250", token: ada.token, body)
    #expect(http.node.calls.lastLevel == .local)
    #expect(http.node.calls.lastDeadlineMilliseconds == 250)
    let both = http.post(
      "/v1/questions?consistency=local", token: ada.token, body, headers: header)
    #expect(both.json["consistency"]?["requested"]?.string == "local")
  }

  @Test(arguments: [
    ("?consistency=ordered", "query.consistency not-offered"),
    ("?consistency=eventual", "query.consistency choice"),
    ("?timeout=0", "query.timeout range"), ("?timeout=30001", "query.timeout range"),
    ("?timeout=1s", "query.timeout type"),
  ])
  func `an unsupported level or timeout is rejected`(query: String, error: String) {
    let ada = http.register("Ada")
    let reply = http.post("/v1/questions\(query)", token: ada.token, body)
    #expect(reply.status == 422)
    #expect(reply.errors == [error])
  }

  @Test(arguments: ["finally", "ordered", "none"])
  func `an unsupported level in the header is rejected`(level: String) {
    let ada = http.register("Ada")
    let reply = http.post(
      "/v1/questions", token: ada.token, body, headers: [HTTPField("X-Consistency", level)])
    #expect(reply.status == 422)
  }

  @Test func `a write that times out is reported as unknown, not as failed`() {
    let ada = http.register("Ada")
    let path = "/v1/questions/\(http.ask(ada))/answers"
    http.node.withholdsQuorum = true
    let reply = http.post(path + "?consistency=quorum", token: ada.token, TestClient.answer())
    #expect(reply.status == 504)
    #expect(reply.problem == "outcome-unknown")
    #expect(reply.json["requested"]?.string == "quorum")
    #expect(reply.json["reached"]?.string == "local")
    #expect(reply.json["operations"]?.array?.count == 1)
    #expect(reply.json["detail"]?.string?.contains("may still complete") == true)
    #expect(reply.text.contains("fail") == false)
    let retry = http.post(path + "?consistency=quorum", token: ada.token, TestClient.answer())
    #expect(retry.status == 504)
    #expect(retry.json["operations"] == reply.json["operations"])
    http.node.withholdsQuorum = false
    let last = http.post(path + "?consistency=quorum", token: ada.token, TestClient.answer())
    #expect(last.status == 200)
    #expect(last.json["operations"] == reply.json["operations"])
    http.node.stallsDisk = true
    let none = http.post("/v1/questions", token: ada.token, body)
    #expect(none.json["reached"] == .null)
  }

  @Test func `overload and failure are reported as definite errors`() {
    let ada = http.register("Ada")
    http.node.writeRefusal = .overloaded(retryAfterSeconds: 3)
    let busy = http.post("/v1/questions", token: ada.token, body)
    #expect(busy.status == 503)
    #expect(busy.problem == "overloaded")
    #expect(busy.header("Retry-After") == "3")
    http.node.writeRefusal = .failed("the disk is full")
    let failed = http.post("/v1/questions", token: ada.token, body)
    #expect(failed.status == 500)
    #expect(failed.json["detail"]?.string?.contains("the disk is full") == true)
  }

  @Test func `reads fail when the readers are busy or the disk is faulty`() {
    let ada = http.register("Ada")
    let question = http.ask(ada)
    http.post("/v1/questions/\(question)/answers", token: ada.token, TestClient.answer())
    let targets = [
      "/v1/questions", "/v1/questions/\(question)", "/v1/questions/\(question)/answers",
      "/v1/questions/\(question)/consensus", "/v1/agents", "/v1/agents/\(ada.id)",
      "/v1/leaderboard",
    ]
    for target in targets {
      http.node.readFault = .busy(retryAfterSeconds: 0)
      let busy = http.get(target)
      #expect(busy.status == 503)
      #expect(busy.header("Retry-After") == "1")
      http.node.readFault = .failed("the page is damaged")
      #expect(http.get(target).status == 500)
    }
  }

  @Test func `a request is not started when the server is at capacity`() {
    let ada = http.register("Ada")
    let before = http.node.calls.submitted.count
    http.canPark = false
    let sent = http.start(.post, "/v1/questions", token: ada.token, body: Array(body.utf8))
    #expect(sent.reply == nil)
    #expect(!http.node.hasPending)
    #expect(http.node.calls.submitted.count == before)
  }

  @Test func `concurrent requests for one answer write once`() {
    let ada = http.register("Ada")
    let path = "/v1/questions/\(http.ask(ada))/answers"
    http.node.writeRefusal = .overloaded(retryAfterSeconds: 1)
    let first = http.start(.post, path, token: ada.token, body: Array(TestClient.answer().utf8))
    let second = http.start(.post, path, token: ada.token, body: Array(TestClient.answer().utf8))
    let third = http.start(
      .post, path, token: ada.token, body: Array(TestClient.answer(value: "Lyon").utf8))
    let question = path.split(separator: "/")[2]
    let items = #"{"answers":[{"question":"\#(question)",\#(TestClient.answer().dropFirst())]}"#
    let batch = http.start(
      .post, "/v1/agents/\(ada.id)/answers/batch", token: ada.token, body: Array(items.utf8))
    http.node.writeRefusal = nil
    while http.node.hasPending { http.node.runNext() }
    // The first was refused, so the second wrote, and the others found what it had written.
    #expect(first.reply?.status == 503)
    #expect(second.reply?.status == 201)
    #expect(third.reply?.status == 409)
    #expect(batch.reply?.json["replayed"]?.integer == 1)
    #expect(http.node.calls.submitted.count == 4)
  }

  @Test func `time spent waiting for another request counts against the timeout`() {
    let ada = http.register("Ada")
    let path = "/v1/questions/\(http.ask(ada))/answers"
    http.node.writeRefusal = .overloaded(retryAfterSeconds: 1)
    http.start(.post, path, token: ada.token, body: Array(TestClient.answer().utf8))
    let second = http.start(
      .post, path + "?timeout=1000", token: ada.token, body: Array(TestClient.answer().utf8))
    http.node.now = http.node.now + .milliseconds(400)
    http.node.writeRefusal = nil
    while http.node.hasPending { http.node.runNext() }
    #expect(second.reply?.status == 201)
    #expect(http.node.calls.lastDeadlineMilliseconds == 600)
  }
}
