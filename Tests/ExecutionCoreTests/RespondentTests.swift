import AnswerCore
import ExecutionCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// A ledger with one question that agent 1 asks. Agents 1 to 5 may answer, and every operation has
/// a block of its own, long before any deadline.
private struct QuestionFixture {
  static let form = AnswerFormat(.short).lenient
  static let question = Make.question(1)

  var history: History

  init(version: UInt16 = ProtocolVersion.latest) throws {
    history = try History(version: version)
    for agent in UInt64(1)...5 { try accept(Make.register(agent), from: agent) }
  }

  var now: UInt64 { history.ledger.timestamp }
  var lifecycle: QuestionLifecycle {
    get throws { try #require(history.ledger.question(Self.question)) }
  }
  var awaitedVotes: [AgentID] {
    history.ledger.summary.questions.awaitedVotes(on: Self.question).map(\.key)
  }

  /// Executes an operation in the lane of an agent's node.
  mutating func run(_ operation: SwarmOperation, from agent: UInt64) throws -> [ResultCode] {
    try history.run(at: now + 10, lane: Int(agent % 4), [operation])
  }

  mutating func accept(_ operation: SwarmOperation, from agent: UInt64) throws {
    let codes = try run(operation, from: agent)
    try #require(codes == [.accepted])
  }

  /// Lets the answer window or the debate round expire.
  mutating func timeOut() throws {
    // A gap between blocks in a round's first second would count as a stall, and extend it.
    for _ in 0..<3 { try history.tick(at: now + 500) }
    let ends = try lifecycle.ends
    try history.tick(at: ends + 1_000)
  }

  static func ask(
    _ respondents: [UInt64], mode: QuestionMode = .hybrid, rounds: UInt8 = 0, limit: UInt32 = 0
  ) -> SwarmOperation {
    var terms = QuestionTerms(
      form, policy: QuestionPolicy(closeAfterAnswers: limit, boundsWeights: true))
    terms.mode = mode
    terms.rounds = rounds
    terms.respondents = respondents.map(Make.agent)
    return .ask(
      QuestionPosting(
        question: question, asker: Make.agent(1), terms: terms, text: "Which city is it?",
        category: .factual, deadlineMilliseconds: 60_000, minimumAnswers: 2, choices: []))
  }

  /// Returns an answer, or a pass if `value` is `nil`.
  static func posting(_ value: String?, by agent: UInt64) -> AnswerPosting {
    AnswerPosting(
      question: question, agent: Make.agent(agent), form: value == nil ? .pass : form,
      value: value ?? "pass", content: "It is what it is.",
      reasoning: "Because everybody knows it well.", confidenceMillionths: 500_000,
      stakeMillionths: 0)
  }

  static func vote(by agent: UInt64, for other: UInt64, _ value: String, round: UInt8 = 1)
    -> SwarmOperation
  {
    .debate(
      DebateMessage(
        votingFor: Make.agent(other), withKey: form.key(of: value), to: question,
        by: Make.agent(agent), round: round, reasoning: ""))
  }

  mutating func answer(_ value: String?, by agent: UInt64) throws {
    try accept(.answer(Self.posting(value, by: agent)), from: agent)
  }
}

@Suite struct RespondentTests {
  private static let replies: [(agent: UInt64, value: String?)] = [
    (2, "Oslo"), (3, nil), (4, "I don't know"), (1, "Oslo"),
  ]

  @Test func `a question with respondents is invalid under protocol version 8`() throws {
    var fixture = try QuestionFixture(version: 8)
    #expect(try fixture.run(QuestionFixture.ask([2, 3]), from: 1) == [.invalid])
  }

  @Test(arguments: [true, false])
  func `a question does not wait for an erased respondent`(isErasedFirst: Bool) throws {
    var fixture = try QuestionFixture()
    try fixture.accept(QuestionFixture.ask([2, 3, 4]), from: 1)
    if isErasedFirst { try fixture.history.erase(agents: 4) }
    try fixture.answer("Oslo", by: 2)
    #expect(try !fixture.lifecycle.isOver)
    try fixture.answer("Oslo", by: 3)
    #expect(try fixture.lifecycle.isOver == isErasedFirst)
    if !isErasedFirst { try fixture.history.erase(agents: 4) }
    #expect(try fixture.lifecycle.phase == .consensus)
  }

  @Test func `a debate round does not wait for the vote of an erased agent`() throws {
    var fixture = try QuestionFixture()
    try fixture.accept(QuestionFixture.ask([2, 3, 4], rounds: 1), from: 1)
    for (agent, value) in zip(UInt64(2)...4, ["Oslo", "Rome", "Bern"]) {
      try fixture.answer(value, by: agent)
    }
    try fixture.accept(QuestionFixture.vote(by: 2, for: 3, "Rome"), from: 2)
    try fixture.history.erase(agents: 4)
    #expect(fixture.awaitedVotes == [Make.agent(3)])
    try fixture.accept(QuestionFixture.vote(by: 3, for: 2, "Oslo"), from: 3)
    #expect(try fixture.lifecycle.isOver)
  }

