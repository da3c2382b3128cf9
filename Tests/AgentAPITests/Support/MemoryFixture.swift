import HandlerKit
import AgentAPI
import AgentService
import HTTPServer
import JSONText
import Primitives
import Records
import Testing

/// A node that stores memories, with two agents.
final class MemoryFixture {
  private(set) var http: TestClient
  let memories: LocalMemories
  let ada: TestClient.Agent
  let bob: TestClient.Agent

  convenience init(
    protocolVersion: UInt16 = ProtocolVersion.latest, finalizes: Bool = false
  ) throws {
    try self.init(over: TestNode(finalizes: finalizes, protocolVersion: protocolVersion))
  }

  /// Registers Bob, and Ada unless the node has her already.
  init(over node: TestNode, ada registered: TestClient.Agent? = nil) throws {
    http = TestClient(over: node, finality: true)
    memories = try LocalMemories(http.node)
    http.api.service.shared.memories = memories
    ada = registered ?? http.register("Ada", capabilities: #"["ask","answer","resolve"]"#)
    bob = http.register("Bob")
  }

  /// Replaces the service with one that has only the stored state, as after a restart or on another
  /// node.
  func restart() {
    http = TestClient(over: http.node, finality: true)
    http.api.service.shared.memories = memories
  }

  /// Sends a request a millisecond after the last, as Ada unless another token is given.
  func send(
    _ method: HTTPMethod, _ path: String, _ body: String? = nil, token: String? = nil,
    key: String? = nil
  ) -> Reply {
    http.node.wallMilliseconds += 1
    return http.send(
      method, path, token: token ?? ada.token, body: body.map { Array($0.utf8) },
      headers: key.map { [HTTPField("Idempotency-Key", $0)] } ?? [])
  }

  /// Sends a request that must succeed.
  @discardableResult
  func must(
    _ method: HTTPMethod, _ path: String, _ body: String? = nil, token: String? = nil,
    location: SourceLocation = #_sourceLocation
  ) -> JSONValue {
    let reply = send(method, path, body, token: token)
    #expect(reply.status < 300, "\(path): \(reply.text)", sourceLocation: location)
    return reply.json
  }

  /// Creates a resource and returns its id.
  @discardableResult
  func create(
    _ path: String, _ body: String, token: String? = nil,
    location: SourceLocation = #_sourceLocation
  ) -> String {
    must(.post, path, body, token: token, location: location)["id"]?.string ?? ""
  }

  /// Stores a fact. Each of `extraFields` must be preceded by a comma.
  @discardableResult
  func remember(
    _ text: String, _ extraFields: String = "", token: String? = nil,
    location: SourceLocation = #_sourceLocation
  ) -> String {
    create("/v1/memories", #"{"text":"\#(text)"\#(extraFields)}"#, token: token, location: location)
  }
}

extension JSONValue {
  /// Returns the value without the named fields, at any depth.
  func without(_ names: Set<String>) -> JSONValue {
    if let array { return .array(array.map { $0.without(names) }) }
    guard let object else { return self }
    return .object(
      object.filter { !names.contains($0.key) }.map {
        JSONMember(key: $0.key, value: $0.value.without(names))
      })
  }
}

extension MemoryFixture {
  /// Returns the texts that a recall finds. Each of `extraFields` must be preceded by a comma.
  func recalled(_ query: String, _ extraFields: String = "", token: String? = nil) -> [String] {
    must(.post, "/v1/memories/recall", #"{"query":"\#(query)"\#(extraFields)}"#, token: token).texts
  }

  /// Returns the texts on all pages of the memory list.
  func listed(_ query: String = "limit=7", token: String? = nil) -> [String] {
    var page = must(.get, "/v1/memories?\(query)", token: token)
    var texts = page.texts
    while let next = page["next"]?.string {
      page = must(.get, "/v1/memories?\(query)&cursor=\(next)", token: token)
      texts += page.texts
    }
    return texts
  }

  /// Stores a batch with one memory per number, whose JSON fields `fields` returns.
  func rememberMany(_ numbers: Range<Int>, _ fields: (Int) -> String) {
    let list = numbers.map { "{\(fields($0))}" }.joined(separator: ",")
    must(.post, "/v1/memories/batch", #"{"memories":[\#(list)]}"#)
  }
}

extension JSONValue {
  /// The texts of the memories in a response.
  var texts: [String] { (self["memories"]?.array ?? []).compactMap { $0["text"]?.string } }
}
