import AnswerCore
import ExecutionCore
import HTTPServer
import JSONText
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Validation and listing of debate messages.
struct DebateRouteTests {
  private let http = TestClient(finality: true)
  private let ada: TestClient.Agent
  private let eve: TestClient.Agent
  private let bob: TestClient.Agent
  /// A question with two rounds, to which Ada answers "lead" and Eve "feathers".
  private let question: String
  private let path: String

  init() {
    (ada, eve, bob) = (http.register("Ada"), http.register("Eve"), http.register("Bob"))
    question = http.ask(ada, "Which is heavier?", more: #","minimumAnswers":2,"rounds":2"#)
    path = "/v1/questions/\(question)"
    for (agent, value) in [(ada, "lead"), (eve, "feathers")] {
      #expect(
        http.post("\(path)/answers", token: agent.token, TestClient.answer(value: value)).status
          == 201)
    }
  }

  /// Sets a question's phase in the final state, at the node's current time.
  private func setPhase(
    _ phase: QuestionPhase, round: UInt8 = 0, for milliseconds: UInt64 = 60_000,
    on name: String? = nil
  ) throws {
    let id = try #require(QuestionID(text: name ?? question))
    let now = http.node.wallMilliseconds
    http.node.finalSummary.advance(to: now)
    let lifecycle = QuestionLifecycle(
      phase: phase, round: round, ends: now + milliseconds, window: 60_000, winner: nil,
      marginMillionths: 0)
    http.node.finalSummary.update { $0.record(lifecycle, of: id) }
  }

  /// Advances past the answer deadline and starts a debate round.
  private func startRound(round: UInt8 = 1) throws {
    http.node.wallMilliseconds += 3_601_000
    try setPhase(.debating, round: round)
  }

  private func submit(_ list: String, _ body: String, by agent: TestClient.Agent) -> Reply {
    http.post("\(path)/\(list)", token: agent.token, body)
  }

