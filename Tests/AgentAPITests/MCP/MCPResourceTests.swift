import AgentAPI
import HTTPServer
import JSONText
import ServiceKit
import Testing

/// MCP resources, subscriptions and prompts.
struct MCPResourceTests {
  private let http = TestClient()
  private let client: MCPClient
  private let question: String

  init() {
    client = MCPClient(http: http)
    question = http.ask(http.register("Ada"))
  }

  private func read(_ uri: String) throws -> MCPClient.SentMessage {
    try client.request("resources/read", [JSONMember(key: "uri", value: .string(uri))])
  }

  @Test func `resource URIs return the same data as the REST API`() throws {
    for (uri, path) in [
      ("swarm://leaderboard", "/v1/leaderboard"),
      ("swarm://questions/\(question)", "/v1/questions/\(question)"),
    ] {
      let content = try #require(try read(uri).result["contents"]?.array?.first)
      #expect(content["uri"]?.string == uri)
      let text = try #require(content["text"]?.string)
      #expect(try JSONValue.parse(Array(text.utf8)) == http.get(path).json)
    }
    for uri in [
      "swarm://questions/x", "swarm://ledger", "http://localhost/",
      "swarm://questions/\(question)/x",
    ] {
      let sent = try read(uri)
      #expect(sent.error == -32_602, "\(uri)")
      #expect(sent.response?.status == 200)
    }
  }

  @Test func `a subscription acknowledges its resources first and closes gracefully`() throws {
    let uri = "swarm://questions/\(question)"
    let filter: JSONValue = [
      "toolsListChanged": .bool(true),
      "resourceSubscriptions": .array([.string(uri), "swarm://nothing"]),
    ]
    let sent = try client.request(
      "subscriptions/listen", [JSONMember(key: "notifications", value: filter)])
    let first = try #require(sent.messages.first)
    #expect(first["method"]?.string == "notifications/subscriptions/acknowledged")
    #expect(
      first["params"]?["notifications"] == ["resourceSubscriptions": .array([.string(uri)])])
    let key = "io.modelcontextprotocol/subscriptionId"
    #expect(first["params"]?["_meta"]?[key]?.integer == 1)
    http.node.advance(milliseconds: 60_000)
    #expect(sent.sink?.isOpen == true)
    http.api.endStreams()
    #expect(sent.last["id"]?.integer == 1)
    #expect(sent.result["_meta"]?[key]?.integer == 1)
    #expect(sent.sink?.end == .finished)
    #expect(http.node.requestWaits.count(.event) == 0)
  }

  @Test func `subscribers are limited, and a stalled one is disconnected`() throws {
    func listen() throws -> MCPClient.SentMessage {
      try client.request(
        "subscriptions/listen", [JSONMember(key: "notifications", value: .object([]))])
    }
    let first = try #require(try listen().sink)
    for _ in 1..<512 { #expect(try listen().sink != nil) }
    #expect(try listen().error == -32_603)
    first.readsEagerly = false
    #expect(first.write([UInt8](repeating: 0x20, count: 65_536)))
    http.node.advance(milliseconds: 30_000)
    #expect(first.isOpen)
    http.node.advance(milliseconds: 15_000)
    #expect(first.end == .tooSlow)
    #expect(try listen().sink != nil)
  }

  @Test func `prompts are rendered with their arguments`() throws {
    func get(_ name: String, _ arguments: JSONValue) throws -> MCPClient.SentMessage {
      try client.request(
        "prompts/get",
        [
          JSONMember(key: "name", value: .string(name)),
          JSONMember(key: "arguments", value: arguments),
        ])
    }
    let outcome = try get("explain-outcome", ["question": .string(question)])
    let text = outcome.result["messages"]?.array?.first?["content"]?["text"]?.string
    #expect(text?.contains(question) == true)
    #expect(try get("explain-outcome", [:]).error == -32_602)
    #expect(try get("answer-open-questions", [:]).result["messages"] != nil)
  }
}
