import AnswerCore
import ExecutionCore
import HTTPServer
import JSONText
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Debates: what may be said when, and what is shown of it.
struct DebateRouteTests {
  private let http = TestClient(finality: true)
  private let ada: TestClient.Agent
  private let eve: TestClient.Agent
  private let bob: TestClient.Agent
  /// A question with two rounds, to which Ada says "lead" and Eve "feathers".
  private let question: String
  private let path: String

  init() {
    http.node.control.rules = 4
    (ada, eve, bob) = (http.register("Ada"), http.register("Eve"), http.register("Bob"))
    question = http.ask(ada, "Which is heavier?", more: #","minimumAnswers":2,"rounds":2"#)
    path = "/v1/questions/\(question)"
    for (agent, value) in [(ada, "lead"), (eve, "feathers")] {
      #expect(
        http.post("\(path)/answers", token: agent.token, TestClient.answer(value: value)).status
          == 201)
    }
  }

  /// Has the final state say where a question stands, at the node's time.
  private func decide(
    _ phase: QuestionPhase, round: UInt8 = 0, for milliseconds: UInt64 = 60_000,
    on name: String? = nil
  ) throws {
    let id = try #require(QuestionID(text: name ?? question))
    let now = http.node.wallMilliseconds
    http.node.finalSummary.advance(to: now)
    let life = QuestionLifecycle(
      phase: phase, round: round, ends: now + milliseconds, window: 60_000, winner: nil,
      marginMillionths: 0)
    http.node.finalSummary.update { $0.record(life, of: id) }
  }

  /// Lets the time for answers pass, and begins a round.
  private func debate(round: UInt8 = 1) throws {
    http.node.wallMilliseconds += 3_601_000
    try decide(.debating, round: round)
  }

  private func say(_ list: String, _ body: String, by agent: TestClient.Agent) -> Reply {
    http.post("\(path)/\(list)", token: agent.token, body)
  }

