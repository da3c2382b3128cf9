import AnswerCore
import ExecutionCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Questions whose rule counts heads, and the table `result`.
struct HeadRuleTests {
  @Test func `a majority ends the question, and a later answer is refused`() throws {
    var jury = try JuryFixture(.majority)
    try jury.answer("No.", "false")
    let result = try #require(jury.result)
    #expect(jury.phase == .consensus && result.isDecided)
    #expect(result.value == "false" && result.supporters == 2)
    #expect(result.representative == QuestionResult.Representative(agent: Make.agent(1), round: 0))
    #expect(try jury.run(.answer(jury.posting("yes", by: 3))) == [.closed])
  }

  @Test(arguments: [true, false])
  func `silent respondents count against the rule`(isClosedByAsker: Bool) throws {
    var jury = try JuryFixture(.all)
    try jury.answer("yes", "yes")
    if isClosedByAsker {
      try jury.accept(.close(QuestionClosing(question: JuryFixture.question, closer: nil)))
    }
    try jury.timeOut()
    let result = try #require(jury.result)
    #expect(jury.phase == .closed && !result.isDecided)
    #expect(result.value.isEmpty && result.representative == nil && result.supporters == 2)
  }

  @Test func `an erased respondent is not awaited, and still counts against the rule`() throws {
    var jury = try JuryFixture(.all)
    try jury.answer("yes")
    try jury.history.erase(agents: 3)
    #expect(jury.phase == .closed)
  }

  @Test(arguments: [
    (AnswerFormat(.integer).bare, "12345678901234567890", "12345678901234567890"),
    (AnswerFormat(.decimal).bare, "2.50", "2.5"), (AnswerFormat(.short).bare, "Oslo", ""),
  ])
  func `estimates and matched texts wait for all`(form: AnswerFormat, text: String, value: String)
    throws
  {
    var jury = try JuryFixture(.majority, form: form)
    try jury.answer(text, text)
    #expect(jury.phase == .open)
    try jury.answer("7", by: 3)
    #expect(jury.phase == .consensus && jury.result?.value == value)
  }

  @Test func `a date is stored in ISO 8601, also by a restored ledger`() throws {
    var jury = try JuryFixture(.majority, form: AnswerFormat(.date))
    try jury.answer("March 5, 2020")
    var restored = jury
    restored.history.ledger = try jury.history.reopened()
    try jury.answer("5 March 2020", by: 2)
    try restored.answer("5 March 2020", by: 2)
    #expect(jury.result?.value == #""2020-03-05""#)
    #expect(restored.history.ledger.root == jury.history.ledger.root)
    #expect(try jury.history.restored().root == jury.history.ledger.root)
  }

  @Test func `a guess is no vote`() throws {
    var jury = try JuryFixture(.all, of: 2, form: AnswerFormat(.short).bare)
    try jury.answer("Milk", "Milk, Peanuts")
    #expect(jury.phase == .closed && jury.result?.supporters == 1)
  }

  @Test func `hidden answers are counted once all are revealed`() throws {
    var jury = try JuryFixture(.majority) { $0.mode = .bft }
    let reveals = zip(UInt64(1)..., ["yes", "yes", "no"]).map {
      AnswerReveal(jury.posting($1, by: $0), salt: AnswerSalt(high: $0, low: 7))
    }
    for reveal in reveals { try jury.accept(.commit(reveal.commitment)) }
    for reveal in reveals {
      #expect(jury.phase == .opening)
      try jury.accept(.reveal(reveal))
    }
    #expect(jury.phase == .consensus && jury.result?.value == "true")
  }

  @Test func `a question that may be debated waits for all, and its round for enough votes`() throws
  {
    let choices = ["red", "green", "blue"]
    var jury = try JuryFixture(.atLeast(3), of: 4, form: AnswerFormat(.choice), choices: choices) {
      $0.rounds = 1
    }
    try jury.answer("red", "green", "blue")
    #expect(jury.phase == .open)
    try jury.answer("red", by: 4)
    for agent in UInt64(1)...3 {
      #expect(jury.phase == .debating && jury.result == nil)
      try jury.vote(for: "green", of: 2, by: agent)
    }
    #expect(jury.phase == .consensus)
    #expect(jury.result?.value == #""green""# && jury.result?.supporters == 3)
  }

