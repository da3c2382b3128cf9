import JSONText
import Testing

/// The tool `decide`, and the responses that the tool `answer` gives to it.
struct MCPDecisionTests {
  private let http = TestClient(over: TestNode(finalizes: true), finality: true)
  private let asker: MCPClient
  private let ada: MCPClient
  private let ben: MCPClient
  private let person: TestClient.Agent
  private let question: JSONValue = [
    "text": "May the agent drop the table users?", "respondents": ["ada", "ben"], "type": "boolean",
  ]

  init() {
    http.node.reportsFinalEvents = true
    http.finality.servesAllRows = true
    asker = MCPClient(http: http, token: http.register("gate").token)
    ada = MCPClient(http: http, token: http.register("ada").token)
    ben = MCPClient(http: http, token: http.register("ben").token)
    person = http.register("dana", capabilities: #"["resolve"]"#)
  }

  private func pass(milliseconds: UInt64) {
    for _ in 0..<milliseconds / 100 {
      http.node.wallMilliseconds += 100
      http.node.advance(milliseconds: 100)
      http.node.runTurn()
    }
    http.node.settle()
  }

  /// Calls `decide` and lets its whole wait pass.
  private func decide(_ arguments: JSONValue) throws -> (
    report: JSONValue, text: String, isError: Bool
  ) {
    let sent = try asker.call("decide", arguments)
    pass(milliseconds: 4_100)
    let report = try #require(sent.result["structuredContent"])
    return (report, sent.text, sent.result["isError"] == .bool(true))
  }

  private func answer(_ pending: JSONValue, as agent: MCPClient, _ fields: JSONValue) throws {
    let sent = try agent.call("answer", fields.merging(["question": pending["question"]]))
    pass(milliseconds: 500)
    #expect(sent.response != nil && sent.result["isError"] == nil, "\(sent.text)")
  }

  @Test func `a pending question has no value, and its key finds it again`() throws {
    let first = try decide(question)
    #expect(first.report["status"] == "pending" && first.text.hasPrefix("No decision yet"))
    try answer(first.report, as: ada, ["value": .bool(false)])
    let again = question.merging(["key": first.report["key"]])
    let second = try decide(again).report
    #expect(second["question"] == first.report["question"])
    #expect(second["value"] == nil && second["responses"] == nil)
    try answer(first.report, as: ben, ["value": "no"])
    let last = try decide(again)
    #expect(last.report["status"] == "decided" && last.report["value"] == .bool(false))
    #expect(last.text.hasPrefix("Decided by the agents. The value is: false") && !last.isError)
    #expect(http.get("/v1/questions").json["questions"]?.array?.count == 1)
  }

  @Test func `an undecided question is an error that holds the responses`() throws {
    let keyed = question.merging(["key": "k", "rule": "weighted"])
    let pending = try decide(keyed).report
    try answer(pending, as: ada, ["pass": "true", "reasoning": "Not my database."])
    try answer(pending, as: ben, ["failure": "Out of quota."])
    let last = try decide(keyed)
    #expect(last.isError && last.text.hasPrefix("no-decision: "), "\(last.text)")
    #expect(last.report["status"] == "undecided" && last.report["value"] == nil)
    #expect(last.text.contains("reason: Not my database.") && last.text.contains("error: Out of"))
  }

  @Test func `a review waits for the person`() throws {
    let keyed = question.merging(["key": "k", "review": .bool(true), "rule": "2"])
    let pending = try decide(keyed).report
    try answer(pending, as: ada, ["failure": "Out of quota."])
    let waiting = try decide(keyed)
    #expect(waiting.report["status"] == "inReview" && waiting.report["value"] == nil)
    let sent = try asker.call("decide", keyed)
    let path = "/v1/questions/\(pending["question"]?.string ?? "")/resolve"
    http.post(path, token: person.token, #"{"value":true,"reason":"There is a backup."}"#)
    pass(milliseconds: 2_000)
    let report = try #require(sent.result["structuredContent"])
    #expect(report["value"] == .bool(true) && report["reason"] == "There is a backup.")
    #expect(report["reviewer"]?.string == person.id)
  }

  @Test func `structured values are accepted as JSON and as text`() throws {
    let keyed = question.merging([
      "key": "k", "type": nil,
      "schema": #"{"type":"object","properties":{"safe":{"type":"boolean"}},"required":["safe"]}"#,
    ])
    let pending = try decide(keyed).report
    try answer(pending, as: ada, ["value": ["safe": .bool(true)]])
    try answer(pending, as: ben, ["value": #"{"safe": true}"#])
    let report = try decide(keyed).report
    #expect(report["value"] == ["safe": .bool(true)] && report["fields"]?.array?.count == 1)
  }

  @Test func `an empty list is an answer to a question about a set`() throws {
    let schema: JSONValue = ["type": "array", "items": ["enum": ["data", "cost"]]]
    let keyed = question.merging(["key": "k", "type": nil, "schema": schema])
    let pending = try decide(keyed).report
    for agent in [ada, ben] { try answer(pending, as: agent, ["value": [], "pass": .bool(false)]) }
    #expect(try decide(keyed).report["value"] == [])
  }

  @Test func `unclear respondents are refused before anything is asked`() throws {
    _ = http.register("ben")
    for (names, message) in [
      (["ada", "zoe"], "no agent is named zoe"), (["ben"], "2 agents are named ben"),
      (["ada", "ada"], "names an agent twice"), ([], "respondents"),
    ] {
      let refused = try decide(question.merging(["respondents": .strings(names)]))
      #expect(refused.isError && refused.text.contains(message), "\(refused.text)")
    }
    #expect(http.get("/v1/questions").json["questions"] == [])
  }
}