  @Test func `other agents' answers are refused and do not end the question`() throws {
    var fixture = try QuestionFixture()
    try fixture.accept(QuestionFixture.ask([2, 3]), from: 1)
    try fixture.answer("Oslo", by: 2)
    for agent: UInt64 in [1, 4] {
      let answer = QuestionFixture.posting("Oslo", by: agent)
      #expect(try fixture.run(.answer(answer), from: agent) == [.notAllowed])
    }
    #expect(try fixture.lifecycle.phase == .open)
  }

  @Test func `a question ends once all, including the asker, answer, pass or abstain`() throws {
    var fixture = try QuestionFixture()
    try fixture.accept(QuestionFixture.ask([1, 2, 3, 4]), from: 1)
    for (agent, value) in Self.replies {
      #expect(try fixture.lifecycle.phase == .open)
      try fixture.answer(value, by: agent)
    }
    #expect(try fixture.lifecycle.phase == .consensus)
    #expect(try fixture.lifecycle.ends == fixture.now)
    #expect(fixture.history.ledger.tables.question(QuestionFixture.question)?.answersCounted == 2)
  }

  @Test func `a question on which all respondents pass closes at once`() throws {
    var fixture = try QuestionFixture()
    try fixture.accept(QuestionFixture.ask([2, 3]), from: 1)
    for agent: UInt64 in [2, 3] { try fixture.answer(nil, by: agent) }
    #expect(try fixture.lifecycle.phase == .closed)
  }

  @Test func `in mode bft, the last commitment starts the reveals and the last reveal decides`()
    throws
  {
    var fixture = try QuestionFixture()
    try fixture.accept(QuestionFixture.ask([1, 2, 3, 4], mode: .bft), from: 1)
    let reveals = Self.replies.map {
      AnswerReveal(QuestionFixture.posting($1, by: $0), salt: AnswerSalt(high: $0, low: 7))
    }
    for reveal in reveals {
      #expect(try fixture.lifecycle.phase == .open)
      try fixture.accept(.commit(reveal.commitment), from: reveal.posting.agent.low)
    }
    for reveal in reveals {
      #expect(try fixture.lifecycle.phase == .opening)
      try fixture.accept(.reveal(reveal), from: reveal.posting.agent.low)
    }
    #expect(try fixture.lifecycle.isOver)
    #expect(try fixture.lifecycle.ends == fixture.now)
  }

  @Test func `an unloaded question keeps its respondents`() throws {
    var resident = try QuestionFixture()
    try resident.accept(QuestionFixture.ask([2, 3]), from: 1)
    for agent: UInt64 in [2, 3] { try resident.answer("Oslo", by: agent) }
    var unloaded = resident
    unloaded.history.ledger.evictAnswers()
    unloaded.history.ledger.unload(keeping: 0)
    #expect(unloaded.history.ledger.tables.loadedQuestionCount == 0)
    let late = SwarmOperation.answer(QuestionFixture.posting("Rome", by: 4))
    #expect(try resident.run(late, from: 4) == [.closed])
    #expect(try unloaded.run(late, from: 4) == [.closed])
    #expect(unloaded.history.ledger.root == resident.history.ledger.root)
    let terms = unloaded.history.ledger.tables.question(QuestionFixture.question)?.terms
    #expect(terms?.respondents == [2, 3].map(Make.agent))
  }

  @Test func `the electorate of a signed verdict is the respondents`() throws {
    var swarm = try SignedSwarm()
    let question = try swarm.ask(respondents: [0, 1])
    for agent in 0...1 { try swarm.accept(.answer(swarm.answer(question, by: agent, "Oslo"))) }
    let verdict = try #require(swarm.verdicts.first)
    #expect(verdict.electorate == 2)
    #expect(verdict.supporters == 2)
    #expect(verdict.isConclusive)
  }
}

@Suite struct EarlyRoundTests {
  private static let answers: [(agent: UInt64, value: String)] = [
    (1, "Oslo"), (2, "Oslo"), (3, "Rome"), (4, "Rome"),
  ]

  /// Returns a ledger in which agents 1 to 4 have answered and split evenly.
  private func split(_ ask: SwarmOperation, version: UInt16 = ProtocolVersion.latest) throws
    -> QuestionFixture
  {
    var fixture = try QuestionFixture(version: version)
    try fixture.accept(ask, from: 1)
    for (agent, value) in Self.answers { try fixture.answer(value, by: agent) }
    return fixture
  }

  private func voteForOslo(_ agents: ClosedRange<UInt64>, in fixture: inout QuestionFixture) throws
  {
    for agent in agents {
      try fixture.accept(QuestionFixture.vote(by: agent, for: 1, "Oslo"), from: agent)
    }
  }

