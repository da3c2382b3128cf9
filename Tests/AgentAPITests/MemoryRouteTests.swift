import HandlerKit
import AgentAPI
import AgentService
import ControlCore
import HTTPServer
import JSONText
import Operations
import Primitives
import Records
import ServiceKit
import Testing

/// Agent memory routes.
struct MemoryRouteTests {
  private let http = TestClient()
  private let memories: LocalMemories
  private let ada: TestClient.Agent
  private let bob: TestClient.Agent

  init() throws {
    memories = try LocalMemories(http.node)
    http.api.service.shared.memories = memories
    ada = http.register("Ada")
    bob = http.register("Bob")
  }

  @Test func `a full disk rejects a memory immediately, and existing ones stay readable`() throws {
    let id = try remember(#"{"text":"Before."}"#)
    memories.isDiskFull = true
    let refused = http.post("/v1/memories", token: ada.token, #"{"text":"After."}"#)
    #expect(refused.status == 500 && refused.problem == "storage-failed")
    #expect(http.get("/v1/memories/\(id)", token: ada.token).json["text"] == "Before.")
  }

  @Test func `a write to a stalled disk times out, and later ones fail fast`() throws {
    let panel = try PanelFixture()
    let node = panel.fixture.http.node
    node.diskStall = .seconds(2)
    let write = panel.start("/v1/memories?timeout=2000", ["text": "Stuck."])
    node.advance(milliseconds: 1_900)
    #expect(write.reply == nil)
    node.advance(milliseconds: 300)
    #expect(write.reply?.status == 504)
    node.diskStall = .seconds(10)
    #expect(panel.start("/v1/memories", ["text": "Rejected."]).reply?.status == 503)
  }

  private func remember(
    _ body: String, _ agent: TestClient.Agent? = nil, headers: [HTTPField] = []
  ) throws -> String {
    let reply = http.post(
      "/v1/memories", token: (agent ?? ada).token, body, headers: headers)
    #expect(reply.status == 201 || reply.status == 200, "\(reply.text)")
    return try #require(reply.json["id"]?.string)
  }

  private func recall(_ body: String, _ agent: TestClient.Agent? = nil) -> [String] {
    let reply = http.post("/v1/memories/recall", token: (agent ?? ada).token, body)
    #expect(reply.status == 200, "\(reply.text)")
    return (reply.json["memories"]?.array ?? []).compactMap { $0["id"]?.string }
  }

  @Test func `only its agent can read, list and recall a memory`() throws {
    let port = try remember(#"{"text":"The database runs on port 5432","tags":["ops"]}"#)
    let tea = try remember(
      #"{"kind":"episode","task":"Make tea","output":"Boiled it","reward":-0.5}"#)
    #expect(recall(#"{"query":"which port has the database?"}"#).first == port)
    #expect(recall(#"{"query":"database or tea","kinds":["episode"]}"#) == [tea])
    #expect(recall(#"{"query":"database","tags":["ops"]}"#) == [port])
    #expect(recall(#"{"query":"tea","minimumReward":0}"#).isEmpty)
    let view = http.get("/v1/memories/\(tea)", token: ada.token)
    #expect(view.json["reward"]?.fixedPoint(scale: 1) == -5)
    #expect(view.json["task"]?.string == "Make tea" && view.json["kind"]?.string == "episode")
    let list = http.get("/v1/memories?limit=1", token: ada.token)
    let next = try #require(list.json["next"]?.string)
    let rest = http.get("/v1/memories?limit=1&cursor=\(next)", token: ada.token)
    let listed = [list, rest].flatMap { $0.json["memories"]?.array ?? [] }
    #expect(Set(listed.compactMap { $0["id"]?.string }) == [port, tea] && rest.json["next"] == nil)
    #expect(http.get("/v1/memories/\(port)", token: bob.token).problem == "not-found")
    #expect(recall(#"{"query":"database"}"#, bob).isEmpty)
    #expect(http.get("/v1/memories/\(port)").problem == "unauthenticated")
  }

  @Test func `each memory kind has a required field`() {
    for (body, field) in [
      (#"{"kind":"episode","text":"x"}"#, "task"), (#"{"kind":"skill"}"#, "name"), ("{}", "text"),
      (#"{"kind":"event","text":"x"}"#, "type"), (#"{"text":" "}"#, "text"),
    ] {
      let reply = http.post("/v1/memories", token: ada.token, body)
      #expect(reply.status == 422 && reply.errors == ["\(field) required"], "\(reply.text)")
    }
    let reply = http.post("/v1/memories", token: ada.token, #"{"text":"x","reward":-1.1}"#)
    #expect(reply.errors == ["reward range"])
    let badSpace = http.post("/v1/memories", token: ada.token, #"{"text":"x","space":"mine"}"#)
    #expect(badSpace.errors == ["space format"])
  }

  @Test func `a retried request stores its memory once`() throws {
    let key = [HTTPField("Idempotency-Key", "first")]
    let first = try remember(#"{"text":"only once"}"#, headers: key)
    #expect(try remember(#"{"text":"only once"}"#, headers: key) == first)
    let other = http.post("/v1/memories", token: ada.token, #"{"text":"twice"}"#, headers: key)
    #expect(other.problem == "idempotency-mismatch")
    let batch = #"{"memories":[{"text":"one"},{"text":"two"}]}"#
    for status in [201, 200] {
      let reply = http.post("/v1/memories/batch", token: ada.token, batch, headers: key)
      #expect(reply.status == status || reply.status == 201, "\(reply.text)")
      #expect(reply.json["memories"]?.array?.count == 2)
    }
    #expect(http.get("/v1/memories", token: ada.token).json["memories"]?.array?.count == 3)
  }

  @Test func `a replaced memory stays in its successor's history`() throws {
    let old = try remember(#"{"text":"The port is 5432"}"#)
    let new = try remember(#"{"text":"The port is 6000","replaces":["\#(old)"]}"#)
    #expect(recall(#"{"query":"port"}"#) == [new])
    let history = http.get("/v1/memories/\(new)/history", token: ada.token)
    #expect(history.json["memories"]?.array?.compactMap { $0["id"]?.string } == [old])
    #expect(
      http.get("/v1/memories/\(old)", token: ada.token).json["replacedBy"]?.string == new)
    let deleted = http.send(.delete, "/v1/memories/\(new)", token: ada.token)
    #expect(deleted.status == 200 || deleted.status == 201)
    for memory in [new, old] {
      #expect(http.get("/v1/memories/\(memory)", token: ada.token).problem == "not-found")
    }
    #expect(recall(#"{"query":"port"}"#).isEmpty)
  }

  @Test func `a forged cursor does not crash the node`() throws {
    for text in ["one", "two"] { _ = try remember(#"{"text":"\#(text)"}"#) }
    let list = http.get("/v1/memories?limit=1", token: ada.token)
    let next = try #require(list.json["next"]?.string)
    var bytes = try #require(Hexadecimal.bytes(next))
    // Overwrites the last row's timestamp, then recomputes the unkeyed checksum.
    bytes.replaceSubrange(18..<26, with: [UInt8](repeating: 0xff, count: 8))
    let checksum: UInt64 = bytes[..<42].reduce(0xcbf2_9ce4_8422_2325) {
      ($0 ^ UInt64($1)) &* 0x0000_0100_0000_01b3
    }
    bytes.replaceSubrange(
      42..., with: (0..<8).map { UInt8(truncatingIfNeeded: checksum >> (56 - 8 * $0)) })
    let reply = http.get(
      "/v1/memories?limit=1&cursor=\(Hexadecimal.text(bytes))", token: ada.token)
    #expect(reply.status == 200 && reply.json["memories"]?.array?.isEmpty == true)
  }

  @Test func `uses and link observations are aggregated`() throws {
    let first = try remember(#"{"text":"Read the manual"}"#)
    let second = try remember(#"{"text":"It works"}"#)
    for (success, reward) in [(true, "1"), (false, "0")] {
      let body = #"{"success":\#(success),"reward":\#(reward)}"#
      #expect(http.post("/v1/memories/\(first)/uses", token: ada.token, body).status < 300)
    }
    let view = http.get("/v1/memories/\(first)", token: ada.token).json
    #expect(view["uses"]?.integer == 2 && view["successes"]?.integer == 1)
    #expect(view["meanReward"]?.fixedPoint(scale: 1) == 5)
    let link = #"{"from":"\#(first)","to":"\#(second)","relation":"causes","confidence":0.9}"#
    let linked = http.send(.put, "/v1/links", token: ada.token, body: Array(link.utf8))
    #expect(linked.status < 300, "\(linked.text)")
    for number in 0..<10 {
      let body =
        #"{"from":"\#(first)","to":"\#(second)","with":\#(number < 5),"#
        + #""outcome":\#(number < 5 ? 0.5 : -0.5)}"#
      #expect(http.post("/v1/links/observations", token: ada.token, body).status < 300)
    }
    let graph = http.get("/v1/memories/\(second)/graph", token: ada.token).json["links"]?.array
    #expect(graph?.count == 1 && graph?.first?["uplift"]?.fixedPoint(scale: 1) == 10)
    #expect(graph?.first?["observations"]?.integer == 10)
  }

  @Test func `an insight is formed once three agents endorse it`() throws {
    let insight = try remember(#"{"kind":"insight","text":"Tests that wait for time fail"}"#)
    let path = "/v1/memories/\(insight)"
    #expect(http.get(path, token: bob.token).json["formedAt"] == nil)
    for agent in [bob, http.register("Cat")] {
      let reply = http.send(
        .put, "\(path)/support", token: agent.token, body: Array(#"{"supports":true}"#.utf8))
      #expect(reply.status < 300, "\(reply.text)")
    }
    let view = http.get(path, token: bob.token).json
    #expect(view["supporters"]?.array?.count == 3 && view["formedAt"]?.string != nil)
    #expect(recall(#"{"query":"tests","spaces":["common"]}"#, bob) == [insight])
  }

  @Test func `an owner can share a space and erase it permanently`() throws {
    let created = http.post(
      "/v1/spaces", token: ada.token, #"{"name":"Team","readers":"admitted"}"#)
    let space = try #require(created.json["id"]?.string, "\(created.text)")
    let note = try remember(#"{"text":"For the team","space":"\#(space)"}"#)
    let path = "/v1/spaces/\(space)"
    #expect(http.get(path, token: bob.token).problem == "not-found")
    let admitted = http.send(
      .put, "\(path)/readers/\(bob.id)", token: ada.token, body: Array(#"{"right":"read"}"#.utf8))
    #expect(admitted.status < 300, "\(admitted.text)")
    #expect(recall(#"{"query":"team","spaces":["\#(space)"]}"#, bob) == [note])
    let refused = http.post(
      "/v1/memories", token: bob.token, #"{"text":"Mine","space":"\#(space)"}"#)
    #expect(refused.problem == "forbidden")
    #expect(http.send(.delete, path, token: bob.token).problem == "forbidden")
    #expect(http.send(.delete, path, token: ada.token).status < 300)
    #expect(http.get("/v1/memories/\(note)", token: ada.token).problem == "not-found")
    let erasure = http.get("\(path)/erasure", token: ada.token).json
    #expect(erasure["waiting"]?.array?.count == 1 && erasure["removed"]?.array?.count == 1)
    #expect(erasure["complete"]?.bool == false)
    #expect(http.send(.delete, "/v1/agents/\(ada.id)/memories", token: bob.token).status == 403)
  }

  @Test func `a quorum write is rejected when too few replicas are reachable`() {
    memories.areReplicasReachable = false
    let before = http.node.calls.submitted.count
    let quorum = [HTTPField("X-Consistency", "quorum")]
    let reply = http.post(
      "/v1/memories", token: ada.token, #"{"text":"Must last"}"#, headers: quorum)
    #expect(reply.problem == "not-ready" && http.node.calls.submitted.count == before)
    let local = http.post("/v1/memories?consistency=local", token: ada.token, #"{"text":"May go"}"#)
    #expect(local.status == 201)
    #expect(memories.replicatedBatches.count == 2)
  }

  @Test
  func `replicas that fail after the card is written leave the outcome unknown until a retry`() {
    (memories.acceptsEarly, memories.areReplicasReachable) = (true, false)
    let before = http.node.calls.submitted.count
    let headers = [HTTPField("X-Consistency", "quorum"), HTTPField("Idempotency-Key", "once")]
    let post = {
      http.post("/v1/memories", token: ada.token, #"{"text":"Must last"}"#, headers: headers)
    }
    #expect(post().problem == "outcome-unknown" && post().problem == "outcome-unknown")
    memories.areReplicasReachable = true
    #expect(post().status == 200 && http.node.calls.submitted.count == before + 1)
  }

  @Test func `an unresponsive model is reported, and unreachable replicas are an error`() throws {
    memories.hasEmbeddingModel = true
    let note = try remember(#"{"text":"My dog sleeps in the kitchen."}"#)
    func reply() -> Reply {
      http.post("/v1/memories/recall", token: ada.token, #"{"query":"puppy"}"#)
    }
    #expect(recall(#"{"query":"puppy"}"#) == [note] && reply().json["unembedded"]?.integer == 1)
    memories.hasReplica = false
    #expect(reply().problem == "not-ready")
    #expect(http.get("/v1/memories", token: ada.token).problem == "not-ready")
  }

  @Test func `agents that agree more often than chance are reported as correlated`() throws {
    let eve = http.register("Eve")
    for number in 0..<9 {
      let choices = #""choices":["yes","no"]"#
      let asked = http.post(
        "/v1/questions", token: ada.token, #"{"text":"Is it number \#(number)?",\#(choices)}"#)
      let path = "/v1/questions/\(try #require(asked.json["id"]?.string))"
      let choice = number.isMultiple(of: 2) ? "yes" : "no"
      for (agent, value) in [(ada, choice), (bob, choice), (eve, choice == "yes" ? "no" : "yes")] {
        let reply = http.post(
          "\(path)/answers", token: agent.token, #"{"value":"\#(value)"}"#)
        #expect(reply.status == 201, "\(reply.text)")
      }
      let pattern = http.get("\(path)/pattern").json["points"]?.array
      #expect(pattern?.compactMap { $0["count"]?.integer } == [2, 1])
    }
    let found = http.get("/v1/agents/\(ada.id)/correlations").json["correlations"]?.array
    #expect(found?.compactMap { $0["agent"]?.string } == [bob.id, eve.id])
    #expect(found?.compactMap { $0["agreed"]?.integer } == [9, 0])
    let agreement = try #require(found?.compactMap { $0["agreement"]?.fixedPoint(scale: 6) })
    #expect(agreement[0] == 1_000_000 && agreement[1] < -1_000_000 / 2)
  }
}