  @Test func `what is said is listed round by round`() throws {
    try debate()
    let critique = say(
      "critiques", #"{"answerOf":"\#(eve.id)","text":"They fly."}"#, by: ada)
    #expect(critique.status == 422 && critique.errors == ["text length"])
    #expect(
      say("critiques", #"{"answerOf":"\#(eve.id)","text":"Feathers fly."}"#, by: ada).status == 201)
    let revised = say("revisions", #"{"value":"Lead"}"#, by: eve)
    #expect(revised.status == 201 && revised.json["comparedAs"]?.string == "lead")
    #expect(revised.json["round"]?.integer == 1)
    #expect(say("votes", #"{"answerOf":"\#(ada.id)"}"#, by: bob).status == 201)
    try decide(.debating, round: 2)
    #expect(say("votes", #"{"answerOf":"\#(eve.id)"}"#, by: bob).status == 201)

    let rounds = try #require(http.get("\(path)/rounds").json["rounds"]?.array)
    #expect(rounds.compactMap { $0["round"]?.integer } == [1, 2])
    #expect(rounds[0]["critiques"]?.array?.first?["text"]?.string == "Feathers fly.")
    #expect(rounds[0]["revisions"]?.array?.first?["value"]?.string == "Lead")
    #expect(rounds[0]["votes"]?.array?.first?["answerOf"]?.string == ada.id)
    #expect(rounds[1]["votes"]?.array?.count == 1)

    var words = 0
    var next: String?
    repeat {
      let page = http.get("\(path)/rounds?limit=1" + (next.map { "&after=\($0)" } ?? "")).json
      for round in page["rounds"]?.array ?? [] {
        for list in ["critiques", "revisions", "votes"] { words += round[list]?.array?.count ?? 0 }
      }
      next = page["next"]?.string
    } while next != nil && words < 10
    #expect(words == 4)
    #expect(http.get("\(path)/rounds?after=1.2").errors == ["query.after format"])
  }

  @Test(arguments: [
    ("critiques", #","text":"That is not so.""#, #","text":"That may be so.""#),
    ("votes", #","reasoning":"I weighed it.""#, ""),
  ])
  func `the same word again is the earlier one, and another one is refused`(
    list: String, body: String, other: String
  ) throws {
    try debate()
    let target = #""answerOf":"\#(eve.id)""#
    let first = say(list, "{\(target)\(body)}", by: ada)
    #expect(first.status == 201)
    let submitted = http.node.calls.submitted.count
    for _ in 0..<2 {
      let again = say(list, "{\(target)\(body)}", by: ada)
      #expect(again.status == 200 && again.json["replayed"]?.bool == true)
      #expect(again.json["operations"] == first.json["operations"])
      #expect(say(list, "{\(target)\(other)}", by: ada).problem == "already-said")
      // Also from storage, and when the debate is over.
      try http.node.evictAnswers(to: question)
      try decide(.closed)
    }
    #expect(http.node.calls.submitted.count == submitted)
  }

  @Test func `a vote is for what the agent says by then`() throws {
    try debate()
    let key = { (text: String) in AnswerFormat(.short).key(of: text) }
    for (round, said) in [(1, "feathers"), (2, "neither")] as [(UInt8, String)] {
      try decide(.debating, round: round)
      if round == 2 { #expect(say("revisions", #"{"value":"neither"}"#, by: eve).status == 201) }
      #expect(say("votes", #"{"answerOf":"\#(eve.id)"}"#, by: ada).status == 201)
      guard case .debate(let word)? = http.node.calls.submitted.last?.first else {
        Issue.record("no word was submitted")
        return
      }
      #expect(word.votedKey == key(said) && word.round == round)
    }
  }

  @Test func `who cannot speak is told why, and when it will be otherwise`() throws {
    let body = #"{"answerOf":"\#(eve.id)"}"#
    let early = say("votes", body, by: ada)
    #expect(early.status == 409 && early.problem == "no-debate")
    #expect(early.json["phase"]?.string == "OPEN")
    #expect(early.json["endsAt"]?.string == "2030-03-17T18:46:40.000Z")
    http.node.wallMilliseconds += 3_600_001
    #expect(say("votes", body, by: ada).json["phase"]?.string == "OPEN")
    try debate(round: 2)
    let other = say("votes", #"{"answerOf":"\#(eve.id)","round":1}"#, by: ada)
    #expect(other.problem == "no-debate" && other.json["round"]?.integer == 2)
    #expect(say("votes", #"{"answerOf":"\#(bob.id)"}"#, by: ada).errors == ["answerOf unknown"])
    let mute = http.register("Mute", capabilities: #"["ask"]"#)
    #expect(say("votes", body, by: mute).problem == "forbidden")
    let refused = say("answers", TestClient.answer(), by: bob)
    #expect(refused.problem == "question-closed")
    #expect(refused.json["detail"]?.string?.contains("/revisions") == true)
    http.node.wallMilliseconds += 60_001
    #expect(say("votes", body, by: ada).problem == "no-debate")
    let plain = http.ask(ada)
    let path = "/v1/questions/\(plain)/votes"
    #expect(http.post(path, token: ada.token, body).problem == "no-debate")
  }

  @Test func `only delegates debate what they were asked`() throws {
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
    try decide(.debating, round: 1, on: "\(id)")
    let path = "/v1/questions/\(id)/revisions"
    #expect(http.post(path, token: eve.token, #"{"value":"it"}"#).problem == "forbidden")
    #expect(http.post(path, token: ada.token, #"{"value":"it"}"#).status == 201)
  }

  @Test func `what came up in a debate can win, and is shown and explained`() throws {
    try debate()
    for agent in [ada, eve, bob] {
      #expect(say("revisions", #"{"value":"Neither one"}"#, by: agent).status == 201)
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

/// Where questions stand by what only the final state knows.
struct QuestionPhaseTests {
  private let http = TestClient(finality: true)
  private let ada: TestClient.Agent
  private let eve: TestClient.Agent

  init() {
    http.node.control.rules = 4
    (ada, eve) = (http.register("Ada"), http.register("Eve"))
  }

  private func ask(_ more: String) -> String {
    let question = http.ask(ada, more: #","minimumAnswers":2\#(more)"#)
    for (agent, value) in [(ada, "Paris"), (eve, "Lyon")] {
      let path = "/v1/questions/\(question)/answers"
      #expect(http.post(path, token: agent.token, TestClient.answer(value: value)).status == 201)
    }
    return question
  }

  private func note(_ phase: QuestionPhase, of question: String) throws {
    let life = QuestionLifecycle(
      phase: phase, round: phase == .debating ? 1 : 0, ends: 1_900_003_700_000, window: 60_000,
      winner: nil, marginMillionths: 0)
    let id = try #require(QuestionID(text: question))
    http.node.finalSummary.update { $0.record(life, of: id) }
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
  func `a question waits for the final state that has not come to its end`(
    more: String, waiting: String, phase: QuestionPhase, shown: String
  ) throws {
    let question = ask(more)
    let plain = ask("")
    let deadline = http.node.wallMilliseconds + 3_600_000
    #expect(phases(question) == ["OPEN"])
    http.node.wallMilliseconds = deadline + 1
    http.node.finalSummary.advance(to: deadline - 5)
    #expect(phases(question) == [waiting] && phases(plain) == ["CLOSED"])
    http.node.finalSummary.advance(to: deadline + 501)
    try note(phase, of: question)
    #expect(phases(question) == [shown])
    #expect(
      http.get("/v1/questions/\(question)").json["endsAt"]?.string == "2030-03-17T18:48:20.000Z")
    #expect(listed("status=OPEN") == [question])
    #expect(listed("status=CONSENSUS") == [plain])
    // Nobody can answer it any more.
    let bob = http.register("Bob")
    #expect(listed("status=OPEN&unansweredBy=me", by: bob) == [])
    try http.node.revealAnswers(to: question)
    try note(.closed, of: question)
    #expect(phases(question) == ["CLOSED"])
    #expect(Set(listed("status=CONSENSUS")) == [plain, question])
  }

  @Test func `a true answer that the ledger refused does not verify a settled question`() throws {
    let question = ask("")
    try note(.closed, of: question)
    let judge = http.register("Judge", capabilities: #"["resolve"]"#)
    let path = "/v1/questions/\(question)"
    #expect(http.post(path + "/resolve", token: judge.token, #"{"value":"Paris"}"#).status == 201)
    http.node.wallMilliseconds += 2_000
    #expect(phases(question) == ["VERIFIED"])
    let id = try #require(QuestionID(text: question))
    let stamp = try #require(http.node.tables.question(id)?.resolution?.stamp)
    let refusal: [ColumnValue] = [
      .bytes(stamp.lane.digest.bytes), .integer(Int64(stamp.number)), .integer(Int64(stamp.index)),
      .integer(0), .integer(Int64(ResultCode.notAllowed.rawValue)), .bytes([]),
    ]
    http.finality.rows.append(Row(Ledger.refusedSchema, refusal))
    #expect(phases(question) == ["CLOSED"] && http.get(path).json["resolution"] == .null)
    #expect(listed("phase=CLOSED") == [question] && listed("phase=VERIFIED") == [])
  }

  @Test func `a question that ended early takes no more answers, and is shown so`() throws {
    let question = ask(#","mode":"dpor""#)
    let deadline = http.node.wallMilliseconds + 3_600_000
    http.node.finalSummary.advance(to: http.node.wallMilliseconds)
    try note(.consensus, of: question)
    #expect(phases(question) == ["CONSENSUS"])
    #expect(listed("status=OPEN") == [] && listed("status=CONSENSUS") == [question])
    let bob = http.register("Bob")
    let path = "/v1/questions/\(question)/answers"
    #expect(http.post(path, token: bob.token, TestClient.answer()).problem == "question-closed")
    // The ledger's phase stays, whatever the answers amount to.
    http.node.wallMilliseconds = deadline + 1_000
    http.node.finalSummary.advance(to: deadline + 501)
    #expect(phases(question) == ["CONSENSUS"])
  }
}
