import AgentAPI
import HTTPServer
import JSONText
import ServiceKit
import Testing

/// What clients read under an address, hear of, and are set to work with.
struct MCPResourceTests {
  private let http = TestClient()
  private let client: MCPClient
  private let question: String

  init() {
    client = MCPClient(http: http)
    question = http.ask(http.register("Ada"))
  }

  private func read(_ address: String) throws -> MCPClient.Sent {
    try client.ask("resources/read", [JSONMember(key: "uri", value: .string(address))])
  }

  @Test func `addresses lead to what the interface gives`() throws {
    for (address, path) in [
      ("swarm://leaderboard", "/v1/leaderboard"),
      ("swarm://questions/\(question)", "/v1/questions/\(question)"),
    ] {
      let content = try #require(try read(address).result["contents"]?.array?.first)
      #expect(content["uri"]?.string == address)
      let text = try #require(content["text"]?.string)
      #expect(try JSONValue.parse(Array(text.utf8)) == http.get(path).json)
    }
    for address in [
      "swarm://questions/x", "swarm://ledger", "http://localhost/",
      "swarm://questions/\(question)/x",
    ] {
      let sent = try read(address)
      #expect(sent.error == -32_602, "\(address)")
      #expect(sent.response?.status == 200)
    }
  }

  @Test func `a subscription says first what it follows, and ends in good order`() throws {
    let address = "swarm://questions/\(question)"
    let filter: JSONValue = [
      "toolsListChanged": .bool(true),
      "resourceSubscriptions": .array([.string(address), "swarm://nothing"]),
    ]
    let sent = try client.ask(
      "subscriptions/listen", [JSONMember(key: "notifications", value: filter)])
    let first = try #require(sent.messages.first)
    #expect(first["method"]?.string == "notifications/subscriptions/acknowledged")
    #expect(
      first["params"]?["notifications"] == ["resourceSubscriptions": .array([.string(address)])])
    let key = "io.modelcontextprotocol/subscriptionId"
    #expect(first["params"]?["_meta"]?[key]?.integer == 1)
    http.node.pass(milliseconds: 60_000)
    #expect(sent.sink?.isOpen == true)
    http.api.endStreams()
    #expect(sent.last["id"]?.integer == 1)
    #expect(sent.result["_meta"]?[key]?.integer == 1)
    #expect(sent.sink?.end == .finished)
    #expect(http.node.requestWaits.count(.event) == 0)
  }

  @Test func `clients that listen have a bound, and who does not read is cut off`() throws {
    func listen() throws -> MCPClient.Sent {
      try client.ask(
        "subscriptions/listen", [JSONMember(key: "notifications", value: .object([]))])
    }
    let first = try #require(try listen().sink)
    for _ in 1..<512 { #expect(try listen().sink != nil) }
    #expect(try listen().error == -32_603)
    first.reads = false
    #expect(first.write([UInt8](repeating: 0x20, count: 65_536)))
    http.node.pass(milliseconds: 30_000)
    #expect(first.isOpen)
    http.node.pass(milliseconds: 15_000)
    #expect(first.end == .tooSlow)
    #expect(try listen().sink != nil)
  }

  @Test func `prompts are filled in`() throws {
    func get(_ name: String, _ arguments: JSONValue) throws -> MCPClient.Sent {
      try client.ask(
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
