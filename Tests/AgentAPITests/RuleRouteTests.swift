import AgentAPI
import HTTPServer
import JSONText
import NodeCore
import Primitives
import Records
import Testing

/// A node with a running ledger, an asker that also resolves, and three jurors.
struct Courtroom {
  let http: TestClient
  let asker: TestClient.Agent
  let jurors: [TestClient.Agent]

  init(version: UInt16 = ProtocolVersion.latest) {
    let node = TestNode(finalizes: true, protocolVersion: version)
    node.reportsFinalEvents = true
    let http = TestClient(over: node, finality: true)
    http.finality.servesAllRows = true
    self.http = http
    asker = http.register("Asker", capabilities: #"["ask","answer","resolve"]"#)
    jurors = ["Ada", "Bob", "Eve"].map { http.register($0) }
    finalize()
  }

  func finalize() {
    for _ in 0..<10 {
      http.node.wallMilliseconds += 100
      http.node.advance(milliseconds: 100)
      http.node.runTurn()
    }
    http.node.settle()
  }

  /// Asks all jurors, and returns the question's path.
  func ask(_ terms: String) -> String {
    let respondents = jurors.map { "\"\($0.id)\"" }.joined(separator: ",")
    return "/v1/questions/" + http.ask(asker, more: #","respondents":[\#(respondents)],\#(terms)"#)
  }

  /// Lets the first jurors respond, in one block.
  func respond(to question: String, _ bodies: [String]) {
    for (juror, body) in zip(jurors, bodies) {
      let reply = http.post("\(question)/answers", token: juror.token, body)
      #expect(reply.status == 201, "\(reply.text)")
    }
  }

  /// Asks, and finalizes the answers, which are JSON values.
  func decide(_ terms: String, _ values: String...) -> String {
    let question = ask(terms)
    respond(to: question, values.map { #"{"value":\#($0)}"# })
    finalize()
    return question
  }

  func resolve(_ question: String, _ value: String) {
    let reply = http.post("\(question)/resolve", token: asker.token, #"{"value":\#(value)}"#)
    #expect(reply.status < 300, "\(reply.text)")
  }

  func read(_ path: String) -> JSONValue { http.get(path, token: asker.token).json }

  /// Checks the default read, the final read and the explanation.
  func expect(
    _ question: String, _ value: JSONValue, by decider: JSONValue,
    sourceLocation: SourceLocation = #_sourceLocation
  ) {
    for path in ["consensus", "consensus?consistency=final", "explanation"] {
      let outcome = read("\(question)/\(path)")
      #expect(outcome["value"] == value, "\(path)", sourceLocation: sourceLocation)
      #expect(outcome["decidedBy"] == decider, "\(path)", sourceLocation: sourceLocation)
    }
  }

  func wait(for path: String) -> TestClient.SentRequest {
    let sent = http.start(.get, "\(path)waitMilliseconds=30000", token: asker.token)
    http.node.settle()
    return sent
  }
}

/// Rules, typed values and responses.
struct RuleRouteTests {
  private static let majority = #""type":"boolean","rule":"majority""#
  private let court = Courtroom()

  @Test func `after two overrules, one agent cannot approve alone`() {
    for _ in 0..<2 {
      let question = court.decide(Self.majority, "false", "true", "false")
      court.expect(question, .bool(false), by: "agents")
      court.resolve(question, "true")
      court.finalize()
      court.expect(question, .bool(true), by: "resolver")
    }
    let question = court.decide(Self.majority, "false", "true", "false")
    court.expect(question, .bool(false), by: "agents")
    let answers = court.read("\(question)/explanation")["answers"]?.array ?? []
    #expect(answers.map { $0["weight"]?.fixedPoint(scale: 0) } == [1, 1, 1])
    #expect(answers.map { $0["resolvedAnswers"]?.integer } == [2, 2, 2])
  }

  @Test func `an early end gets its block at once, and the others stop owing the question`() {
    let question = court.ask(Self.majority)
    court.finalize()
    let slow = court.jurors[2]
    func owed() -> [Int?] {
      let open = "/v1/questions?phase=OPEN&unansweredBy=me"
      return [
        court.http.get("/v1/agents/me/work", token: slow.token).json["work"]?.array?.count,
        court.http.get(open, token: slow.token).json["questions"]?.array?.count,
      ]
    }
    #expect(owed() == [1, 1])
    let sent = court.wait(for: "\(question)/consensus?")
    court.respond(to: question, [#"{"value":"Yes."}"#, #"{"value":true}"#])
    court.http.node.advance(milliseconds: 50)
    #expect(sent.reply?.json["value"] == .bool(true))
    #expect(sent.reply?.json["votesRequired"]?.integer == 2)
    #expect(owed() == [0, 0])
    let late = court.http.post("\(question)/answers", token: slow.token, #"{"value":"no"}"#)
    #expect(late.json["type"] == "/problems/question-closed")
  }

  @Test func `an outcome that misses its rule has a leader, and no value`() {
    let question = court.decide(#""type":"boolean","rule":"all""#, "true", "true", "false")
    court.expect(question, .null, by: .null)
    let outcome = court.read("\(question)/consensus")
    #expect(outcome["phase"] == "CLOSED" && outcome["winnerValue"] == .bool(true))
    #expect(outcome["answer"] == nil)
  }

  @Test(arguments: [ProtocolVersion.floor, ProtocolVersion.latest])
  func `a value has the question's type under every protocol version`(version: UInt16) {
    let court = Courtroom(version: version)
    let cases: [(terms: String, text: String, value: JSONValue)] = [
      (#""type":"boolean""#, #""No.""#, .bool(false)),
      (#""type":"integer""#, #""1,200""#, .integer(1_200)),
      (#""type":"date""#, #""March 5, 2020""#, "2020-03-05"),
      (#""choices":["Red","Green"]"#, #""green""#, "Green"),
      (#""type":"short""#, #""Oslo""#, "Oslo"),
    ]
    for (terms, text, value) in cases {
      court.expect(court.decide(terms, text, text, text), value, by: "agents")
    }
  }

  @Test func `a structured value joins the decided fields with the text of an answer`() {
    let schema = #"""
      {"type":"object","required":["safe","note"],
       "properties":{"safe":{"type":"boolean"},"note":{"type":"string"}}}
      """#
    let question = court.decide(
      #""rule":"majority","schema":\#(schema)"#, #"{"safe":false,"note":"It is in use."}"#,
      #"{"safe":true,"note":"It is empty."}"#, #"{"safe":true,"note":"It has a backup."}"#)
    for path in ["consensus", "consensus?consistency=final"] {
      let outcome = court.read("\(question)/\(path)")
      #expect(outcome["value"]?["safe"] == .bool(true))
      #expect(outcome["value"]?["note"] == "It is empty.")
      #expect(outcome["answer"]?.string.flatMap { JSONValue(parsing: $0) } == outcome["value"])
      #expect(outcome["fields"]?.array?.map { $0["votes"]?.integer } == [2])
    }
    let responses = court.read("\(question)/responses")["responses"]?.array ?? []
    #expect(responses.contains { $0["value"]?["note"] == "It is in use." })
  }

  @Test func `a respondent that has failed cannot vote in a debate`() {
    let question = court.ask(#""type":"boolean","rule":"majority","rounds":1"#)
    court.respond(
      to: question, [#"{"value":true}"#, #"{"value":false}"#, #"{"failure":"It crashed."}"#])
    court.finalize()
    let vote = #"{"answerOf":"\#(court.jurors[0].id)"}"#
    let replies = court.jurors.suffix(2).reversed().map {
      court.http.post("\(question)/votes", token: $0.token, vote)
    }
    #expect(replies.map(\.status) == [403, 201])
  }

  @Test func `a ground truth that agrees leaves the decision to the agents`() {
    let question = court.decide(Self.majority, "true", "true")
    court.resolve(question, #""yes""#)
    court.finalize()
    court.expect(question, .bool(true), by: "agents")
  }

  @Test func `there is no value while an overruling ground truth is not final`() {
    let question = court.decide(Self.majority, "true", "true")
    court.resolve(question, "false")
    #expect(court.read("\(question)/consensus")["value"] == JSONValue.null)
    let sent = court.wait(for: "\(question)/consensus?")
    court.finalize()
    #expect(sent.reply?.json["value"] == .bool(false))
  }

  @Test func `a wait until resolved outlasts the settlement`() {
    let question = court.decide(#""type":"boolean","rule":"all""#, "true", "false")
    let sent = court.wait(for: "\(question)/consensus?until=resolved&")
    court.finalize()
    #expect(sent.reply == nil)
    court.resolve(question, "false")
    court.http.node.advance(milliseconds: 50)
    #expect(sent.reply?.json["value"] == .bool(false))
    #expect(sent.reply?.json["decidedBy"] == "resolver")
  }

  @Test func `each respondent has a response`() {
    let question = court.ask(#""type":"boolean""#)
    func responses() -> [JSONValue] {
      let listed = court.read("\(question)/responses")["responses"]?.array ?? []
      return listed.sorted { $0["name"]?.string ?? "" < $1["name"]?.string ?? "" }
    }
    #expect(responses().map { $0["kind"] } == ["none", "none", "none"])
    court.respond(
      to: question,
      [#"{"value":"Yes."}"#, #"{"pass":true,"reasoning":"Not my field."}"#, #"{"failure":"Boom"}"#])
    court.finalize()
    let given = responses()
    #expect(given.map { $0["name"] } == ["Ada", "Bob", "Eve"])
    #expect(given.map { $0["kind"] } == ["value", "pass", "failure"])
    #expect(given.map { $0["value"] } == [.bool(true), JSONValue.null, JSONValue.null])
    #expect(given.map { $0["text"] } == ["Yes.", nil, nil])
    #expect(given.allSatisfy { $0["reasoning"] == nil })
    #expect(given.map { $0["reason"] } == [nil, "Not my field.", nil])
    #expect(given.map { $0["error"] } == [nil, nil, "Boom"])
  }

  @Test func `responses are hidden from a respondent that has not answered`() {
    let question = court.decide(Self.majority, "true")
    let listed = court.http.get("\(question)/responses", token: court.jurors[1].token)
    let responses = listed.json["responses"]?.array ?? []
    #expect(responses.count { $0["hidden"] == .bool(true) } == 1)
    #expect(responses.allSatisfy { $0["kind"] == "none" && $0["value"] == JSONValue.null })
  }

  @Test(arguments: 0...3, 1...3)
  func `pages of responses list every respondent once`(answerCount: Int, limit: Int) {
    let question = court.ask(#""type":"boolean""#)
    court.respond(to: question, Array(repeating: #"{"value":true}"#, count: answerCount))
    var responses: [JSONValue] = []
    var cursor: String? = ""
    while let query = cursor {
      let page = court.read("\(question)/responses?limit=\(limit)\(query)")
      responses += page["responses"]?.array ?? []
      cursor = page["next"]?.string.map { "&cursor=\($0)" }
    }
    #expect(responses.compactMap { $0["agent"]?.string } == court.jurors.map(\.id).sorted())
    #expect(responses.count { $0["kind"] == "value" } == answerCount)
  }
}
