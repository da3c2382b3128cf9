import EventService
import HTTPServer
import JSONText
import NodeCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// The way in which a question ends, and what is shown before and after it is settled.
struct QuestionEnding: Sendable, CustomTestStringConvertible {
  let testDescription: String
  let values: [String]
  var truth: String?
  var unsettledPhase = "OPEN"
  let phase: String
  let answer: String?

  static let all = [
    QuestionEnding(
      testDescription: "consensus", values: ["Paris", "Paris", "Paris"], phase: "CONSENSUS",
      answer: "Paris"),
    QuestionEnding(
      testDescription: "tie", values: ["Paris", "Paris", "Rome", "Rome"], phase: "CLOSED",
      answer: nil),
    QuestionEnding(
      testDescription: "too few answers", values: ["Paris"], phase: "CLOSED", answer: nil),
    QuestionEnding(
      testDescription: "ground truth", values: ["Paris", "Paris", "Paris"], truth: "Rome",
      unsettledPhase: "VERIFIED", phase: "VERIFIED", answer: "Rome"),
  ]
}

extension JSONValue {
  /// Returns the texts of the fields with a name, at any depth.
  fileprivate func texts(named name: String) -> Set<String> {
    let own = self[name]?.string.map { [$0] } ?? []
    let children = array ?? (object ?? []).map(\.value)
    return Set(own + children.flatMap { $0.texts(named: name) })
  }
}

/// Questions that have ended at this node while its ledger finalizes nothing.
struct UnsettledOutcomeTests {
  private let webhooks: WebhookHarness
  private let asker: TestClient.Agent
  private let agents: [TestClient.Agent]
  private let latecomer: TestClient.Agent

  private var http: TestClient { webhooks.http }

