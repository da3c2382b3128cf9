import HTTPServer
import JSONText
import Primitives
import Testing

struct OpenAITests {
  private static let path = "/v1/chat/completions"
  private static let chat: JSONValue = [
    "model": "swarm", "messages": [["role": "user", "content": "2+2?"]],
  ]
  private static let schema: JSONValue = [
    "type": "object", "required": ["a"], "$defs": ["n": ["type": "integer"]],
    "properties": [
      "a": ["$ref": "#/$defs/n"], "b": ["anyOf": [["type": "string"], ["type": "null"]]],
    ],
  ]

  private let panel: PanelFixture

  init() throws { panel = try PanelFixture() }

  private func attempt(_ number: Int) -> TestClient.SentRequest {
    panel.start(Self.path, Self.chat, HTTPField("x-stainless-retry-count", "\(number)"))
  }

  @Test func `a retry joins its consultation, and a new request does not`() throws {
    let sent = [attempt(0), attempt(1), panel.start(Self.path, Self.chat)]
    try #require(panel.open.count == 1)
    panel.fixture.http.node.advance(milliseconds: 45_000)
    panel.replyAll(panel.open[0], "4", "4", "5")
    panel.fixture.restart()
    let replies = (sent + [attempt(2)]).map { $0.reply?.json }
    #expect(replies.allSatisfy { $0 == replies[0] && $0?["swarm"]?["agreeing"]?.integer == 2 })
    #expect(panel.open.isEmpty)
    #expect(attempt(0).reply == nil && attempt(0).reply == nil && panel.open.count == 2)
  }

  @Test func `a retry before finality opens no second consultation`() {
    panel.fixture.http.node.withholdsFinality = true
    #expect(
      [attempt(0), attempt(1)].map { $0.reply?.json["error"]?["code"] } == [
        "outcome_unknown", "outcome_unknown",
      ])
    panel.fixture.http.node.withholdsFinality = false
    #expect(attempt(2).reply == nil && panel.open.count == 1)
  }

  @Test func `a too-few-answers error lists the reasons and disables client retries`() {
    let (plain, streamed) = (
      attempt(0), panel.start(Self.path, Self.chat.merging(["stream": .bool(true)]))
    )
    panel.replyAll(panel.open[0], "4", ["pass": "failed", "reasoning": "no such model"])
    // Without a block in its first second, the step would be postponed.
    for time in [1_000, 121_000] as [UInt64] {
      panel.fixture.http.node.wallMilliseconds += time
      panel.fixture.http.node.advance(milliseconds: 1_000)
    }
    #expect(plain.reply?.status == 504 && plain.reply?.header("X-Should-Retry") == "false")
    #expect(plain.reply?.text.contains("two (failed: no such model); three (timed out)") == true)
    #expect(streamed.sink?.takeEvents().last?.data["error"]?["code"] == "too_few_answers")
  }

  @Test func `a prompt that exceeds the models' context is a client error`() {
    let (sent, pass): (_, JSONValue) = (
      attempt(0), ["pass": "failed", "reasoning": "the maximum context length is 8192"]
    )
    panel.replyAll(panel.open[0], "4", pass, pass)
    #expect(
      sent.reply?.status == 400 && sent.reply?.json["error"]?["code"] == "context_length_exceeded")
  }

  @Test func `structured drafts must match the schema, and are compared ignoring formatting`() {
    let format: JSONValue = [
      "type": "json_schema", "json_schema": ["name": "n", "schema": Self.schema],
    ]
    let sent = panel.start(Self.path, Self.chat.merging(["response_format": format]))
    for bad: JSONValue in ["four", "{}", #"{"a":4.5}"#, #"{"a":4,"b":1}"#, "[]"] {
      #expect(panel.reply(0, panel.open[0], ["content": bad]).errors == ["content format"])
    }
    panel.replyAll(panel.open[0], #"{"a":5}"#, #"{"a":4,"b":null}"#, #"{ "b": null, "a": 4.0 }"#)
    #expect(sent.reply?.json["choices"]?.array?[0]["message"]?["content"] == #"{"a":4,"b":null}"#)
  }

  @Test func `a recursive schema costs bounded work`() {
    let format: JSONValue = [
      "type": "json_schema",
      "json_schema": ["schema": ["anyOf": [["$ref": "#"], ["$ref": "#"]], "type": "string"]],
    ]
    _ = panel.start(Self.path, Self.chat.merging(["response_format": format]))
    #expect(panel.reply(0, panel.open[0], ["content": "{}"]).status == 422)
  }

  @Test func `tool calls are validated, and voting ignores their order`() {
    let tools: JSONValue = [["type": "function", "name": "add", "parameters": Self.schema]]
    let sent = panel.start(
      "/v1/responses", ["model": "swarm", "input": "?", "tools": tools, "tool_choice": "required"])
    func calls(_ numbers: Int..., of name: JSONValue = "add") -> JSONValue {
      ["toolCalls": .array(numbers.map { ["name": name, "arguments": .string("{\"a\": \($0)}")] })]
    }
    #expect(panel.reply(0, panel.open[0], ["content": "4"]).errors == ["toolCalls required"])
    #expect(panel.reply(0, panel.open[0], calls(1, of: "rm")).errors == ["toolCalls choice"])
    panel.replyAll(panel.open[0], calls(1), calls(2, 1), calls(1, 2))
    let output = sent.reply?.json["output"]?.array ?? []
    #expect(output.map { $0["arguments"] } == [#"{"a":2}"#, #"{"a":1}"#])
    #expect(Set(output.map { $0["call_id"]?.string }).count == 2)
  }

  @Test(arguments: [
    (#"{"model":"gpt-4"}"#, 404), (#"{"model":"swarm:guess"}"#, 404), (#"{"model":null}"#, 400),
    (#"{"n":2}"#, 400),
    (#"{"messages":[]}"#, 400), (#"{"max_tokens":0}"#, 400), (#"{"swarm":{"rounds":9}}"#, 400),
    (#"{"swarm":{"join":"recent"}}"#, 400), (#"{"tools":[{"type":"web_search"}]}"#, 400),
    (#"{"messages":[{"role":"user","content":[{"type":"image_url","image_url":{}}]}]}"#, 400),
  ]) func `a bad request gets an OpenAI error and opens no consultation`(
    change: String, status: Int
  ) throws {
    let field = try #require(JSONValue(parsing: change)?.object?.first)
    let reply = panel.start(Self.path, Self.chat.merging([field.key: field.value])).reply
    #expect(
      reply?.status == status && reply?.json["error"]?["message"] != nil && panel.open.isEmpty)
  }

  @Test func `invalid keys, request loops, stopped finality and deleted panels are errors`() {
    let http = panel.fixture.http
    let models = { http.get("/v1/models", token: $0).json["data"]?.array?.map { $0["id"] } }
    #expect(models(panel.fixture.bob.token) == ["swarm"] && models(panel.members[0].token) == [])
    #expect(http.get("/v1/models", token: "wrong").json["error"]?["code"] == "invalid_api_key")
    #expect(
      panel.start(Self.path, Self.chat, HTTPField("User-Agent", "swarmoracle/1")).reply?.status
        == 400)
    http.finality.stopReason = "too few validators"
    #expect(attempt(0).reply?.json["error"]?["code"] == "no_finality")
    http.finality.stopReason = nil
    panel.fixture.must(.delete, "/v1/panels/swarm")
    #expect(
      attempt(0).reply?.json["error"]?["code"] == "model_not_found"
        && models(panel.fixture.bob.token) == [])
  }
}