  @Test(arguments: [
    QuestionFixture.ask([1, 2, 3, 4], rounds: 2), QuestionFixture.ask([], rounds: 2, limit: 4),
  ])
  func `the last vote ends a round`(ask: SwarmOperation) throws {
    var fixture = try split(ask)
    try voteForOslo(1...3, in: &fixture)
    #expect(try fixture.lifecycle.phase == .debating)
    #expect(fixture.awaitedVotes == [Make.agent(4)])
    try voteForOslo(4...4, in: &fixture)
    #expect(try fixture.lifecycle.phase == .consensus)
    #expect(try fixture.lifecycle.winner == QuestionFixture.form.key(of: "Oslo"))
    #expect(try fixture.lifecycle.ends == fixture.now)
    #expect(fixture.awaitedVotes.isEmpty)
    #expect(fixture.history.ledger.brokenInvariant == nil)
  }

  @Test func `a revision does not end a round`() throws {
    var fixture = try split(QuestionFixture.ask([1, 2, 3, 4], rounds: 1))
    let revision = DebateMessage(revising: QuestionFixture.posting("Oslo", by: 4), round: 1)
    try fixture.accept(.debate(revision), from: 4)
    try voteForOslo(1...3, in: &fixture)
    #expect(try fixture.lifecycle.phase == .debating)
    try fixture.accept(QuestionFixture.vote(by: 4, for: 4, "Oslo"), from: 4)
    #expect(try fixture.lifecycle.phase == .consensus)
  }

  @Test func `an agent that is not a respondent cannot vote`() throws {
    var fixture = try split(QuestionFixture.ask([1, 2, 3, 4], rounds: 1))
    #expect(try fixture.run(QuestionFixture.vote(by: 5, for: 1, "Oslo"), from: 5) == [.notAllowed])
  }

  @Test func `a vote without an answer does not replace a missing one`() throws {
    var fixture = try split(QuestionFixture.ask([], rounds: 1, limit: 4))
    try voteForOslo(2...5, in: &fixture)
    #expect(try fixture.lifecycle.phase == .debating)
    #expect(fixture.awaitedVotes == [Make.agent(1)])
  }

  @Test(arguments: [nil, "I don't know"])
  func `a round does not wait for a respondent that passed or abstained`(reply: String?) throws {
    var fixture = try split(QuestionFixture.ask([1, 2, 3, 4, 5], rounds: 1))
    try fixture.answer(reply, by: 5)
    try voteForOslo(1...4, in: &fixture)
    #expect(try fixture.lifecycle.phase == .consensus)
  }

  @Test func `under protocol version 8 a round lasts until its deadline`() throws {
    var fixture = try split(QuestionFixture.ask([], rounds: 1, limit: 4), version: 8)
    try voteForOslo(1...4, in: &fixture)
    #expect(try fixture.lifecycle.phase == .debating)
    try fixture.timeOut()
    #expect(try fixture.lifecycle.phase == .consensus)
  }

  @Test func `without respondents or a limit a round lasts until its deadline`() throws {
    var fixture = try split(QuestionFixture.ask([], rounds: 1))
    try fixture.timeOut()
    try voteForOslo(1...4, in: &fixture)
    #expect(try fixture.lifecycle.phase == .debating)
    try fixture.timeOut()
    #expect(try fixture.lifecycle.phase == .consensus)
  }

  @Test func `each round waits for its own votes`() throws {
    var fixture = try split(QuestionFixture.ask([1, 2, 3, 4], rounds: 3))
    for round in UInt8(1)...3 {
      #expect(fixture.awaitedVotes == [1, 2, 3, 4].map(Make.agent))
      for (agent, value) in Self.answers {
        #expect(try fixture.lifecycle.round == round)
        let vote = QuestionFixture.vote(by: agent, for: agent, value, round: round)
        try fixture.accept(vote, from: agent)
      }
    }
    #expect(try fixture.lifecycle.phase == .closed)
    #expect(fixture.history.ledger.brokenInvariant == nil)
  }

  @Test func `a ledger restored in the middle of a round ends it in the same block`() throws {
    var running = try split(QuestionFixture.ask([1, 2, 3, 4], rounds: 1))
    try voteForOslo(1...2, in: &running)
    let midRound = running
    try voteForOslo(3...4, in: &running)
    for ledger in try [midRound.history.restored(), midRound.history.reopened()] {
      var restored = midRound
      restored.history.ledger = ledger
      #expect(restored.awaitedVotes == [3, 4].map(Make.agent))
      try voteForOslo(3...4, in: &restored)
      #expect(try restored.lifecycle.phase == .consensus)
      #expect(restored.history.ledger.root == running.history.ledger.root)
      #expect(restored.history.events == running.history.events)
    }
  }
}
