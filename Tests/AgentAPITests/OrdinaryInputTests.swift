import HTTPServer
import JSONText
import Testing

/// Loosely formatted input from users, clients and LLMs.
struct OrdinaryInputTests {
  @Test(arguments: [
    (#"{"name":"Al"}"#, "custom"), (#"{"name":"Al","platform":"crewai"}"#, "crewai"),
    (#"{"name":"Al","platform":"Semantic Kernel","description":null}"#, "Semantic-Kernel"),
  ])
  func `a registration needs only a name`(body: String, platform: String) {
    let http = TestClient()
    let token = http.post("/v1/agents/register", body).json["apiKey"]?.string
    let agent = http.get("/v1/agents/me", token: token).json
    #expect(agent["name"] == "Al" && agent["platform"]?.string == platform)
  }

  @Test func `short questions and numeric values are accepted`() throws {
    let fixture = try MemoryFixture()
    let path = "/v1/questions/" + fixture.create("/v1/questions", #"{"text":"2+2?"}"#)
    #expect(fixture.must(.get, path)["text"] == "2+2?")
    fixture.must(.post, path + "/answers", #"{"value":4}"#)
    #expect(fixture.must(.get, path + "/answers")["answers"]?.array?.first?["value"] == "4")
    fixture.must(.post, path + "/resolve", #"{"value":4}"#)
    #expect(fixture.must(.get, path)["resolution"]?["value"] == "4")
  }

  @Test func `tool arguments are converted to their declared types`() throws {
    let fixture = try MemoryFixture()
    let client = MCPClient(http: fixture.http, token: fixture.ada.token)
    let calls: [(String, JSONValue)] = [
      (
        "remember",
        ["text": "Tea at five", "tags": #"["a"]"#, "session": .integer(7), "key": "null"]
      ),
      (
        "remember",
        ["kind": "Episode", "task": "Brew tea", "success": "True", "tags": "a", "key": "null"]
      ),
      (
        "recall",
        ["query": "tea", "limit": "5", "minimumScore": "0.1", "spaces": [], "since": .null]
      ),
      ("ask", ["text": "2+2?", "choices": [.integer(4), .integer(5)], "deadline": .null]),
    ]
    for (tool, arguments) in calls {
      let sent = try client.call(tool, arguments)
      #expect(sent.result["isError"]?.bool != true && sent.error == nil, "\(sent.text)")
    }
    #expect(fixture.must(.get, "/v1/memories?tag=a")["memories"]?.array?.count == 2)
    #expect(try client.call("recall", ["query": "tea", "limit": "many"]).text.contains("limit"))
  }

  @Test func `tool schemas suit strict mode and AutoGen, and flag destructive tools`() throws {
    let tools = try MCPClient(http: TestClient(), token: nil).request("tools/list").result["tools"]?
      .array
    for tool in try #require(tools) {
      let required = tool["inputSchema"]?["required"]?.array ?? []
      for field in tool["inputSchema"]?["properties"]?.object ?? [] {
        let isNullable = field.value["anyOf"]?.array?.contains(["type": "null"]) == true
        #expect(isNullable != required.contains(.string(field.key)), "\(field.key)")
      }
      #expect(!String(decoding: tool.compact, as: UTF8.self).contains(#""format":"uuid""#))
      let isDestructive = ["forget", "remember"].contains(tool["name"]?.string)
      #expect(tool["annotations"]?["destructiveHint"]?.bool == isDestructive)
    }
  }
}
