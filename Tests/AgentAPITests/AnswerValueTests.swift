import JSONText
import Operations
import Records
import Testing

/// The values that a node accepts, the words that it stores, and failures.
struct AnswerValueTests {
  private static let versions = [ProtocolVersion.floor, ProtocolVersion.latest]

  /// A question, and an agent that answers and resolves it.
  private struct Fixture {
    let http: TestClient
    let agent: TestClient.Agent
    let question: String

    init(_ fields: String, version: UInt16 = ProtocolVersion.latest) {
      http = TestClient(over: TestNode(protocolVersion: version))
      agent = http.register("Ada", capabilities: #"["ask","answer","resolve"]"#)
      question = http.ask(agent, more: fields)
    }

    var stored: JSONValue? { read("answers")["answers"]?.array?.first }

    func read(_ list: String) -> JSONValue { http.get("/v1/questions/\(question)/\(list)").json }

    func post(_ body: JSONValue, to list: String = "answers") -> Reply {
      http.post("/v1/questions/\(question)/\(list)", token: agent.token, body.compactText)
    }
  }

  @Test(
    arguments: versions,
    [
      (#","type":"boolean""#, "Yes... actually no", "no", "invalid"),
      (#","type":"boolean""#, "<answer>yes</answer> but only on staging", "no", "invalid"),
      (#","choices":["yes","no"]"#, "Yes, but not on production", "no", "choice"),
      (#","choices":["approve","reject"]"#, "approve, but not today", "reject", "choice"),
      (
        #","choices":["approve","reject"]"#, "If you must: <answer>approve</answer>", "reject",
        "choice"
      ),
      (#","type":"integer""#, "5 lakhs or so", "500000", "invalid"),
      (#","type":"integer""#, "There are 42 apples.", "42", "invalid"),
      (#","type":"decimal""#, "30%", "0.3", "invalid"),
    ])
  func `a qualified value is refused everywhere, and the agent can try again`(
    version: UInt16, example: (fields: String, qualified: String, bare: String, rule: String)
  ) {
    let fixture = Fixture(example.fields + #","rounds":1"#, version: version)
    let text = JSONValue.string(example.qualified)
    let errors = ["value \(example.rule)"]
    for list in ["answers", "revisions", "resolve"] {
      #expect(fixture.post(["value": text], to: list).errors == errors, "\(list)")
    }
    let contentErrors = example.rule == "choice" ? ["value required"] : errors
    #expect(fixture.post(["content": text]).errors == contentErrors)
    let batch: JSONValue = ["answers": [["question": .string(fixture.question), "value": text]]]
    let results = fixture.http.post(
      "/v1/agents/\(fixture.agent.id)/answers/batch", token: fixture.agent.token, batch.compactText)
    #expect(results.json["results"]?.array?.first?["status"] == "refused")
    #expect(fixture.post(["value": .string(example.bare)]).status == 201)
  }

  @Test(arguments: [
    (#","choices":["Sydney","Canberra"]"#, "value", "**B) canberra**", "Canberra"),
    (#","choices":["yes","no"]"#, "value", "True.", "yes"),
    (#","choices":["yes","no"]"#, "content", "The answer is no.", "no"),
    (#","type":"boolean""#, "value", "<answer>no</answer>", "no"),
    (#","type":"integer""#, "content", "<think>Is it 41?</think>\n42", "42"),
    ("", "value", "Surely <answer>Paris</answer>", "Paris"),
  ])
  func `the agent's own words are stored`(
    fields: String, field: String, words: String, value: String
  ) {
    let fixture = Fixture(fields)
    #expect(fixture.post(.object([JSONMember(key: field, value: .string(words))])).status == 201)
    #expect(fixture.stored?["value"]?.string == value)
    #expect(fixture.stored?["content"]?.string == words)
  }

  @Test func `only a structured question takes an object, also encoded in a string`() {
    let note = JSONValue.string(String(repeating: "long ", count: 100))
    let value: JSONValue = ["safe": .bool(true), "note": note]
    #expect(Fixture("").post(["value": value]).errors == ["value type"])
    let schema: JSONValue = [
      "type": "object", "properties": ["safe": ["type": "boolean"], "note": ["type": "string"]],
    ]
    for given in [value, .string(value.compactText)] {
      let fixture = Fixture(#","schema":"# + schema.compactText)
      #expect(fixture.post(["value": ["safe": "yes"]]).status == 422)
      #expect(
        fixture.post(["value": given, "content": "It is safe."]).errors == ["content conflict"])
      #expect(fixture.post(["value": given]).status == 201)
      let content = fixture.stored?["content"]?.string.flatMap { JSONValue(parsing: $0) }
      #expect(content?.normalized == value.normalized)
    }
  }

  @Test func `a failure keeps its error, is final, and is not shown as a pass`() {
    let fixture = Fixture(#","choices":["yes","no"]"#)
    let body: JSONValue = ["failure": "\u{1b}[31mKeyError"]
    let reply = fixture.post(body)
    #expect(reply.status == 201 && reply.json["failed"] == .bool(true))
    #expect(fixture.post(body).status == 200)
    #expect(fixture.post(["value": "yes"]).problem == "already-answered")
    let stored = fixture.stored
    #expect(stored?["failed"] == .bool(true) && stored?["passed"] == nil)
    #expect(stored?["reasoning"] == "KeyError" && stored?["counted"] == .bool(false))
    let totals = fixture.read("metrics")
    #expect(totals["failures"]?.integer == 1 && totals["passes"]?.integer == 0)
    #expect(fixture.read("pattern")["points"] == [])
  }

  @Test(arguments: ["value", "content", "reasoning"])
  func `a failure stands alone`(field: String) {
    let body = JSONValue.object([JSONMember(key: field, value: "yes")]).merging(["failure": "Boom"])
    #expect(Fixture("").post(body).errors == ["failure conflict"])
  }

  @Test func `under the previous version a failure is recorded as a pass with its error`() {
    let fixture = Fixture("", version: ProtocolVersion.floor)
    #expect(fixture.post(["failure": "KeyError"]).status == 201)
    #expect(fixture.stored?["passed"] == .bool(true) && fixture.stored?["reasoning"] == "KeyError")
  }
}
