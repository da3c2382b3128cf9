import SwarmBackend
import HandlerKit
import AgentAPI
import AgentService
import ControlService
import HTTPServer
import JSONText
import Operations
import Primitives
import Records
import Testing

/// A node with `readOnly`, over each protocol.
struct ReadOnlyTests {
  private let http = TestClient()
  private let memories: LocalMemories
  private let ada: TestClient.Agent

  init() throws {
    memories = try LocalMemories(http.node)
    http.api.service.shared.memories = memories
    ada = http.register("Ada")
    http.post("/v1/memories", token: ada.token, #"{"text":"She plays the cello."}"#)
    http.api.service.isReadOnly = true
  }

  @Test func `lane and control plane writes get 421 with a list of other nodes`() {
    http.node.host.extraMembers = [(1, "edge", true), (2, "voter", false), (3, "learner", true)]
      .map {
        (number: UInt64, role: String, isReachable: Bool) in
        MemberStatus(
          node: NodeID(key: Digest(words: number, 9, 9, 9)), name: role, role: role,
          transportAddress: "",
          apiAddress: "http://\(role)", isReachable: isReachable, view: nil, incarnation: nil,
          votes: false,
          isLeader: false)
      }
    let replies = [
      http.post("/v1/questions", token: ada.token, #"{"text":"Is it raining today?"}"#),
      http.post("/v1/memories", token: ada.token, #"{"text":"Another."}"#),
      http.send(.put, "/v1/kv/a", token: ada.token, body: Array(#"{"value":"1"}"#.utf8)),
      http.send(.delete, "/v1/agents/me/memories", token: ada.token),
    ]
    for reply in replies {
      #expect(reply.status == 421 && reply.problem == "read-only", "\(reply.text)")
      #expect(reply.json["nodes"] == ["http://learner", "http://edge", "http://voter"])
    }
    #expect(http.get("/v1/questions").json["questions"]?.array?.isEmpty == true)
  }

  @Test func `reads that use POST are served`() {
    let recall = http.post("/v1/memories/recall", token: ada.token, #"{"query":"cello"}"#)
    #expect(recall.status == 200 && recall.text.contains("She plays the cello."))
    #expect(http.post("/v1/sessions", token: ada.token, "{}").status == 201)
  }

  @Test func `GraphQL and MCP reject writes and serve reads`() throws {
    let mutation = http.query(
      #"mutation { postQuestion(body: {text: "Is it raining today?"}) { id } }"#, token: ada.token)
    #expect(String(decoding: mutation.compact, as: UTF8.self).contains("read-only"))
    #expect(http.query("{ questions { nodes { id } } }")["errors"] == nil)
    let client = MCPClient(http: http, token: ada.token)
    let write = try client.call("remember", ["text": "Another."])
    #expect(write.result["structuredContent"]?["status"]?.integer == 421)
    #expect(try client.call("recall", ["query": "cello"]).text.contains("cello"))
  }
}
