import ServiceKit
import AgentAPI
import AgentService
import ControlCore
import HTTPServer
import JSONText
import Operations
import Primitives
import Records
import Testing

/// Keys, suspension, ownership, restricted sessions and the audit log.
struct AccessTests {
  private let fixture = AccessFixture(isClosed: false)
  private var http: TestClient { fixture.http }
  private var ada: TestClient.Agent { fixture.ada }

  @Test(arguments: [false, true])
  func `key rotation revokes the old key and its sessions but keeps the agent`(byOperator: Bool)
    throws
  {
    let session = fixture.session(of: ada)
    let token = byOperator ? TestNode.operatorToken : ada.token
    let reply = http.post("/v1/agents/\(ada.id)/key", token: token, "{}")
    let key = try #require(reply.json["apiKey"]?.string)
    #expect(reply.header("Cache-Control") == "no-store")
    #expect(http.get("/v1/agents/me", token: key).json["id"]?.string == ada.id)
    for old in [ada.token, session] { #expect(http.get("/v1/agents/me", token: old).status == 401) }
    // The old key cannot be reused.
    let reusedKey = #""apiKey":"\#(ada.token)""#
    #expect(http.post("/v1/agents/me/key", token: key, "{\(reusedKey)}").problem == "token-in-use")
    #expect(http.post("/v1/agents/register", #"{"name":"Mal",\#(reusedKey)}"#).status == 409)
  }

  @Test func `key rotation requires the agent's key or the operator, and rejects weak keys`() {
    let other = http.register("Cy")
    for token in [other.token, fixture.session(of: ada)] {
      #expect(http.post("/v1/agents/\(ada.id)/key", token: token, "{}").status == 403)
    }
    let weak = #"{"apiKey":"\#(String(repeating: "ab", count: 16))"}"#
    #expect(http.post("/v1/agents/me/key", token: ada.token, weak).errors == ["apiKey format"])
  }

  @Test func `credentials derived from the old key in a partition are revoked when it heals`()
    throws
  {
    // The attacker's partition has an earlier rotation by the operator, then rotates the key
    // itself.
    let admin = TestNode.operatorToken
    var stolen = http.post("/v1/agents/\(ada.id)/key", token: admin, "{}").json["apiKey"]?.string
    stolen = http.post("/v1/agents/me/key", token: stolen, "{}").json["apiKey"]?.string
    http.node.wallMilliseconds += 10_000
    let session = http.post("/v1/sessions", token: stolen, "{}").json["token"]?.string
    #expect(http.get("/v1/agents/me", token: session).status == 200)

    // The operator's partition has only the registration, and its session revocation is the earlier
    // one.
    let other = TestClient()
    other.node.wallMilliseconds = http.node.wallMilliseconds - 5_000
    other.node.receive(try #require(http.node.calls.submitted.first))
    let key = other.post("/v1/agents/\(ada.id)/key", token: admin, "{}").json["apiKey"]?.string
    http.node.receive(
      try #require(other.node.calls.submitted.last),
      at: HybridTime(milliseconds: other.node.wallMilliseconds, counter: 0))
    #expect(
      [key, stolen, session].map { http.get("/v1/agents/me", token: $0).status } == [200, 401, 401])
  }

  @Test func `a suspension is reported and can be lifted`() {
    fixture.suspend(ada)
    #expect(http.get("/v1/agents/\(ada.id)").json["suspended"]?.bool == true)
    fixture.suspend(ada, false)
    #expect(http.get("/v1/agents/me", token: ada.token).json["suspended"] == nil)
  }

  @Test func `keys stay owned while a rebuilt ledger is at an old protocol version`() {
    let bob = http.register("Bo").token
    fixture.set("keys", "owned")
    http.node.replayedVersion = 1
    fixture.put("/v1/kv/a", #"{"value":"secret"}"#, token: ada.token)
    #expect(fixture.put("/v1/kv/a", #"{"value":"x"}"#, token: bob).status == 403)
    http.node.replayedVersion = nil
    #expect(http.get("/v1/kv/a", token: ada.token).json["value"] == "secret")
  }

  @Test func `owned keys and leases belong to their creator, even if older than the setting`() {
    let bob = http.register("Bo").token
    let lease = http.post("/v1/leases", token: ada.token, #"{"ttlMilliseconds":9000}"#).json[
      "lease"]
    let number = lease?.integer ?? 0
    fixture.put("/v1/kv/a", #"{"value":"secret"}"#, token: ada.token)
    #expect(http.post("/v1/locks/l", token: ada.token, #"{"lease":\#(number)}"#).status == 200)
    #expect(http.get("/v1/kv/a", token: bob).json["value"] == "secret")
    fixture.set("keys", "owned")
    let watch = http.start(.get, "/v1/watch?after=0", token: bob).sink
    let refused = [
      http.get("/v1/kv/a", token: bob), fixture.put("/v1/kv/a", #"{"value":"x"}"#, token: bob),
      http.send(.delete, "/v1/kv/a", token: bob),
      http.send(.delete, "/v1/leases/\(number)", token: bob),
      http.send(.post, "/v1/leases/\(number)/keepalive", token: bob),
      http.send(.delete, "/v1/locks/l?lease=\(number)", token: bob),
      fixture.put("/v1/kv/b", #"{"value":"x","lease":\#(number)}"#, token: bob),
    ]
    #expect(refused.map(\.status) == Array(repeating: 403, count: refused.count))
    let listed = [http.get("/v1/kv", token: bob).json["entries"]?.array?.first]
    for entry in listed + [watch?.takeEvents().first?.data] {
      #expect(entry?["key"] == "a" && entry?["value"] == nil)
    }
    #expect(fixture.put("/v1/kv/a", #"{"value":"by the operator"}"#).status == 200)
    #expect(http.get("/v1/kv/a", token: ada.token).status == 403, "the key is the operator's now")
  }

  @Test(arguments: [#"["memory"]"#, #"["ask","answer","resolve","memory","state"]"#])
  func `a session restricted to capabilities cannot erase or share memories`(list: String) throws {
    let fixture = try MemoryFixture()
    fixture.remember("To be kept.")
    let token = fixture.must(.post, "/v1/sessions", #"{"capabilities":\#(list)}"#)["token"]?.string
    let requests: [(HTTPMethod, String, String?)] = [
      (.delete, "/v1/agents/me/memories", nil), (.delete, "/v1/spaces/own", nil),
      (.post, "/v1/memories/forget", #"{"kinds":["fact"]}"#),
      (.put, "/v1/spaces/own", #"{"name":"own","readers":"swarm"}"#),
      (.put, "/v1/spaces/own/readers/\(fixture.bob.id)", #"{"right":"read"}"#),
      (.post, "/v1/spaces", #"{"name":"new","readers":"swarm"}"#),
    ]
    for (method, path, body) in requests {
      #expect(fixture.send(method, path, body, token: token).status == 403, "\(path)")
    }
    #expect(fixture.listed(token: token) == ["To be kept."])
    let unrestricted = fixture.must(.post, "/v1/sessions", "{}")["token"]?.string
    fixture.must(.delete, "/v1/agents/me/memories", token: unrestricted)
  }

  @Test(arguments: ["session", "key", "suspension"])
  func `revoking credentials closes every stream before it delivers more events`(cause: String)
    throws
  {
    let token = cause == "session" ? fixture.session(of: ada) : ada.token
    let sinks = ["/v1/watch", "/v1/events?rooms=questions", "/v1/agents/me/questions/stream"].map {
      http.start(.get, $0, token: token).sink
    }
    let sockets = try ["questions", "agent:\(ada.id)"].map {
      try fixture.exchange([["type": "join", "room": .string($0)]], token: token)
    }
    switch cause {
    case "session": http.send(.delete, "/v1/sessions", token: ada.token)
    case "key": http.post("/v1/agents/me/key", token: ada.token, "{}")
    default: fixture.suspend(ada)
    }
    fixture.put("/v1/kv/late", #"{"value":"late"}"#)
    _ = http.ask(http.register("Cy"), "Is this too late?")
    http.node.advance(milliseconds: 4_000)
    for sink in sinks {
      #expect(sink?.isOpen == false && sink?.takeEvents().description.contains("late") == false)
    }
    #expect(sockets.map { $0.socket?.closeCode } == [4503, 4503])
  }

  @Test func `revoking credentials cancels a lock wait and dequeues it`() {
    let holder = http.register("Cy").token
    let leases = [holder, ada.token].map {
      http.post("/v1/leases", token: $0, #"{"ttlMilliseconds":90000}"#).json["lease"]?.integer ?? 0
    }
    http.post("/v1/locks/l", token: holder, #"{"lease":\#(leases[0])}"#)
    let body = #"{"lease":\#(leases[1]),"waitMilliseconds":10000}"#
    let waiting = http.start(.post, "/v1/locks/l", token: ada.token, body: Array(body.utf8))
    http.node.advance(milliseconds: 1)
    fixture.suspend(ada)
    http.send(.delete, "/v1/leases/\(leases[0])", token: holder)
    http.node.advance(milliseconds: 500)
    #expect(waiting.reply?.status == 403 && http.get("/v1/locks/l", token: holder).status == 404)
  }

  @Test func `restricting reads closes anonymous streams and rejects new subscriptions`() throws {
    let join: JSONValue = ["type": "join", "room": "questions"]
    let (sink, before) = (
      http.start(.get, "/v1/events?rooms=questions").sink, try fixture.exchange([join])
    )
    fixture.set("reads", "token")
    http.node.advance(milliseconds: 4_000)
    #expect(sink?.isOpen == false && before.socket?.closeCode == 4503)
    let response = try JSONValue.parse(try fixture.exchange([join]).socket?.texts.last ?? [])
    #expect(response["status"]?.integer == 401)
  }

  @Test func `a node's minimum access policy overrides the cluster setting`() {
    http.api.service.access.forcedSettings = [.reads]
    #expect(http.get("/v1/questions").status == 401)
    let settings = http.get("/v1/settings", token: TestNode.operatorToken).json
    #expect(settings["settings"]?["reads"] == "open" && settings["closedAtNode"] == ["reads"])
    #expect(fixture.set("reads", "open").errors == ["value conflict"])
  }

  @Test func `the rate limit covers keys and leases, but no keep-alive or deletion`() {
    fixture.put("/v1/settings/writesPerMinute", #"{"value":2}"#)
    let grant = { http.post("/v1/leases", token: ada.token, #"{"ttlMilliseconds":90000}"#) }
    let lease = grant().json["lease"]?.integer ?? 0
    let put = { fixture.put("/v1/kv/a", #"{"value":"x"}"#, token: ada.token).status }
    #expect([put(), put(), put(), grant().status] == [200, 200, 429, 429])
    #expect(http.send(.post, "/v1/leases/\(lease)/keepalive", token: ada.token).status == 200)
    #expect(http.send(.delete, "/v1/kv/a", token: ada.token).status == 200)
    http.node.advance(milliseconds: 60_000)
    #expect(put() == 200)
  }

  @Test func `the operator's changes are audited, without secrets`() {
    var actions: [String] = []
    http.api.service.onOperatorAction = {
      actions.append([$0.operation, $0.subject, $0.body, $0.outcome].joined(separator: " "))
    }
    fixture.set("keys", "owned")
    fixture.set("keys", "mine")
    _ = http.get("/v1/settings", token: TestNode.operatorToken)
    _ = http.ask(ada)
    let key = #"{"apiKey":"0123456789abcdefghijklmnopqrstuv"}"#
    http.post("/v1/agents/\(ada.id)/key", token: TestNode.operatorToken, key)
    #expect(
      actions == [
        #"putSetting keys {"value":"owned"} done"#, #"putSetting keys {"value":"mine"} invalid"#,
        "replaceKey \(ada.id)  done",
      ])
  }
}
