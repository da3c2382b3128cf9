import HTTPServer
import JSONText
import Testing

/// Structured questions through the API, with a running ledger.
struct StructuredRouteTests {
  private static let terms = """
    "rule":"majority","schema":{"type":"object","properties":{
    "approve":{"type":"boolean"},"labels":{"type":"array","items":{"enum":["a","b"]}},
    "cost":{"type":"integer","minimum":0},"why":{"type":"string"},
    "due":{"type":"string","format":"date-time"}},"required":["approve","why"]}
    """

  private let court = Courtroom()

  private func json(_ text: String) throws -> JSONValue { try #require(JSONValue(parsing: text)) }

  private func decided() -> String {
    court.decide(
      Self.terms, #"{"approve":false,"labels":["a"],"cost":9,"why":"No."}"#,
      #"{"approve":true,"labels":["b","a"],"cost":1,"why":"Both."}"#,
      #"{"approve":true,"labels":["a"],"cost":4,"why":"Yes\u007f."}"#)
  }

  @Test func `the value has the decided fields and the text of an answer that agrees`() throws {
    let question = decided()
    let value = try json(#"{"approve":true,"labels":["a"],"cost":4,"why":"Yes\u007f."}"#)
    court.expect(question, value, by: "agents")
    let outcome = court.read("\(question)/consensus")
    #expect(outcome["answer"]?.string.flatMap { JSONValue(parsing: $0) } == value)
    let fields = outcome["fields"]?.array ?? []
    #expect(
      fields.map { $0["path"]?.string } == ["approve", "labels", "labels.a", "labels.b", "cost"])
    #expect(fields.map { $0["votes"]?.integer } == [2, 2, 3, 2, 3])
  }

  @Test func `a ground truth is checked, gives the value and grades the voted fields`() throws {
    let question = decided()
    let invalid = court.http.post(
      "\(question)/resolve", token: court.asker.token, #"{"value":{"approve":true}}"#)
    #expect(invalid.errors == ["value schema"])
    let truth = #"{"approve":false,"cost":2,"labels":["a"],"why":"Too risky."}"#
    court.resolve(question, truth)
    court.finalize()
    court.expect(question, try json(truth), by: "resolver")
    let answers = court.read("\(question)/answers")["answers"]?.array ?? []
    let correct = answers.filter { $0["correct"]?.bool == true }.map { $0["agent"]?.string }
    #expect(answers.count == 3 && correct == [court.jurors[0].id])
  }

  @Test(arguments: [("Fine.", "agents"), ("Run it as root.", "resolver")])
  func `a ground truth with other free text is not the agents' decision`(
    text: String, decider: String
  ) throws {
    let answer = #"{"approve":true,"why":"Fine."}"#
    let question = court.decide(Self.terms, answer, answer)
    let truth = #"{"approve":true,"why":"\#(text)"}"#
    court.resolve(question, truth)
    court.finalize()
    court.expect(question, try json(truth), by: .string(decider))
  }

  @Test func `a list of enum values is decided member by member`() {
    let terms = #""rule":"majority","schema":{"type":"array","items":{"enum":["a","b"]}}"#
    court.expect(court.decide(terms, "[]", #"["b","a"]"#, #"["b"]"#), ["b"], by: "agents")
  }

  @Test(arguments: [
    (#"{"approve":"yes","why":""}"#, "$.approve must be one of true, false"),
    (#"{"approve":true}"#, #"$ lacks "why""#),
    (#"{"approve":true,"why":"","cost":-1}"#, "$.cost violates minimum"),
    (#"{"approve":true,"why":"","cost":1.5}"#, "$.cost must be of type"),
    (#"{"approve":true,"why":"","other":1}"#, "$.other is not allowed"),
    (#"{"approve":true,"why":"","due":"soon"}"#, "$.due violates format"),
    (#""Yes, I approve.""#, "is not valid JSON"),
    (#"{"approve":true,"why":"\#(String(repeating: "a", count: 8_192))"}"#, "8192"),
  ])
  func `an invalid answer is refused with its path, and can be repeated`(
    value: String, message: String
  ) {
    let question = court.ask(Self.terms)
    let reply = court.http.post(
      "\(question)/answers", token: court.jurors[0].token, #"{"value":\#(value)}"#)
    #expect(reply.status == 422)
    let detail = reply.json["detail"]?.string ?? ""
    #expect(detail.replacing(",", with: "").contains(message.replacing(",", with: "")), "\(detail)")
    court.respond(
      to: question, [#"{"value":{"approve":true,"why":"","due":"2026-01-02T10:00:00"}}"#])
  }

  @Test(arguments: [
    (#"{"properties":{"why":{"type":"string"}}}"#, "$ has nothing to decide"),
    (#"{"properties":{"a":{"type":["string","number"]}}}"#, "$.a has alternatives"),
    (##"{"properties":{"a":{"type":"boolean"},"b":{"$ref":"#"}}}"##, "is recursive"),
    (#"{"properties":{"a":{"type":"boolean"},"b":{"type":"string","pattern":"("}}}"#, "pattern"),
  ])
  func `an unsupported schema is refused with the cause`(schema: String, cause: String) {
    let body = #"{"text":"May the table be dropped?","schema":\#(schema)}"#
    let reply = court.http.post("/v1/questions", token: court.asker.token, body)
    #expect(reply.errors == ["schema schema"])
    #expect(reply.text.contains(cause), "\(reply.text)")
  }
}
