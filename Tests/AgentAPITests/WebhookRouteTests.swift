import HandlerKit
import AgentAPI
import AgentService
import ControlCore
import HTTPServer
import JSONText
import Primitives
import Testing

/// Webhook creation and access control.
struct WebhookRouteTests {
  private let harness = WebhookHarness()
  private let ada: TestClient.Agent
  private var http: TestClient { harness.http }

  init() { ada = harness.http.register("Ada") }

  @Test func `a webhook has a secret that is shown once`() throws {
    let created = harness.create(ada.token, extraFields: #","types":["question:new"]"#)
    #expect(
      created.status == 201 && created.header("Cache-Control") == "no-store", "\(created.text)")
    let id = try #require(created.json["id"]?.string)
    #expect(created.header("Location") == "/v1/webhooks/\(id)")
    let secret = try #require(created.json["secret"]?.string)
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

  @Test func `a retry with the same idempotency key returns the same webhook and secret`() {
    let headers = [HTTPField("Idempotency-Key", "one")]
    func create(_ url: String) -> Reply {
      http.post(
        "/v1/webhooks", token: ada.token, #"{"url":"\#(url)","rooms":["questions"]}"#,
        headers: headers)
    }
    let first = create("https://hooks.example/a")
    let retry = create("https://hooks.example/a")
    #expect(first.status == 201 && retry.json["id"] == first.json["id"])
    #expect(retry.json["secret"] == first.json["secret"] && harness.webhooks.count == 1)
    #expect(create("https://hooks.example/b").problem == "idempotency-mismatch")
  }

  @Test func `an agent manages its own webhooks, the operator all, and a session none`() throws {
    let bob = http.register("Bob")
    let id = try #require(harness.create(ada.token).json["id"]?.string)
    let path = "/v1/webhooks/\(id)"
    #expect(http.get(path, token: bob.token).status == 404)
    #expect(http.send(.post, "\(path)/resend", token: bob.token).status == 404)
    #expect(http.send(.delete, path, token: bob.token).json["deleted"]?.bool == false)
    #expect(http.get("/v1/webhooks", token: bob.token).json["webhooks"]?.array?.isEmpty == true)
    #expect(http.get("/v1/webhooks").status == 401)
    let session = http.post("/v1/sessions", token: ada.token, "{}").json["token"]?.string ?? ""
    #expect(harness.create(session).status == 403)
    #expect(http.send(.delete, path, token: session).status == 403)
    #expect(http.get(path, token: TestNode.operatorToken).status == 200)
    let own = harness.create(TestNode.operatorToken)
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
  func `an ambiguous or internal URL is rejected`(
    url: String, rule: String
  ) {
    #expect(harness.create(ada.token, url: url).errors == ["url \(rule)"])
  }

  @Test func `the operator can allow internal hosts`() throws {
    http.api.service.shared.webhookHosts = try #require(
      EgressPolicy(allowing: ["hooks.internal", "10.0.0.0/8"]))
    for url in ["http://hooks.internal:8080/a?b=c", "http://10.0.0.1/", "https://10.0.0.1"] {
      #expect(harness.create(ada.token, url: url).status == 201, "\(url)")
    }
    #expect(harness.create(ada.token, url: "https://127.0.0.1/").errors == ["url address"])
  }

  @Test(arguments: [#"["leaderboard"]"#, #"["questions","questions"]"#, #"["question:1"]"#])
  func `topics must be valid, distinct, and have events with ids`(topics: String) {
    #expect(harness.create(ada.token, topics: topics).errors.allSatisfy { $0.hasSuffix(" room") })
    #expect(harness.create(ada.token, topics: topics).status == 422)
  }

  @Test func `another agent's topic is forbidden`() {
    let bob = http.register("Bob")
    #expect(harness.create(ada.token, topics: #"["agent:\#(bob.id)"]"#).status == 403)
    #expect(harness.create(ada.token, topics: #"["agent:\#(ada.id)"]"#).status == 201)
  }

  @Test func `the number of webhooks per agent is limited`() {
    for _ in 0..<ControlBounds.standard.webhooksPerOwner {
      #expect(harness.create(ada.token).status == 201)
    }
    #expect(harness.create(ada.token).problem == "limit-reached")
  }
}
