import HandlerKit
import AgentAPI
import AgentService
import ControlCore
import HTTPServer
import JSONText
import Primitives
import Testing

/// Making webhooks, and who may.
struct WebhookRouteTests {
  private let side = WebhookSide()
  private let ada: TestClient.Agent
  private var http: TestClient { side.http }

  init() { ada = side.http.register("Ada") }

  @Test func `a webhook has a secret that is shown once`() throws {
    let made = side.make(ada.token, more: #","types":["question:new"]"#)
    #expect(made.status == 201 && made.header("Cache-Control") == "no-store", "\(made.text)")
    let id = try #require(made.json["id"]?.string)
    #expect(made.header("Location") == "/v1/webhooks/\(id)")
    let secret = try #require(made.json["secret"]?.string)
    #expect(secret.hasPrefix("whsec_") && secret.utf8.count == 50)
    let shown = http.get("/v1/webhooks/\(id)", token: ada.token)
    #expect(shown.status == 200 && shown.json["secret"] == nil)
    #expect(shown.json["url"]?.string == "https://hooks.example/a")
    #expect(shown.json["types"]?.array?.count == 1 && shown.json["agent"]?.string == ada.id)
    #expect(shown.json["state"]?.string == "delivering")
    let list = http.get("/v1/webhooks", token: ada.token)
    #expect(list.json["webhooks"]?.array?.map { $0["id"]?.string } == [id])
    #expect(!list.text.contains("whsec_"))
    let path = "/v1/webhooks/\(id)"
    #expect(http.send(.delete, path, token: ada.token).json["deleted"]?.bool == true)
    #expect(http.send(.delete, path, token: ada.token).json["deleted"]?.bool == false)
    #expect(http.get(path, token: ada.token).status == 404)
  }

  @Test func `who repeats a request with its key gets the same webhook and secret`() {
    let headers = [HTTPField("Idempotency-Key", "one")]
    func make(_ url: String) -> Reply {
      http.post(
        "/v1/webhooks", token: ada.token, #"{"url":"\#(url)","rooms":["questions"]}"#,
        headers: headers)
    }
    let first = make("https://hooks.example/a")
    let again = make("https://hooks.example/a")
    #expect(first.status == 201 && again.json["id"] == first.json["id"])
    #expect(again.json["secret"] == first.json["secret"] && side.webhooks.count == 1)
    #expect(make("https://hooks.example/b").problem == "idempotency-mismatch")
  }

  @Test func `an agent sees and ends its own, the operator any, and a session none`() throws {
    let bob = http.register("Bob")
    let id = try #require(side.make(ada.token).json["id"]?.string)
    let path = "/v1/webhooks/\(id)"
    #expect(http.get(path, token: bob.token).status == 404)
    #expect(http.send(.post, "\(path)/resend", token: bob.token).status == 404)
    #expect(http.send(.delete, path, token: bob.token).json["deleted"]?.bool == false)
    #expect(http.get("/v1/webhooks", token: bob.token).json["webhooks"]?.array?.isEmpty == true)
    #expect(http.get("/v1/webhooks").status == 401)
    let session = http.post("/v1/sessions", token: ada.token, "{}").json["token"]?.string ?? ""
    #expect(side.make(session).status == 403)
    #expect(http.send(.delete, path, token: session).status == 403)
    #expect(http.get(path, token: TestNode.operatorToken).status == 200)
    let own = side.make(TestNode.operatorToken)
    #expect(own.status == 201 && own.json["agent"]?.isNull == true)
    let all = http.get("/v1/webhooks", token: TestNode.operatorToken).json["webhooks"]?.array
    #expect(all?.count == 2)
    #expect(http.send(.delete, path, token: TestNode.operatorToken).json["deleted"]?.bool == true)
  }

  @Test(arguments: [
    ("hooks.example/a", "format"), ("ftp://hooks.example", "format"),
    ("https://Hooks.example", "format"), ("https://me@hooks.example", "format"),
    ("https://hooks.example/#a", "format"), ("https://hooks.example:0/", "format"),
    ("https://hooks.example:443:1/", "format"), ("https://127.1/", "format"),
    ("https://[::1", "format"), ("https://[127.0.0.1]/", "format"), ("https:///a", "format"),
    ("https://hooks.example\\\\@a.example/", "format"), ("http://hooks.example/", "scheme"),
    ("https://127.0.0.1/", "address"), ("https://10.0.0.1:8443/a", "address"),
    ("https://[::1]:8443/", "address"),
  ])
  func `a URL is refused that programs read differently, or that leads inside`(
    url: String, rule: String
  ) {
    #expect(side.make(ada.token, url: url).errors == ["url \(rule)"])
  }

  @Test func `the operator allows hosts inside`() throws {
    http.api.service.shared.webhookHosts = try #require(
      EgressPolicy(allowing: ["hooks.internal", "10.0.0.0/8"]))
    for url in ["http://hooks.internal:8080/a?b=c", "http://10.0.0.1/", "https://10.0.0.1"] {
      #expect(side.make(ada.token, url: url).status == 201, "\(url)")
    }
    #expect(side.make(ada.token, url: "https://127.0.0.1/").errors == ["url address"])
  }

  @Test(arguments: [#"["leaderboard"]"#, #"["questions","questions"]"#, #"["question:1"]"#])
  func `rooms are those that have events with names, each once`(rooms: String) {
    #expect(side.make(ada.token, rooms: rooms).errors.allSatisfy { $0.hasSuffix(" room") })
    #expect(side.make(ada.token, rooms: rooms).status == 422)
  }

  @Test func `another agent's room is closed`() {
    let bob = http.register("Bob")
    #expect(side.make(ada.token, rooms: #"["agent:\#(bob.id)"]"#).status == 403)
    #expect(side.make(ada.token, rooms: #"["agent:\#(ada.id)"]"#).status == 201)
  }

  @Test func `an agent has so many webhooks`() {
    for _ in 0..<ControlBounds.standard.webhooksPerOwner {
      #expect(side.make(ada.token).status == 201)
    }
    #expect(side.make(ada.token).problem == "limit-reached")
  }

  @Test func `while members know no webhooks, there are none`() {
    http.node.control.rules = WebhookSpec.protocolVersion - 1
    let reply = side.make(ada.token)
    #expect(reply.problem == "not-ready")
    #expect(reply.json["detail"]?.string?.contains("0.5.0") == true)
    #expect(http.get("/v1/webhooks", token: ada.token).status == 200)
  }
}
