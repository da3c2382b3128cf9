import AgentAPI
import HTTPServer
import JSONText
import Primitives
import Records
import ServiceKit
import Testing

/// A node at the latest protocol version with a caller of every kind.
final class AccessFixture {
  /// The kinds of caller, ordered so that no caller's requests can revoke the token of a later one.
  enum Caller: CaseIterable {
    case anonymous, unknown, endedSession, replacedKey, suspended, session, agent, operator_
  }

  let harness = SocketHarness(usesNodeFeed: true)
  let http: TestClient
  let ada: TestClient.Agent
  private(set) var tokens: [Caller: String] = [:]

  init(isClosed: Bool) {
    http = TestClient(over: harness.node, api: harness.api)
    ada = http.register("Ada", capabilities: #"["ask","answer","resolve"]"#)
    let (bob, eve) = (http.register("Bob"), http.register("Eve"))
    tokens = [
      .unknown: "so_nobody", .endedSession: session(of: bob), .replacedKey: bob.token,
      .suspended: eve.token, .session: session(of: ada), .agent: ada.token,
      .operator_: TestNode.operatorToken,
    ]
    #expect(http.post("/v1/agents/me/key", token: bob.token, "{}").status == 201)
    suspend(eve)
    guard isClosed else { return }
    for (name, value) in [("registration", "operator"), ("reads", "token"), ("keys", "owned")] {
      #expect(set(name, value).status == 200)
    }
  }

  func session(of agent: TestClient.Agent, _ body: String = "{}") -> String {
    http.post("/v1/sessions", token: agent.token, body).json["token"]?.string ?? ""
  }

  @discardableResult
  func put(_ path: String, _ body: String, token: String = TestNode.operatorToken) -> Reply {
    http.send(.put, path, token: token, body: Array(body.utf8))
  }

  @discardableResult
  func set(_ name: String, _ value: String) -> Reply {
    put("/v1/settings/\(name)", #"{"value":"\#(value)"}"#)
  }

  func suspend(_ agent: TestClient.Agent, _ isSuspended: Bool = true) {
    let reply = put("/v1/agents/\(agent.id)/suspension", #"{"suspended":\#(isSuspended)}"#)
    #expect(reply.status == 200, "\(reply.text)")
  }

  /// Opens a WebSocket, sends messages, and returns the handshake once the node has responded.
  func exchange(_ messages: [JSONValue], token: String? = nil) throws -> SocketHarness.Handshake {
    let handshake = try harness.open(
      token.map { [HTTPField("Authorization", "Bearer \($0)")] } ?? [])
    guard let socket = handshake.socket else { return handshake }
    for message in messages { handshake.session?.received(message.compact) }
    harness.settle(socket)
    return handshake
  }
}

extension JSONValue {
  /// A value that this OpenAPI schema accepts, with only its required fields.
  var sample: JSONValue {
    if let first = self["enum"]?.array?.first ?? self["anyOf"]?.array?.first?.sample {
      return first
    }
    switch self["type"]?.string {
    case "integer", "number": return self["minimum"] ?? .integer(1)
    case "boolean": return .bool(true)
    case "array": return .array([self["items"]?.sample ?? .null])
    case "object":
      let names = self["required"]?.array?.compactMap(\.string) ?? []
      return .object(
        names.map { JSONMember(key: $0, value: self["properties"]?[$0]?.sample ?? .null) })
    default:
      return self["format"] == "uuid" || self["maxLength"] == nil
        ? "0198c0de-0000-7000-8000-00000000000f" : "questions"
    }
  }
}
