import HTTPServer
import JSONText
import Operations
import Primitives
import Records
import Testing

/// The rounds to a majority that requests need when they wait for an outcome or for work.
struct WaitingRoundTests {
  private let http: TestClient
  private let asker: TestClient.Agent
  private let ada: TestClient.Agent
  private let question: String

  private var node: TestNode { http.node }
  private var rounds: Int { node.host.majority.roundCount }

  init() {
    http = TestClient(over: TestNode(finalizes: true), finality: true)
    http.node.reportsFinalEvents = true
    http.finality.servesAllRows = true
    asker = http.register("Asker", capabilities: #"["ask","resolve"]"#)
    ada = http.register("Ada")
    question = http.ask(asker, more: #","closeAfterAnswers":1"#)
    pass(milliseconds: 1_000)
    node.host.majority.isSoleVoter = false
  }

  private func pass(milliseconds: UInt64) {
    for _ in 0..<milliseconds / 100 {
      node.wallMilliseconds += 100
      node.advance(milliseconds: 100)
      node.runTurn()
    }
    node.settle()
  }

  private func wait(for path: String, query: String = "") -> TestClient.SentRequest {
    let sent = http.start(.get, "\(path)?waitMilliseconds=3000\(query)", token: ada.token)
    node.settle()
    return sent
  }

  private func waitForOutcome(query: String = "") -> TestClient.SentRequest {
    wait(for: "/v1/questions/\(question)/consensus", query: query)
  }

  private func answer() {
    let path = "/v1/questions/\(question)/answers?consistency=local"
    #expect(http.post(path, token: ada.token, TestClient.answer()).status == 201)
    pass(milliseconds: 1_000)
  }

  /// Returns the ID of a question that another node has acknowledged, and that a round delivers.
  private func askElsewhere() throws -> String {
    let posting = QuestionPosting(
      question: QuestionID(high: 7, low: 7), asker: try #require(AgentID(text: asker.id)),
      text: "What was asked elsewhere?", category: .factual,
      deadlineMilliseconds: node.wallMilliseconds + 60_000, minimumAnswers: 1, choices: [])
    node.host.majority.deliver = { [unowned node] in node.receive([.ask(posting)]) }
    return posting.question.description
  }

  @Test func `a wait that sees its question settle needs no round`() throws {
    let sent = waitForOutcome()
    let mcp = MCPClient(http: http)
    let tools = try [false, true].map {
      try mcp.call("await_outcome", ["question": .string(question)], progress: $0)
    }
    pass(milliseconds: 1_500)
    answer()
    #expect(sent.reply?.json["answer"] == "Paris")
    for tool in tools { #expect(tool.result["structuredContent"]?["answer"] == "Paris") }
    #expect(rounds == 0)
  }

  @Test func `a wait that times out catches up, unless it is local`() {
    node.host.majority.deliver = { [self] in
      #expect(throws: Never.self) { try http.answer(question, by: 1...1) }
    }
    let local = waitForOutcome(query: "&consistency=local")
    pass(milliseconds: 3_000)
    #expect(local.reply?.json["answersCounted"]?.integer == 0 && rounds == 0)
    let sent = waitForOutcome()
    #expect(rounds == 0)
    pass(milliseconds: 3_000)
    #expect(sent.reply?.json["answersCounted"]?.integer == 1 && rounds == 1)
  }

  @Test func `a wait for a question that was settled already catches up`() {
    answer()
    #expect(waitForOutcome().reply?.json["settled"] == .bool(true) && rounds == 1)
  }

  @Test func `a wait for an unknown question catches up once, and then waits`() throws {
    let sent = wait(for: "/v1/questions/\(try askElsewhere())/consensus")
    #expect(sent.reply == nil && rounds == 1)
    pass(milliseconds: 3_000)
    #expect(sent.reply?.json["phase"] == "OPEN" && rounds == 1)
  }

  @Test func `a minority returns no tentative outcome by default`() throws {
    let sent = waitForOutcome()
    let tool = try MCPClient(http: http).call("await_outcome", ["question": .string(question)])
    node.host.majority.isReachable = false
    pass(milliseconds: 4_100)
    #expect(sent.reply?.problem == "no-quorum")
    #expect(tool.text.hasPrefix("no-quorum: "), "\(tool.text)")
    http.finality.stopReason = "too few validators can vote"
    #expect(waitForOutcome().reply?.problem == "no-quorum")
  }

  @Test func `a long poll catches up only before it reports that there is no work`() throws {
    func listed(_ sent: TestClient.SentRequest) -> [String]? {
      sent.reply?.json["work"]?.array?.compactMap { $0["question"]?["id"]?.string }
    }
    #expect(listed(wait(for: "/v1/agents/me/work")) == [question] && rounds == 0)
    answer()
    let elsewhere = try askElsewhere()
    let sent = wait(for: "/v1/agents/me/work")
    #expect(sent.reply == nil && rounds == 0)
    pass(milliseconds: 3_000)
    #expect(listed(sent) == [elsewhere] && rounds == 1)
  }
}
