import HTTPServer
import JSONText
import Primitives
import Testing

struct PanelComparisonTests {
  private let panel: PanelFixture

  init() throws { panel = try PanelFixture() }

  private func ask(schema: String, compare: JSONValue? = nil, asTool: Bool = false) throws -> String
  {
    let definition: JSONValue = [
      "name": "f", "strict": .bool(true),
      asTool ? "parameters" : "schema": try #require(JSONValue(parsing: schema)),
    ]
    let chat: JSONValue =
      asTool
      ? ["tools": [["type": "function", "function": definition]]]
      : ["response_format": ["type": "json_schema", "json_schema": definition]]
    return panel.ask(
      .present([
        "chat": chat.merging(["messages": [["role": "user", "content": "?"]]]), "compare": compare,
        "join": "never",
      ]))
  }

  @Test func `code keeps its case, and words do not`() {
    let different = [
      ("git branch -D x", "git branch -d x"), ("getUser", "getuser"),
      (#"{"id":1,"return_reason":"late"}"#, #"{"id":1,"return_reason":"fraud"}"#),
      ("cd ..", "cd ."),
      ("5 MB", "5 Mb"), ("echo Hi", "echo hi"),
      ("README.md", "readme.md"), ("%Y-%m", "%y-%M"),
      (#"{"reason":"late"}"#, #"{"reason":"early"}"#), (#"{"a":"X"}"#, #"{"a":"x"}"#),
    ]
    let equal = [
      ("Yes.", "yes"), ("60 km/h.", "60 km/h"), ("NaCl.", "NaCl"), ("(B)", "B"),
      ("```sh\nls -l\n```", "`ls -l`\n"), ("the Beatles", "Beatles"),
      (
        #"{"reasoning":"So.","answer":4}"#,
        "```json\n{\"answer\": 4.0, \"reasoning\": \"Hm.\"}\n```"
      ),
    ]
    for (pairs, agreeing) in [(different, 2), (equal, 3)] {
      for (first, second) in pairs {
        let path = panel.ask(["text": "?", "askEveryone": .bool(true)])
        panel.replyAll(path, .string(first), .string(second), .string(second))
        let view = panel.fixture.must(.get, path)
        #expect(
          view["agreeing"] == .number(agreeing) && view["answer"]?["content"]?.string == second,
          "\(first)")
      }
    }
  }

  @Test(arguments: [(nil, 2), (["/verdict"], 3), (["/typo"], 2)] as [(JSONValue?, Int)])
  func `decisions are compared with defaults, enumerated reasons and pointers`(
    compare: JSONValue?, agreeing: Int
  ) throws {
    let path = try ask(
      schema: #"{"properties":{"reason":{"enum":["a","b"],"default":"a"}}}"#, compare: compare)
    panel.replyAll(
      path, #"{"verdict":"no","reason":"b"}"#, #"{"verdict":"no","explanation":"So."}"#,
      #"{"verdict":"no","reason":"a"}"#)
    let view = panel.fixture.must(.get, path)
    #expect(view["agreeing"] == .number(agreeing) && view["fields"]?["/verdict"] == .number(3))
    let bare = panel.fixture.send(.put, path + "/truth", #"{"value":"no"}"#)
    #expect(agreeing == 3 ? bare.json["correct"] == .bool(true) : bare.status == 422)
    #expect(
      panel.fixture.must(.put, path + "/truth", #"{"value":"{\"verdict\":\"no\"}"}"#)["correct"]
        == .bool(true))
  }

  @Test func `tool arguments are coerced without loss`() throws {
    let path = try ask(
      schema: #"{"properties":{"a":{"type":"integer"},"b":{"type":"string"}}}"#, asTool: true)
    let call = { (arguments: JSONValue) -> JSONValue in
      ["toolCalls": [["name": "f", "arguments": arguments]]]
    }
    for lossy: JSONValue in ["3.5", "007", "three"] {
      #expect(panel.reply(0, path, call(["a": lossy])).status == 422)
    }
    panel.replyAll(path, call(["a": "3", "b": .null]), call(["a": .number(3)]), call(["a": "3"]))
    let view = panel.fixture.must(.put, path + "/truth", #"{"value":3}"#)
    #expect(
      view["answer"] == call(["a": .number(3)]) && view["agreeing"] == .number(3)
        && view["correct"] == .bool(true))
  }

  @Test func `a strict schema is checked completely`() throws {
    let rows = [
      (#""maximum":5"#, "5.0", "5.1"), (#""exclusiveMinimum":0"#, "1e-9", "0"),
      (#""const":[1]"#, "[1.0]", "[2]"), (#""enum":[1,2]"#, "2", "3"),
      (#""multipleOf":0.1"#, "0.3", "0.35"), (#""maxLength":1"#, #""é""#, #""ab""#),
      (#""minItems":1"#, "[0]", "[]"),
      (#""uniqueItems":true"#, "[1,2]", "[1,1.0]"),
      (#""prefixItems":[{}],"items":false"#, "[1]", "[1,2]"),
      (#""oneOf":[{"minimum":1},{"maximum":2}]"#, "3", "2"),
      (#""allOf":[{"not":{"const":1}}]"#, "2", "1"),
      (#""if":{"minimum":5},"then":{"const":7}"#, "4", "6"),
      (#""additionalProperties":{"type":"null"}"#, #"{"a":null}"#, #"{"a":1}"#),
      (#""format":"date""#, #""2024-02-29""#, #""2023-02-29""#),
      (#""format":"ipv6""#, #""fe80::1""#, #""1::2::3""#),
      (#""format":"email""#, #""a@example.org""#, #""a""#),
      (#""pattern":"^(?!X)[A-Z]{2}-\\d+$""#, #""AB-12""#, #""XB-12""#),
      (#""pattern":"^[\\w-\\.]+\\p{Lu}[^\\u2000-\\u206F]$""#, #""a-.Éx""#, #""aÉ—""#),
      (#""pattern":"^(a+)+$""#, #""aa""#, "\"" + String(repeating: "a", count: 5_000) + "!\""),
    ]
    for (keywords, good, bad) in rows {
      let path = try ask(schema: "{\(keywords)}")
      #expect(
        [bad, good].map { panel.reply(0, path, ["content": .string($0)]).status } == [422, 200],
        "\(keywords)")
    }
    let function: JSONValue = [
      "name": "f", "strict": .bool(true), "parameters": ["pattern": #"(a)\1"#],
    ]
    #expect(
      panel.chat(["tools": [["type": "function", "function": function]]]).reply?.status == 400)
  }
}