  @Test func `debate messages are listed by round`() throws {
    try startRound()
    let critique = submit(
      "critiques", #"{"answerOf":"\#(eve.id)","text":"They fly."}"#, by: ada)
    #expect(critique.status == 422 && critique.errors == ["text length"])
    #expect(
      submit("critiques", #"{"answerOf":"\#(eve.id)","text":"Feathers fly."}"#, by: ada).status
        == 201)
    let revised = submit("revisions", #"{"value":"Lead"}"#, by: eve)
    #expect(revised.status == 201 && revised.json["comparedAs"]?.string == "lead")
    #expect(revised.json["round"]?.integer == 1)
    #expect(submit("votes", #"{"answerOf":"\#(ada.id)"}"#, by: bob).status == 201)
    try setPhase(.debating, round: 2)
    #expect(submit("votes", #"{"answerOf":"\#(eve.id)"}"#, by: bob).status == 201)

    let rounds = try #require(http.get("\(path)/rounds").json["rounds"]?.array)
    #expect(rounds.compactMap { $0["round"]?.integer } == [1, 2])
    #expect(rounds[0]["critiques"]?.array?.first?["text"]?.string == "Feathers fly.")
    #expect(rounds[0]["revisions"]?.array?.first?["value"]?.string == "Lead")
    #expect(rounds[0]["votes"]?.array?.first?["answerOf"]?.string == ada.id)
    #expect(rounds[1]["votes"]?.array?.count == 1)

    var messageCount = 0
    var next: String?
    repeat {
      let page = http.get("\(path)/rounds?limit=1" + (next.map { "&after=\($0)" } ?? "")).json
      for round in page["rounds"]?.array ?? [] {
        for list in ["critiques", "revisions", "votes"] {
          messageCount += round[list]?.array?.count ?? 0
        }
      }
      next = page["next"]?.string
    } while next != nil && messageCount < 10
    #expect(messageCount == 4)
    #expect(http.get("\(path)/rounds?after=1.2").errors == ["query.after format"])
  }

  @Test(arguments: [
    ("critiques", #","text":"That is not so.""#, #","text":"That may be so.""#),
    ("votes", #","reasoning":"I weighed it.""#, ""),
  ])
  func `an identical message is replayed, and a conflicting one is rejected`(
    list: String, body: String, other: String
  ) throws {
    try startRound()
    let target = #""answerOf":"\#(eve.id)""#
    let first = submit(list, "{\(target)\(body)}", by: ada)
    #expect(first.status == 201)
    let submitted = http.node.calls.submitted.count
    for _ in 0..<2 {
      let again = submit(list, "{\(target)\(body)}", by: ada)
      #expect(again.status == 200 && again.json["replayed"]?.bool == true)
      #expect(again.json["operations"] == first.json["operations"])
      #expect(submit(list, "{\(target)\(other)}", by: ada).problem == "already-said")
      // Repeats after eviction, with the debate closed.
      try http.node.evictAnswers(to: question)
      try setPhase(.closed)
      http.node.acceptDebateMessages()
    }
    #expect(http.node.calls.submitted.count == submitted)
  }

  @Test func `a vote applies to the target agent's latest revision`() throws {
    try startRound()
    let key = { (text: String) in AnswerFormat(.short).lenient.key(of: text) }
    for (round, value) in [(1, "feathers"), (2, "neither")] as [(UInt8, String)] {
      try setPhase(.debating, round: round)
      if round == 2 { #expect(submit("revisions", #"{"value":"neither"}"#, by: eve).status == 201) }
      #expect(submit("votes", #"{"answerOf":"\#(eve.id)"}"#, by: ada).status == 201)
      guard case .debate(let message)? = http.node.calls.submitted.last?.first else {
        Issue.record("no word was submitted")
        return
      }
      #expect(message.votedKey == key(value) && message.round == round)
    }
  }

  @Test func `a rejected message reports the reason and when the phase ends`() throws {
    let body = #"{"answerOf":"\#(eve.id)"}"#
    let early = submit("votes", body, by: ada)
    #expect(early.status == 409 && early.problem == "no-debate")
    #expect(early.json["phase"]?.string == "OPEN")
    #expect(early.json["endsAt"]?.string == "2030-03-17T18:46:40.000Z")
    http.node.wallMilliseconds += 3_600_001
    #expect(submit("votes", body, by: ada).json["phase"]?.string == "OPEN")
    try startRound(round: 2)
    let other = submit("votes", #"{"answerOf":"\#(eve.id)","round":1}"#, by: ada)
    #expect(other.problem == "no-debate" && other.json["round"]?.integer == 2)
    #expect(submit("votes", #"{"answerOf":"\#(bob.id)"}"#, by: ada).errors == ["answerOf unknown"])
    let askOnly = http.register("Mute", capabilities: #"["ask"]"#)
    #expect(submit("votes", body, by: askOnly).problem == "forbidden")
    let refused = submit("answers", TestClient.answer(), by: bob)
    #expect(refused.problem == "question-closed")
    #expect(refused.json["detail"]?.string?.contains("/revisions") == true)
    http.node.wallMilliseconds += 60_001
    #expect(submit("votes", body, by: ada).problem == "no-debate")
    let plain = http.ask(ada)
    let path = "/v1/questions/\(plain)/votes"
    #expect(http.post(path, token: ada.token, body).problem == "no-debate")
  }

  @Test func `only delegates may debate a delegated question`() throws {
    let id = QuestionID(high: 5, low: 5)
    var terms = QuestionTerms(AnswerFormat(.short))
    (terms.mode, terms.rounds) = (.dpor, 1)
    let asker = try #require(AgentID(text: ada.id))
    let delegates = (1...6).map { AgentID(high: 0, low: $0) } + [asker]
    terms.delegates = delegates.sorted()
    let posting = QuestionPosting(
      question: id, asker: asker, terms: terms, text: "Which is it, after all?",
      category: .factual, deadlineMilliseconds: http.node.wallMilliseconds + 1_000,
      minimumAnswers: 1, choices: [])
    http.node.receive([.ask(posting)])
    #expect(http.get("/v1/questions/\(id)").json["delegates"]?.array?.count == 7)
    http.node.wallMilliseconds += 2_000
    try setPhase(.debating, round: 1, on: "\(id)")
    let path = "/v1/questions/\(id)/revisions"
    #expect(http.post(path, token: eve.token, #"{"value":"it"}"#).problem == "forbidden")
    #expect(http.post(path, token: ada.token, #"{"value":"it"}"#).status == 201)
  }

  @Test func `a value first proposed in a debate can win, and appears in the explanation`() throws {
    try startRound()
    for agent in [ada, eve, bob] {
      #expect(submit("revisions", #"{"value":"Neither one"}"#, by: agent).status == 201)
    }
    for isEvicted in [false, true] {
      if isEvicted { try http.node.evictAnswers(to: question) }
      let outcome = http.get("\(path)/consensus").json
      let group = outcome["groups"]?.array?.first { $0["value"]?.string == "Neither one" }
      #expect(group?["answers"]?.integer == 0)
      #expect(outcome["winner"]?.string == "Neither one")
      let explanation = http.get("\(path)/explanation").json
      #expect(explanation["answers"]?.array?.count == 2)
      #expect(explanation["lastWords"]?.array?.count == 3)
    }
    var agents: [String] = []
    var next: String?
    repeat {
      let page = http.get("\(path)/explanation?limit=1" + (next.map { "&cursor=\($0)" } ?? "")).json
      agents += (page["lastWords"]?.array ?? []).compactMap { $0["agent"]?.string }
      next = page["next"]?.string
    } while next != nil && agents.count < 10
    #expect(agents == [ada.id, eve.id, bob.id].sorted())
  }
}

/// Question phases that depend on the final state.
struct QuestionPhaseTests {
  private let http = TestClient(finality: true)
  private let ada: TestClient.Agent
  private let eve: TestClient.Agent

  init() {
    (ada, eve) = (http.register("Ada"), http.register("Eve"))
  }

  private func ask(_ extraFields: String) -> String {
    let question = http.ask(ada, more: #","minimumAnswers":2\#(extraFields)"#)
    for (agent, value) in [(ada, "Paris"), (eve, "Lyon")] {
      let path = "/v1/questions/\(question)/answers"
      #expect(http.post(path, token: agent.token, TestClient.answer(value: value)).status == 201)
    }
    return question
  }

  private func setPhase(_ phase: QuestionPhase, of question: String) throws {
    let lifecycle = QuestionLifecycle(
      phase: phase, round: phase == .debating ? 1 : 0, ends: 1_900_003_700_000, window: 60_000,
      winner: nil, marginMillionths: 0)
    let id = try #require(QuestionID(text: question))
    http.node.finalSummary.update { $0.record(lifecycle, of: id) }
  }

  private func phases(_ question: String) -> Set<String?> {
    let path = "/v1/questions/\(question)"
    let listed = http.get("/v1/questions").json["questions"]?.array ?? []
    return [
      http.get(path).json["phase"]?.string, http.get("\(path)/consensus").json["phase"]?.string,
      listed.first { $0["id"]?.string == question }?["phase"]?.string,
    ]
  }

  private func listed(_ filter: String, by agent: TestClient.Agent? = nil) -> [String] {
    let reply = http.get("/v1/questions?\(filter)", token: agent?.token)
    return (reply.json["questions"]?.array ?? []).compactMap { $0["id"]?.string }
  }

  @Test(arguments: [
    (#","rounds":1"#, "OPEN", QuestionPhase.debating, "DEBATING"),
    (#","mode":"bft""#, "OPENING", .opening, "OPENING"),
  ])
  func `a question stays open past its deadline until the final state closes it`(
    extraFields: String, waiting: String, phase: QuestionPhase, reported: String
  ) throws {
    let question = ask(extraFields)
    let plain = ask("")
    let deadline = http.node.wallMilliseconds + 3_600_000
    #expect(phases(question) == ["OPEN"])
    http.node.wallMilliseconds = deadline + 1
    http.node.finalSummary.advance(to: deadline - 5)
    #expect(phases(question) == [waiting] && phases(plain) == ["OPEN"])
    http.node.finalSummary.advance(to: deadline + 501)
    try setPhase(.closed, of: plain)
    try setPhase(phase, of: question)
    #expect(phases(question) == [reported])
    #expect(
      http.get("/v1/questions/\(question)").json["endsAt"]?.string == "2030-03-17T18:48:20.000Z")
    #expect(listed("phase=\(reported)") == [question])
    #expect(listed("phase=CLOSED") == [plain])
    // The question no longer accepts answers.
    let bob = http.register("Bob")
    #expect(listed("phase=OPEN&unansweredBy=me", by: bob) == [])
    try http.node.revealAnswers(to: question)
    try setPhase(.closed, of: question)
    #expect(phases(question) == ["CLOSED"])
    #expect(Set(listed("phase=CLOSED")) == [plain, question])
  }

  @Test func `a question that ended early rejects answers and reports its phase`() throws {
    let question = ask(#","mode":"dpor""#)
    let deadline = http.node.wallMilliseconds + 3_600_000
    http.node.finalSummary.advance(to: http.node.wallMilliseconds)
    try setPhase(.consensus, of: question)
    #expect(phases(question) == ["CONSENSUS"])
    #expect(listed("phase=OPEN") == [] && listed("phase=CONSENSUS") == [question])
    let bob = http.register("Bob")
    let path = "/v1/questions/\(question)/answers"
    #expect(http.post(path, token: bob.token, TestClient.answer()).problem == "question-closed")
    // The ledger's phase takes precedence over the tentative outcome.
    http.node.wallMilliseconds = deadline + 1_000
    http.node.finalSummary.advance(to: deadline + 501)
    #expect(phases(question) == ["CONSENSUS"])
  }
}
