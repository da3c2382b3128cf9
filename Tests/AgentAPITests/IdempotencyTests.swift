import SwarmBackend
import AgentService
import ControlCore
import HTTPServer
import JSONText
import Operations
import Primitives
import Records
import Testing

/// Retries with an `Idempotency-Key`, on every route that changes something.
struct IdempotencyTests {
  /// Routes other than GET that store nothing, with a request for each.
  private static let readOnly = [
    "recall": ("/v1/memories/recall", #"{"query":"tea"}"#), "createSession": ("/v1/sessions", "{}"),

    "injectFaults": ("/v1/control/faults", #"{"holder":"drill","seconds":1}"#),
  ]
  /// Routes whose effect is at one node, so that the retry goes to the same service.
  private static let nodeLocal = ["transferLeadership"]
  /// Fields that tell a replay from the first response, or describe the present.
  private static let varying: [String: Set<String>] = [
    "submitAnswers": ["status", "accepted"], "putRecord": ["context"], "deleteRecord": ["context"],
  ]

  /// Those of swarms need real nodes: `Tests/Clients/swarms.py` retries each of them.
  private static let writes = TestClient.contract.operations.filter { $0.method != "get" }
    .filter {
      !["/v1/swarms", "/v1/outbox", "/v1/inbox", "/v1/pool"].contains(where: $0.template.hasPrefix)
    }
    .compactMap { $0.value["operationId"]?.string }.filter { readOnly[$0] == nil }

  /// Everything that a request can change.
  private func state(_ scene: MemoryScene) -> [Int] {
    let node = scene.http.node
    return [
      node.calls.submitted.count, Int(node.control.state.revision), node.control.transfers.count,
      Set(node.calls.ticketRequests.map { $0.idempotencyKey ?? "none" }).count,
      node.calls.ticketRequests.count { $0.idempotencyKey == nil },
    ]
  }

  @Test func `every route but GET takes the header if it stores anything`() {
    var names: Set<String> = []
    for operation in TestClient.contract.operations where operation.method != "get" {
      let name = operation.value["operationId"]?.string ?? ""
      let takesKey = operation.value["parameters"]?.array?.contains {
        $0["name"] == "Idempotency-Key"
      }
      #expect(takesKey == (Self.readOnly[name] == nil), "\(name)")
      names.insert(name)
    }
    #expect(Set(IdempotencyRows.all.keys).union(Self.readOnly.keys).subtracting(names) == [])
  }

  @Test(arguments: writes)
  func `a late retry gets the first result and changes nothing`(name: String) throws {
    let scene = try MemoryScene(
      finalizes: IdempotencyRows.panels[name] != nil || name.hasSuffix("Exporter"))
    let write = try IdempotencyRows.all[name]?(scene) ?? scene.sampleWrite(name)
    #expect(TestClient.contract.operation(write.method, write.path)?["operationId"]?.string == name)
    let before = state(scene)
    let first = scene.send(write.method, write.path, write.body, token: write.token, key: "one")
    try #require(first.status < 300, "\(first.text)")
    #expect(state(scene) != before)
    write.meanwhile()
    if !Self.nodeLocal.contains(name) { scene.restart() }
    let after = state(scene)
    let retry = scene.send(write.method, write.path, write.body, token: write.token, key: "one")
    #expect(retry.status < 300 && retry.json["replayed"] != .bool(false), "\(retry.text)")
    #expect(state(scene) == after)
    let varying = (Self.varying[name] ?? []).union(["replayed"])
    #expect(retry.json.without(varying) == first.json.without(varying))
  }

  @Test(arguments: readOnly.keys.sorted())
  func `a route without the header stores nothing`(name: String) throws {
    let scene = try MemoryScene()
    let (path, body) = try #require(Self.readOnly[name])
    let before = state(scene)
    let isOperators = name == "injectFaults"
    scene.must(
      isOperators ? .put : .post, path, body, token: isOperators ? TestNode.operatorToken : nil)
    #expect(state(scene) == before)
  }

  @Test func `a key is refused with another body, however the same one is laid out`() throws {
    let scene = try MemoryScene()
    let path = "/v1/memories/\(scene.remember("Tea"))/uses"
    #expect(scene.send(.post, path, #"{"success":true,"reward":1}"#, key: "k").status == 201)
    #expect(scene.send(.post, path, #"{ "reward": 1, "success": true }"#, key: "k").status == 200)
    let other = scene.send(.post, path, #"{"success":false}"#, key: "k")
    #expect(other.problem == "idempotency-mismatch")
    #expect(scene.send(.post, "/v1/memories", #"{"text":"A"}"#, key: "k").status == 201)
    let elsewhere = scene.send(.post, "/v1/memories", #"{"text":"A","space":"common"}"#, key: "k")
    #expect(elsewhere.problem == "idempotency-mismatch")
  }

  @Test func `a key belongs to its agent and to what the path names`() throws {
    let scene = try MemoryScene()
    for agent in [scene.ada, scene.ada, scene.bob] {
      let path = "/v1/memories/\(scene.remember("Tea", token: agent.token))"
      #expect(scene.send(.delete, path, token: agent.token, key: "k").status == 201)
      #expect(scene.send(.get, path, token: agent.token).status == 404)
    }
  }

  @Test func `requests with one key that meet are written once`() throws {
    let scene = try MemoryScene()
    scene.remember("Tea")
    let count = scene.http.node.calls.submitted.count
    let sent = (0..<3).map { _ in
      scene.http.start(
        .delete, "/v1/agents/me/memories", token: scene.ada.token,
        headers: [HTTPField("Idempotency-Key", "k")])
    }
    while scene.http.node.hasPending { scene.http.node.runNext() }
    #expect(sent.compactMap { $0.reply?.status }.sorted() == [200, 200, 201])
    #expect(scene.http.node.calls.submitted.count == count + 1)
  }

  @Test func `a retry after an unknown outcome waits for the first write`() throws {
    let scene = try MemoryScene()
    let path = "/v1/memories/\(scene.remember("Tea"))?consistency=quorum"
    scene.http.node.withholdsQuorum = true
    let first = scene.send(.delete, path, key: "k")
    #expect(first.status == 504 && first.json["operations"]?.array?.count == 1)
    scene.http.node.withholdsQuorum = false
    let retry = scene.send(.delete, path, key: "k")
    #expect(retry.status == 200 && retry.json["operations"] == first.json["operations"])
    #expect(retry.json["consistency"]?["reached"] == "quorum")
  }

  @Test func `an erasure that found nothing erases nothing later`() throws {
    let scene = try MemoryScene()
    #expect(scene.send(.delete, "/v1/agents/me/memories", key: "k").status == 404)
    let memory = scene.remember("Lisbon")
    #expect(scene.send(.delete, "/v1/agents/me/memories", key: "k").status == 404)
    scene.must(.get, "/v1/memories/\(memory)")
  }

  @Test func `a retry does not bring back a deleted webhook`() throws {
    let scene = try MemoryScene()
    let body = #"{"url":"https://hooks.example/a","rooms":["questions"]}"#
    let id = try #require(scene.send(.post, "/v1/webhooks", body, key: "k").json["id"]?.string)
    scene.must(.delete, "/v1/webhooks/\(id)")
    #expect(scene.send(.post, "/v1/webhooks", body, key: "k").status == 404)
    #expect(scene.http.node.control.state.webhooks.isEmpty)
  }

  @Test func `nothing is recorded before protocol version 7`() throws {
    let scene = try MemoryScene(rules: 6)
    #expect(scene.send(.delete, "/v1/memories/\(scene.remember("Tea"))", key: "k").status == 201)
    #expect(scene.http.node.calls.submitted.joined().allSatisfy { $0.protocolVersion <= 6 })
  }
}