  init() {
    webhooks = WebhookHarness(over: TestNode(finalizes: true), finality: true)
    let http = webhooks.http
    http.node.reportsFinalEvents = true
    http.finality.servesAllRows = true
    asker = http.register("Asker", capabilities: #"["ask","answer","resolve"]"#)
    // A block each, since the feed starts after the four blocks of the sample ledger.
    agents = ["Ada", "Bob", "Eve", "Ian"].map { [webhooks] name in
      webhooks.advance(seconds: 2)
      return http.register(name)
    }
    latecomer = http.register("Latecomer")
    webhooks.advance(seconds: 1)
  }

  private func ask() -> String {
    let question = http.ask(asker, more: #","deadlineSeconds":5,"choices":["Paris","Rome"]"#)
    webhooks.advance(seconds: 1)
    return question
  }

  /// Stalls finality, and takes a question past its deadline.
  private func end(_ question: String, by ending: QuestionEnding) {
    http.node.withholdsFinality = true
    let path = "/v1/questions/\(question)"
    for (agent, value) in zip(agents, ending.values) {
      let reply = http.post("\(path)/answers", token: agent.token, TestClient.answer(value: value))
      #expect(reply.status == 201, "\(reply.text)")
    }
    if let truth = ending.truth {
      let reply = http.post("\(path)/resolve", token: asker.token, #"{"value":"\#(truth)"}"#)
      #expect(reply.status == 201, "\(reply.text)")
    }
    webhooks.advance(seconds: 6)
  }

  private func resumeFinality() {
    http.node.withholdsFinality = false
    webhooks.advance(seconds: 15)
  }

  private func listed(_ query: String, by client: TestClient? = nil) -> Set<String> {
    let reply = (client ?? http).get("/v1/questions?\(query)", token: latecomer.token)
    #expect(reply.status == 200, "\(reply.text)")
    return Set((reply.json["questions"]?.array ?? []).compactMap { $0["id"]?.string })
  }

  /// Returns the result of every read that shows a question's phase, and whether it has `answer`.
  private func reads(of question: String) throws -> [(String, JSONValue, hasAnswer: Bool)] {
    let path = "/v1/questions/\(question)"
    let mcp = MCPClient(http: http, token: asker.token)
    func get(_ target: String, hasAnswer: Bool) -> (String, JSONValue, hasAnswer: Bool) {
      (target, http.get(target).json, hasAnswer)
    }
    func tool(_ name: String, _ arguments: JSONValue) throws -> JSONValue {
      let sent = try mcp.call(name, arguments)
      http.node.advance(milliseconds: 4_000)
      return sent.result["structuredContent"] ?? .null
    }
    func resource(_ suffix: String) throws -> JSONValue {
      let uri = JSONMember(key: "uri", value: .string("swarm://questions/\(question)\(suffix)"))
      let contents = try mcp.request("resources/read", [uri]).result["contents"]?.array
      return try JSONValue.parse(Array(try #require(contents?.first?["text"]?.string).utf8))
    }
    let waiting = http.start(.get, "\(path)/consensus?waitMilliseconds=100")
    http.node.advance(milliseconds: 100)
    let named: JSONValue = ["question": .string(question)]
    let document = "{ questions { nodes { phase status consensus { phase answer } } } }"
    return [
      get(path, hasAnswer: false), get("\(path)/consensus", hasAnswer: true),
      get("\(path)/explanation", hasAnswer: false), get("/v1/questions", hasAnswer: false),
      get("/v1/questions?include=outcomes", hasAnswer: true),
      ("a wait", waiting.reply?.json ?? .null, true), ("GraphQL", http.query(document), true),
      ("MCP consensus", try tool("consensus", named), true),
      ("MCP await_outcome", try tool("await_outcome", named), true),
      ("MCP explain", try tool("explain", named), false),
      ("MCP list_questions", try tool("list_questions", [:]), false),
      ("MCP question resource", try resource(""), false),
      ("MCP outcome resource", try resource("/consensus"), true),
    ]
  }

  private func expect(_ question: String, in phase: String, answer: String?) throws {
    for (name, json, hasAnswer) in try reads(of: question) {
      #expect(json.texts(named: "phase") == [phase], "\(name)")
      #expect(json.texts(named: "status").isSubset(of: [phase]), "\(name)")
      let answers = hasAnswer ? [answer].compactMap(\.self) : []
      #expect(json.texts(named: "answer") == Set(answers), "\(name)")
    }
    for filter in ["OPEN", "OPENING", "DEBATING", "CONSENSUS", "CLOSED", "VERIFIED"] {
      #expect(listed("phase=\(filter)") == (filter == phase ? [question] : []), "\(filter)")
    }
  }

  @Test(arguments: QuestionEnding.all)
  func `no read has an answer or an end until the question is settled`(ending: QuestionEnding)
    throws
  {
    let question = ask()
    end(question, by: ending)
    try expect(question, in: ending.unsettledPhase, answer: nil)
    let outcome = http.get("/v1/questions/\(question)/consensus").json
    #expect(outcome["settled"] == .bool(false))
    #expect((outcome["winner"]?.string != nil) == (ending.values.count >= 3))
    let final = http.get("/v1/questions/\(question)/consensus?consistency=final").json
    #expect(final["phase"] == "OPEN" && final["answer"] == nil)
    let text = try MCPClient(http: http).call("consensus", ["question": .string(question)]).text
    let opening = ending.truth == nil ? "The question is not settled" : "The ground truth was"
    #expect(text.hasPrefix(opening), "\(text)")
    resumeFinality()
    try expect(question, in: ending.phase, answer: ending.answer)
  }

  @Test(arguments: QuestionEnding.all)
  func `events announce an end once it is settled, and a consensus only if there is one`(
    ending: QuestionEnding
  ) throws {
    let question = ask()
    let topic = "question:\(question)"
    let sink = try #require(http.start(.get, "/v1/events?rooms=\(topic)").sink)
    let sockets = SocketHarness(sharing: http)
    let handshake = try sockets.open()
    let socket = try #require(handshake.socket)
    handshake.session?.receiveText(#"{"type":"join","id":1,"room":"\#(topic)"}"#)
    sockets.settle(socket)
    #expect(webhooks.create(asker.token, topics: #"["\#(topic)"]"#).status == 201)
    webhooks.advance(seconds: 1)
    var streamed: [JSONValue] = []
    func delivered() throws -> [(String, JSONValue)] {
      streamed += sink.takeEvents().map(\.data)
      sockets.settle(socket)
      let posted = try webhooks.posted.map { try JSONValue.parse($0.body) }
      return [
        ("SSE", .array(streamed)), ("WebSocket", .array(socket.messages)),
        ("webhook", .array(posted)),
      ]
    }
    end(question, by: ending)
    for (name, events) in try delivered() {
      let types = events.texts(named: "type")
      #expect(types.contains("answer:submitted"), "\(name)")
      #expect(types.isDisjoint(with: ["consensus:reached", "question:closed"]), "\(name)")
      #expect(
        events.texts(named: "phase").isSubset(of: ["OPEN", ending.unsettledPhase]), "\(name)")
      #expect(events.texts(named: "answer").isEmpty, "\(name)")
    }
    resumeFinality()
    for (name, events) in try delivered() {
      let types = events.texts(named: "type")
      #expect(types.contains("question:closed"), "\(name)")
      #expect(types.contains("consensus:reached") == (ending.phase == "CONSENSUS"), "\(name)")
      #expect(events.texts(named: "phase").contains(ending.phase), "\(name)")
    }
  }

  @Test(arguments: QuestionEnding.all)
  func `an unsettled question that has ended is no work, and refuses answers`(
    ending: QuestionEnding
  ) {
    let question = ask()
    func work() -> Int? {
      http.get("/v1/agents/me/work", token: latecomer.token).json["work"]?.array?.count
    }
    let owed = ["phase=OPEN&unansweredBy=me", "phase=OPEN&unansweredBy=me&ids=\(question)"]
    #expect(work() == 1 && owed.allSatisfy { listed($0) == [question] })
    end(question, by: ending)
    #expect(work() == 0 && owed.allSatisfy { listed($0).isEmpty })
    let late = http.post(
      "/v1/questions/\(question)/answers", token: latecomer.token, TestClient.answer())
    #expect(late.status == 409, "\(late.text)")
  }

  @Test func `ground truth that the ledger rejected does not verify a settled question`() throws {
    let question = ask()
    webhooks.advance(seconds: 8)
    let id = try #require(QuestionID(text: question))
    let judge = AgentID(high: 9, low: 9)
    let form = http.node.machine.tables.question(id)?.form
    http.node.withholdsFinality = true
    // The ledger does not know the judge yet when it executes the ground truth.
    http.node.receive([
      .resolve(Resolution(question: id, resolver: judge, form: form, value: "Rome")),
      .register(
        AgentRegistration(
          agent: judge, name: "Judge", description: "", platform: "custom", specialties: [],
          capabilities: .all, tokenDigest: Digest(words: 9, 0, 0, 9))),
    ])
    #expect(http.get("/v1/questions/\(question)").json["phase"] == "VERIFIED")
    resumeFinality()
    try expect(question, in: "CLOSED", answer: nil)
    #expect(http.get("/v1/questions/\(question)").json["resolution"] == .null)
  }

  @Test func `an unsettled question stays in the list of open ones, however long it waits`() {
    let final = ask()
    http.node.withholdsFinality = true
    let pending = ask()
    #expect(listed("phase=OPEN") == [final, pending])
    http.node.wallMilliseconds += 30 * 86_400_000
    #expect(listed("phase=OPEN") == [final, pending])
    let restarted = TestClient(over: http.node, finality: true)
    restarted.finality.servesAllRows = true
    #expect(listed("phase=OPEN", by: restarted) == [final, pending])
  }
}
