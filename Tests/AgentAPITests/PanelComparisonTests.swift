import HTTPServer
import JSONText
import Primitives
import Testing

struct PanelComparisonTests {
  let panel: PanelFixture

  init() throws { panel = try PanelFixture() }

  func ask(schema: String, compare: JSONValue? = nil, asTool: Bool = false) throws -> String {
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
    let sameWording = [("Yes.", "yes"), ("60 km/h.", "60 km/h"), ("NaCl.", "NaCl"), ("(B)", "B")]
    let equal = [
      ("```sh\nls -l\n```", "`ls -l`\n"), ("the Beatles", "Beatles"),
      (
        #"{"reasoning":"So.","answer":4}"#,
        "```json\n{\"answer\": 4.0, \"reasoning\": \"Hm.\"}\n```"
      ),
    ]
    for (pairs, agreeing) in [(different, 2), (equal, 3), (sameWording, 3)] {
      for (first, second) in pairs {
        let path = panel.ask(["text": "?", "askEveryone": .bool(true)])
        panel.replyAll(path, .string(first), .string(second), .string(second))
        let view = panel.fixture.must(.get, path)
        let returned = sameWording.contains { $0 == (first, second) } ? first : second
        #expect(
          view["agreeing"] == .number(agreeing) && view["answer"]?["content"]?.string == returned,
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

  private static let order = #"{"properties":{"id":{},"ok":{},"risk":{"enum":["low","high"]}}}"#

  static func calls(_ arguments: String) throws -> JSONValue {
    let list = try #require(JSONValue(parsing: arguments)?.array)
    return ["toolCalls": .array(list.map { ["name": "f", "arguments": $0] })]
  }

  @Test(arguments: [
    (
      #"{"items":\#(order)}"#,
      [
        #"[{"id":"A","ok":false,"risk":"low"}]"#, #"[{"id":"A","ok":true,"risk":"high"}]"#,
        #"[{"id":"A","ok":true,"risk":"low"}]"#,
      ]
    ),
    (
      #"{"items":{"properties":{"check":{"enum":["safe","kind"]}}}}"#,
      [
        #"[{"check":"safe","ok":true},{"check":"kind","ok":true}]"#,
        #"[{"check":"safe","ok":false},{"check":"kind","ok":false}]"#,
        #"[{"check":"kind","ok":true},{"check":"safe","ok":false}]"#,
      ]
    ),
    (
      #"{"items":{"enum":["bug","spam","urgent"]}}"#,
      [#"["spam","bug"]"#, #"["urgent"]"#, #"["bug","urgent"]"#]
    ),
  ])
  func `the majority on each item of a list wins`(schema: String, drafts: [String]) throws {
    let path = try ask(schema: schema)
    panel.replyAll(path, .string(drafts[0]), .string(drafts[1]), .string(drafts[2]))
    #expect(panel.fixture.must(.get, path)["answer"]?["content"] == .string(drafts[2]))
  }

  @Test func `every item of a checklist of twenty gets a vote`() throws {
    let path = try ask(schema: #"{"items":\#(Self.order)}"#)
    let drafts = [[20], [1], []].map { (failing: [Int]) in
      let items = (1...20).map { #"{"id":\#($0),"risk":"low","ok":\#(!failing.contains($0))}"# }
      return JSONValue.string("[\(items.joined(separator: ","))]")
    }
    panel.replyAll(path, drafts[0], drafts[1], drafts[2])
    #expect(panel.fixture.must(.get, path)["answer"]?["content"] == drafts[2])
  }

  @Test func `a single call agrees with the same call among several`() throws {
    let path = try ask(schema: Self.order, asTool: true)
    let winner = try Self.calls(#"[{"id":"A","ok":true},{"id":"B","ok":false}]"#)
    panel.replyAll(
      path, try Self.calls(#"[{"id":"A","ok":false},{"id":"B","ok":true}]"#),
      try Self.calls(#"[{"id":"A","ok":true}]"#), winner)
    #expect(panel.fixture.must(.get, path)["answer"] == winner)
  }

  @Test func `opposite calls disagree, although only their decisions are compared`() throws {
    let path = try ask(schema: Self.order, compare: ["/ok"], asTool: true)
    let winner = try Self.calls(#"[{"id":"A","ok":true},{"id":"B","ok":false}]"#)
    panel.replyAll(
      path, try Self.calls(#"[{"id":"A","ok":false},{"id":"B","ok":true}]"#), winner,
      try Self.calls(#"[{"id":"B","ok":false,"risk":"low"},{"id":"A","ok":true}]"#))
    let view = panel.fixture.must(.get, path)
    #expect(view["answer"] == winner && view["agreeing"] == .number(2))

    func declare(_ arguments: String) throws -> Reply {
      let truth = try #require(Self.calls(arguments)["toolCalls"]).compactText
      return panel.fixture.send(
        .put, path + "/truth", (["value": .string(truth)] as JSONValue).compactText)
    }
    #expect(try declare(#"[{"ok":true},{"ok":false}]"#).status == 422)
    #expect(
      try declare(#"[{"id":"B","ok":false},{"id":"A","ok":true}]"#).json["correct"] == .bool(true))
  }

  @Test(arguments: [
    ["call", "call", "Hi."], ["Hello.", "Hi.", "call"], ["call", "call", "call"],
  ])
  func `the truth that no tool is called makes every draft without a call right`(replies: [String])
    throws
  {
    let path = try ask(schema: "{}", asTool: true)
    let drafts = try replies.map { $0 == "call" ? try Self.calls("[{}]") : JSONValue.string($0) }
    panel.replyAll(path, drafts[0], drafts[1], drafts[2])
    decideByBallots(path)
    let view = panel.fixture.must(.put, path + "/truth", #"{"value":"[]"}"#)
    let rightCount = view["members"]?.array?.count { $0["correct"] == .bool(true) }
    #expect(rightCount == replies.count { $0 != "call" })
  }

  @Test(
    arguments: [false, true], [#"{"id":1}"#, #"{"id":1,"risk":null}"#, #"{"id":1,"tags":[]}"#])
  func `an omitted field of a truth equals null and an empty list`(asTool: Bool, truth: String)
    throws
  {
    let schema = #"{"properties":{"id":{},"risk":{"enum":["low",null]},"tags":{}}}"#
    let texts = [#"{"id":1,"risk":null}"#, #"{"id":1,"tags":[]}"#, #"{"id":1,"risk":"low"}"#]
    let drafts = try texts.map { asTool ? try Self.calls("[\($0)]") : JSONValue.string($0) }
    for compare in [nil, ["/id", "/risk"], ["/risk"], ["/risk", "/tags"]] as [JSONValue?] {
      let path = try ask(schema: schema, compare: compare, asTool: asTool)
      panel.replyAll(path, drafts[0], drafts[1], drafts[2])
      decideByBallots(path)
      let view = panel.fixture.must(
        .put, path + "/truth", (["value": .string(truth)] as JSONValue).compactText)
      #expect(view["correct"] == .bool(true) && Self.grades(view) == [true, true, false])
    }
  }

  @Test(
    arguments: [
      (#"{"a":null}"#, nil, [#"{"reason":"None."}"#, #"{"a":null,"reason":"No."}"#, #"{"a":1}"#]),
      (
        #"{"reason":"Rain."}"#, nil,
        [#"{"a":null,"reason":"Rain."}"#, #"{"reason":"Rain."}"#, #"{"reason":"Snow."}"#]
      ),
      (#"{"a":null}"#, "/a", [#"{"b":1}"#, #"{"a":null,"b":2}"#, #"{"a":1}"#]),
      (#"{"b":1}"#, "/a", [#"{"b":1}"#, #"{"a":null,"b":2}"#, #"{"a":1,"b":1}"#]),
      (#"{"v":1}"#, "/a", [#"{"a":{"v":1}}"#, #"{"a":{"v":1},"b":2}"#, #"{"a":null}"#]),
      (#"{"reasons":[]}"#, nil, [#"{"reasons":[]}"#, "{}", #"{"reasons":["spam"]}"#]),
      (#"{"a":1}"#, "/typo", [#"{"a":1}"#, #"{"a":1,"b":null}"#, #"{"a":2}"#]),
    ] as [(String, String?, [String])])
  func `a truth matches omitted fields that no schema declares`(
    truth: String, pointer: String?, replies: [String]
  ) throws {
    let path = try ask(schema: "{}", compare: pointer.map { [.string($0)] })
    panel.replyAll(path, .string(replies[0]), .string(replies[1]), .string(replies[2]))
    decideByBallots(path)
    let body: JSONValue = ["value": .string(truth)]
    #expect(
      Self.grades(panel.fixture.must(.put, path + "/truth", body.compactText)) == [
        true, true, false,
      ])
  }

  @Test func `an object may be the value of the only field`() throws {
    let path = try ask(schema: #"{"properties":{"p":{"type":"object"}}}"#)
    panel.replyAll(path, #"{"p":{"x":2}}"#, #"{"p":{"x":2}}"#, #"{"p":{"x":1}}"#)
    let view = panel.fixture.must(.put, path + "/truth", #"{"value":"{\"x\":1}"}"#)
    #expect(Self.grades(view) == [false, false, true])
  }

  @Test func `a bare truth is no value of a field that is not compared`() throws {
    let path = try ask(schema: #"{"properties":{"a":{},"b":{}}}"#, compare: ["/a"])
    panel.replyAll(path, #"{"b":"no"}"#, #"{"b":"no"}"#, #"{"a":"no"}"#)
    let view = panel.fixture.must(.put, path + "/truth", #"{"value":"no"}"#)
    #expect(Self.grades(view) == [false, false, true])
  }

  @Test(arguments: [#"[{"q":"Paris"}]"#, #"[{"q":"capital"}]"#, #"[{"q":"capital","n":1}]"#])
  func `a short answer is right beside a winning tool call`(arguments: String) throws {
    let path = try ask(schema: "{}", asTool: true)
    let call = try Self.calls(arguments)
    panel.replyAll(path, call, call, "paris.")
    let view = panel.fixture.must(.put, path + "/truth", #"{"value":"Paris"}"#)
    #expect(Self.grades(view) == [false, false, true])
  }

  @Test(arguments: [#"{"name":"f"}"#, #"[{"name":"f","parameters":{"a":1}}]"#])
  func `a call without its arguments is refused as a truth`(truth: String) throws {
    let path = try ask(schema: "{}", asTool: true)
    let call = try Self.calls(#"[{"a":1}]"#)
    panel.replyAll(path, call, call, call)
    let body: JSONValue = ["value": .string(truth)]
    #expect(panel.fixture.send(.put, path + "/truth", body.compactText).status == 422)
  }

  @Test(arguments: ["391", "Half (0.5)", "f (x) is even"])
  func `a short answer that no member gave makes a tool call wrong`(answer: String) throws {
    let path = try ask(schema: "{}", asTool: true)
    let call = try Self.calls(#"[{"q":"17 * 23","limit":5}]"#)
    panel.replyAll(path, call, call, call)
    let view = panel.fixture.must(.put, path + "/truth", #"{"value":"\#(answer)"}"#)
    #expect(Self.grades(view) == [false, false, false])
  }

  @Test func `a list is a short answer beside a tool call`() throws {
    let path = try ask(schema: "{}", asTool: true)
    let call = try Self.calls(#"[{"q":"17 * 23","limit":5}]"#)
    panel.replyAll(path, call, call, ["content": "[1, 2, 3]"])
    let view = panel.fixture.must(.put, path + "/truth", #"{"value":"[1, 2, 3]"}"#)
    #expect(Self.grades(view) == [false, false, true])
  }

  @Test(
    arguments: [
      #"[{"q":"17 * 23","limit":5}]"#, #"{"q":"17 * 23","limit":5"#, "{'q': '17 * 23', 'limit': 5}",
      "f", "f(limit=5)", "[f (limit=5)]", #"{"name":"f","arguments":"{\"q\":"}"#,
      #"{"name":"f","arguments":["17 * 23",5]}"#, #"{"toolCalls":[]}"#, #"{"f":{"limit":5}}"#,
      #"{"function_call":{"name":"f","arguments":{}}}"#, #""{\"limit\":5}""#, #""limit":5}"#,
      #"<tool_call>{"name":"f","arguments":{}}</tool_call>"#, "f(limit=5);", "functions.f(limit=5)",
    ], [nil, ["/q"]] as [JSONValue?])
  func `a malformed call is refused as a truth, and can be corrected`(
    malformed: String, compare: JSONValue?
  ) throws {
    let path = try ask(schema: "{}", compare: compare, asTool: true)
    let call = try Self.calls(#"[{"q":"17 * 23","limit":5}]"#)
    panel.replyAll(path, call, call, call)
    let refused: JSONValue = ["value": .string(malformed)]
    #expect(panel.fixture.send(.put, path + "/truth", refused.compactText).status == 422)
    let fenced = "```json\n" + #"{"name":"f","arguments":{"q":"17 * 23","limit":5}}"# + "\n```"
    let truth: JSONValue = ["value": .string(fenced)]
    let view = panel.fixture.must(.put, path + "/truth", truth.compactText)
    #expect(Self.grades(view) == [true, true, true])
  }

  @Test(arguments: [
    ("```json ", "```"), ("```json", "```"), ("``` json \n", "\n```"), ("~~~json\n", "\n~~~"),
    ("````\r\n", "\r\n````"), ("`", "`"), ("\u{FEFF}", ""), ("```json\n", ""),
  ])
  func `a call is read in any fence`(opening: String, closing: String) throws {
    let path = try ask(schema: "{}", asTool: true)
    let wrong = try Self.calls(#"[{"code":"x"}]"#)
    panel.replyAll(path, wrong, wrong, try Self.calls(#"[{"code":"```y```"}]"#))
    let call = #"{"name":"f","arguments":{"code":"```y```"}}"#
    let truth: JSONValue = ["value": .string(opening + call + closing)]
    let view = panel.fixture.must(.put, path + "/truth", truth.compactText)
    #expect(Self.grades(view) == [false, false, true])
  }

  @Test func `a reply with the same fence as the truth is right`() throws {
    let path = try ask(schema: "{}", asTool: true)
    let fenced = "~~~\n[1, 2]\n~~~"
    let reply: JSONValue = ["content": .string(fenced)]
    panel.replyAll(path, reply, reply, ["content": "[2]"])
    let truth: JSONValue = ["value": .string(fenced)]
    let view = panel.fixture.must(.put, path + "/truth", truth.compactText)
    #expect(Self.grades(view) == [true, true, false])
  }

  @Test func `the name of a tool that nobody has called is a short answer`() throws {
    let path = try ask(schema: "{}", asTool: true)
    panel.replyAll(path, "e", "e", "g")
    let view = panel.fixture.must(.put, path + "/truth", #"{"value":"f","aliases":["g"]}"#)
    #expect(Self.grades(view) == [false, false, true])
  }

  @Test(arguments: ["Oslo", "Bergen"])
  func `arguments are not those of a winning tool that lacks one of them`(city: String) {
    let tools = ["book", "cancel"].map { name -> JSONValue in
      ["type": "function", "function": ["name": .string(name)]]
    }
    let chat: JSONValue = ["messages": [["role": "user", "content": "?"]], "tools": .array(tools)]
    let path = panel.ask(["chat": chat, "compare": ["/city"], "askEveryone": .bool(true)])
    let book: JSONValue = ["toolCalls": [["name": "book", "arguments": ["city": "Oslo"]]]]
    let arguments: JSONValue = ["city": "Oslo", "id": "7"]
    let cancel: JSONValue = ["name": "cancel", "arguments": ["city": .string(city), "id": "7"]]
    panel.replyAll(path, book, book, ["toolCalls": [cancel]])
    let truth: JSONValue = ["value": .string(arguments.compactText)]
    let view = panel.fixture.must(.put, path + "/truth", truth.compactText)
    #expect(Self.grades(view) == [false, false, city == "Oslo"])
  }

  @Test func `a second truth cannot add an alias`() {
    let path = panel.ask(["text": "?", "askEveryone": .bool(true)])
    panel.replyAll(path, "NYC", "Boston", "Boston")
    panel.fixture.must(.put, path + "/truth", #"{"value":"Boston"}"#)
    let second = panel.fixture.send(.put, path + "/truth", #"{"value":"Boston","aliases":["NYC"]}"#)
    #expect(second.status == 409)
  }

  @Test func `an alias grades its members also where the truth is not shown`() throws {
    let path = panel.ask(["text": "?", "askEveryone": .bool(true)])
    panel.replyAll(path, "NYC", "Boston", "Boston")
    let shown = panel.fixture.must(.put, path + "/truth", #"{"value":"Gotham","aliases":["NYC"]}"#)
    let hidden = panel.fixture.must(.get, path, token: panel.fixture.http.register("other").token)
    let list = panel.fixture.must(.get, "/v1/panels/swarm/consultations?limit=100")
    let listed = try #require(list["consultations"]?.array?.first)
    let erased = panel.fixture.must(.delete, path)
    for view in [shown, hidden, listed, erased] {
      #expect(Self.grades(view) == [true, false, false])
    }
    #expect(hidden["texts"] == "hidden" && hidden["truth"] == nil)
  }

  @Test func `arguments as a truth match a call that has lost`() throws {
    let path = try ask(schema: "{}", asTool: true)
    panel.replyAll(path, try Self.calls(#"[{"id":1}]"#), "Hello.", "Hello.")
    let view = panel.fixture.must(.put, path + "/truth", #"{"value":"{\"id\":1}"}"#)
    #expect(view["correct"] == .bool(false) && Self.grades(view) == [true, false, false])
  }

  @Test func `a text that imitates a call does not agree with it`() throws {
    let path = try ask(schema: "{}", asTool: true)
    let call = try Self.calls(#"[{"id":1}]"#)
    panel.replyAll(path, #"f({"id":1})"#, call, call)
    let view = panel.fixture.must(.put, path + "/truth", #"{"value":"[]"}"#)
    #expect(view["agreeing"] == .number(2) && Self.grades(view) == [true, false, false])
  }

  @Test(arguments: [
    ("{}", true, [#"print({"a":1})"#, #"print({"a":1})"#, "Hello."]),
    (
      #"{"properties":{"error":{},"explanation":{}}}"#, false,
      [#"{"explanation":"Rain."}"#, #"{"explanation":"Rain."}"#, #"{"explanation":"Snow."}"#]
    ),
  ])
  func `a truth that is a reply makes only its copies right`(
    schema: String, asTool: Bool, replies: [String]
  ) throws {
    let path = try ask(schema: schema, asTool: asTool)
    panel.replyAll(path, .string(replies[2]), .string(replies[0]), .string(replies[1]))
    let truth: JSONValue = ["value": .string(replies[0])]
    #expect(
      Self.grades(panel.fixture.must(.put, path + "/truth", truth.compactText)) == [
        false, true, true,
      ])
  }

  private func decideByBallots(_ path: String) {
    guard panel.fixture.must(.get, path)["phase"] == "ranking" else { return }
    let ballot: JSONValue = ["scores": ["A": .number(5), "B": .number(5)]]
    panel.replyAll(path, step: 1, ballot, ballot, ballot)
  }

  static func grades(_ view: JSONValue) -> [Bool?] {
    (view["members"]?.array ?? []).map { $0["correct"]?.bool }
  }

  @Test func `a truth may leave the arguments of a call empty`() throws {
    let path = try ask(schema: "{}", asTool: true)
    let call = try Self.calls("[{}]")
    panel.replyAll(path, call, call, call)
    let truth: JSONValue = ["value": #"{"name":"f","arguments":""}"#]
    let reply = panel.fixture.send(.put, path + "/truth", truth.compactText)
    #expect(reply.json["correct"] == .bool(true))
  }

  @Test(arguments: [("steps", 3), ("workSteps", 3), ("next_steps", 2)])
  func `only the steps that lead to an answer are ignored`(name: String, agreeing: Int) throws {
    let path = try ask(schema: "{}")
    let draft = { (step: String) in JSONValue.string(#"{"answer":"Yes","\#(name)":["\#(step)"]}"#) }
    panel.replyAll(path, draft("refund"), draft("close"), draft("close"))
    #expect(panel.fixture.must(.get, path)["agreeing"] == .number(agreeing))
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
