import HandlerKit
import AgentAPI
import AgentService
import HTTPServer
import JSONText
import Primitives
import Records
import Testing

/// A node at the latest protocol version that keeps memories, with two agents.
final class MemoryScene {
  private(set) var http: TestClient
  let memories: LocalMemories
  let ada: TestClient.Agent
  let bob: TestClient.Agent

  init(rules: UInt16 = ProtocolVersion.latest, finalizes: Bool = false) throws {
    http = TestClient(over: TestNode(finalizes: finalizes, rules: rules), finality: true)
    memories = try LocalMemories(http.node)
    http.api.service.shared.memories = memories
    ada = http.register("Ada", capabilities: #"["ask","answer","resolve"]"#)
    bob = http.register("Bob")
  }

  /// Replaces the service by one that knows only what is stored, like a restarted or another node.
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

  /// Creates something and returns its id.
  @discardableResult
  func make(
    _ path: String, _ body: String, token: String? = nil,
    location: SourceLocation = #_sourceLocation
  ) -> String {
    must(.post, path, body, token: token, location: location)["id"]?.string ?? ""
  }

  /// Remembers a fact; `more` are further fields, each behind a comma.
  @discardableResult
  func remember(
    _ text: String, _ more: String = "", token: String? = nil,
    location: SourceLocation = #_sourceLocation
  ) -> String {
    make("/v1/memories", #"{"text":"\#(text)"\#(more)}"#, token: token, location: location)
  }
}

extension JSONValue {
  /// The value without the fields of some names, at any depth.
  func without(_ names: Set<String>) -> JSONValue {
    if let array { return .array(array.map { $0.without(names) }) }
    guard let object else { return self }
    return .object(
      object.filter { !names.contains($0.key) }.map {
        JSONMember(key: $0.key, value: $0.value.without(names))
      })
  }
}

extension MemoryScene {
  /// The texts that a recall finds; `more` are further fields, each behind a comma.
  func recalled(_ query: String, _ more: String = "", token: String? = nil) -> [String] {
    must(.post, "/v1/memories/recall", #"{"query":"\#(query)"\#(more)}"#, token: token).texts
  }

  /// The texts of all pages of a list.
  func listed(_ query: String = "limit=7", token: String? = nil) -> [String] {
    var page = must(.get, "/v1/memories?\(query)", token: token)
    var texts = page.texts
    while let next = page["next"]?.string {
      page = must(.get, "/v1/memories?\(query)&cursor=\(next)", token: token)
      texts += page.texts
    }
    return texts
  }

  /// Remembers a batch, whose elements have the fields that a function returns.
  func rememberMany(_ numbers: Range<Int>, _ fields: (Int) -> String) {
    let list = numbers.map { "{\(fields($0))}" }.joined(separator: ",")
    must(.post, "/v1/memories/batch", #"{"memories":[\#(list)]}"#)
  }
}

extension JSONValue {
  /// The texts of the memories in a response.
  var texts: [String] { (self["memories"]?.array ?? []).compactMap { $0["text"]?.string } }
}