  @Test func `a respondent that has failed cannot debate`() throws {
    var jury = try JuryFixture(.majority, of: 3, form: AnswerFormat(.exact)) { $0.rounds = 1 }
    try jury.answer("A", "B", JuryFixture.failure)
    let revision = DebateMessage(revising: jury.posting("A", by: 3), round: 1)
    #expect(try jury.run(.debate(revision)) == [.notAllowed])
    #expect(jury.phase == .debating)
  }

  @Test func `a value from a debate is represented by its revision`() throws {
    var jury = try JuryFixture(.all, of: 2, form: AnswerFormat(.exact)) { $0.rounds = 1 }
    try jury.answer("A", "B")
    try jury.accept(.debate(DebateMessage(revising: jury.posting("C", by: 2), round: 1)))
    for agent in UInt64(1)...2 { try jury.vote(for: "C", of: 2, by: agent) }
    #expect(
      jury.result?.representative == QuestionResult.Representative(agent: Make.agent(2), round: 1))
  }

  @Test(arguments: [DecisionRule.majority, .weighted])
  func `a ground truth that ends a question is not the agents' decision`(rule: DecisionRule) throws
  {
    var jury = try JuryFixture(rule)
    try jury.answer("yes")
    try jury.resolve("Yes.")
    #expect(jury.result?.isDecided == false)
    #expect(jury.history.rows(of: QuestionResult.truthSchema).map { $0[1] } == [.text("true")])
  }

  @Test func `a ground truth leaves the result, and erasure removes both`() throws {
    var jury = try JuryFixture(.majority)
    try jury.answer("yes", "yes")
    let result = jury.result
    jury.history.ledger.evictAnswers()
    jury.history.ledger.unload(keeping: 0)
    try jury.resolve("no")
    #expect(result != nil && jury.result == result)
    try jury.accept(.retention(.erase(JuryFixture.question)))
    #expect(jury.result == nil && jury.history.rows(of: QuestionResult.truthSchema).isEmpty)
  }

  @Test func `the event of a consensus has the value, also when it is stored`() throws {
    var jury = try JuryFixture(.majority)
    try jury.answer("no", "no")
    let height = jury.history.ledger.height
    let events = jury.history.events.filter { $0.height == height }
    guard case .reached(_, let outcome) = events[1].kind else {
      Issue.record("the events are \(events)")
      return
    }
    #expect(outcome.value == "false")
    #expect(try FinalEvent.decode(FinalEvent.encode(events[...]), at: height) == events)
  }
}

/// The verdicts of a signed swarm under a rule that counts heads.
struct HeadVerdictTests {
  private func ask(_ rule: DecisionRule, in swarm: inout SignedSwarm) throws -> QuestionID {
    var terms = QuestionTerms(asking: AnswerFormat(.boolean).bare)
    terms.respondents = SignedSwarm.agents[..<3].sorted()
    terms.rule = rule
    var body = QuestionPosting(terms: terms)
    body.asker = SignedSwarm.asker
    body.text = "May the table be dropped?"
    body.deadlineMilliseconds = swarm.now + 5_000
    body.minimumAnswers = UInt32(terms.votesRequired ?? 1)
    body.question = SwarmOperation.ask(body).subjectID()
    try swarm.accept(.ask(body))
    return body.question
  }

  @Test func `a majority is no verdict if the rule requires all`() throws {
    var swarm = try SignedSwarm()
    let question = try ask(.all, in: &swarm)
    for (agent, value) in ["yes", "yes", "no"].enumerated() {
      try swarm.accept(.answer(swarm.answer(question, by: agent, value)))
    }
    let verdict = try #require(swarm.verdicts.first)
    #expect(verdict.phase == "CLOSED" && !verdict.isConclusive && verdict.answer.isEmpty)
  }

  @Test(arguments: [true, false])
  func `an early end waits for the votes that make a verdict conclusive`(isCustodial: Bool) throws {
    var swarm = try SignedSwarm(custodial: isCustodial ? [0] : [])
    let question = try ask(.majority, in: &swarm)
    for agent in 0...1 { try swarm.accept(.answer(swarm.answer(question, by: agent, "yes"))) }
    #expect(swarm.verdicts.isEmpty == isCustodial)
    if isCustodial { try swarm.accept(.answer(swarm.answer(question, by: 2, "yes"))) }
    let verdict = try #require(swarm.verdicts.first)
    #expect(verdict.isConclusive && verdict.supporters == 2)
  }
}
