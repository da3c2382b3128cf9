import AnswerCore
import ExecutionCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// A ledger with one question, whose respondents are the agents from 1 on. Agent 9 asks and
/// resolves. Every operation has a block of its own, long before the deadline.
struct JuryFixture {
  static let question = Make.question(1)
  static let asker: UInt64 = 9
  /// The response of an agent that passes.
  static let pass = "(pass)"
  /// The response of an agent that fails.
  static let failure = "(failure)"

  var history: History
  let form: AnswerFormat

  init(
    _ rule: DecisionRule, of count: UInt64 = 3, form: AnswerFormat = AnswerFormat(.boolean).bare,
    choices: [String] = [], _ change: (inout QuestionTerms) -> Void = { _ in }
  ) throws {
    history = try History(version: ProtocolVersion.latest)
    self.form = form
    let registrations =
      (1...count).map { Make.register($0) } + [Make.register(Self.asker, [.ask, .resolve])]
    _ = try history.run(at: now + 10, registrations)
    var terms = QuestionTerms(asking: form)
    terms.respondents = (1...count).map(Make.agent)
    terms.rule = rule
    change(&terms)
    try accept(
      .ask(
        QuestionPosting(
          question: Self.question, asker: Make.agent(Self.asker), terms: terms,
          text: "May the table be dropped?", category: .factual, deadlineMilliseconds: 60_000,
          minimumAnswers: UInt32(terms.votesRequired ?? 1), choices: choices)))
  }

  var now: UInt64 { history.ledger.timestamp }
  var phase: QuestionPhase? { history.ledger.question(Self.question)?.phase }
  var result: QuestionResult? {
    history.rows(of: QuestionResult.schema).first.flatMap { QuestionResult($0.values) }
  }

  mutating func run(_ operation: SwarmOperation) throws -> [ResultCode] {
    try history.run(at: now + 10, [operation])
  }

  mutating func accept(_ operation: SwarmOperation) throws {
    let codes = try run(operation)
    try #require(codes == [.accepted])
  }

  func posting(_ value: String, by agent: UInt64) -> AnswerPosting {
    let special = [Self.pass: AnswerFormat.pass, Self.failure: .failure][value]
    return AnswerPosting(
      question: Self.question, agent: Make.agent(agent), form: special ?? form,
      value: special == nil ? value : "", content: "It is what it is.",
      reasoning: "Because everybody knows it well.", confidenceMillionths: 500_000,
      stakeMillionths: 0)
  }

  mutating func answer(_ value: String, by agent: UInt64) throws {
    try accept(.answer(posting(value, by: agent)))
  }

  /// Lets the respondents answer in the order of their IDs.
  mutating func answer(_ values: String...) throws {
    for (agent, value) in zip(UInt64(1)..., values) { try answer(value, by: agent) }
  }

  mutating func vote(for value: String, of author: UInt64, by agent: UInt64) throws {
    let vote = DebateMessage(
      votingFor: Make.agent(author), withKey: form.key(of: value), to: Self.question,
      by: Make.agent(agent), round: 1, reasoning: "")
    try accept(.debate(vote))
  }

  mutating func resolve(_ value: String) throws {
    try accept(Make.resolve(1, by: Self.asker, value, form: form))
  }

  /// Lets the current window expire.
  mutating func timeOut() throws {
    let ends = try #require(history.ledger.question(Self.question)).ends
    try history.tick(at: max(now, ends) + 1_000)
  }
}
