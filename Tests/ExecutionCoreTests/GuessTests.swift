import AnswerCore
import ExecutionCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// The filter that keeps guesses of the matcher from making a consensus or costing a stake.
struct GuessTests {
  private static func policy(isStrict: Bool = true, forfeit: UInt32 = 0) -> QuestionPolicy {
    var policy = QuestionPolicy(forfeitMillionths: forfeit, boundsWeights: true)
    policy.isStrict = isStrict
    return policy
  }

  /// Returns the phase, the stored outcome, and the answer that it shows.
  private func decide(
    _ text: String, _ values: [String], as kind: AnswerFormat.Kind = .short, isStrict: Bool = true,
    rounds: UInt8 = 0, version: UInt16 = ProtocolVersion.latest, upgradesWhileOpen: Bool = false
  ) throws -> (phase: QuestionPhase?, outcome: OutcomeSummary, shown: String?) {
    var swarm = try SignedSwarm(version: version)
    let question = try swarm.ask(
      rounds: rounds, policy: Self.policy(isStrict: isStrict), text: text, kind: kind)
    for (agent, value) in values.enumerated() {
      try swarm.accept(.answer(swarm.answer(question, by: agent, value)))
    }
    if upgradesWhileOpen { try swarm.history.upgrade(to: 10) }
    swarm.history.ledger = try swarm.history.reopened()
    try swarm.timeOut(question)
    let part = try swarm.history.rows(of: Ledger.decisionPartSchema).first.map(Ledger.decisionPart)
    let outcome = try part.map { try StoredDecision($0).summary } ?? .empty
    let author = SignedSwarm.agents.firstIndex { $0 == outcome.groups.first?.representative }
    return (swarm.history.ledger.question(question)?.phase, outcome, author.map { values[$0] })
  }

  @Test(arguments: [
    ("Is there a deadline?", "Yes, it is 90 days.", "Yes, it is 14 days.", AnswerFormat.Kind.short),
    ("Which allergens does the cake contain?", "Milk", "Milk, Peanuts", .short),
    ("Who won the election?", "Smith", "Smith would have won the election.", .short),
    ("How many people live there?", "5", "5 lakhs", .integer),
    ("What was the net result?", "a profit of 200 dollars", "200 dollars", .decimal),
  ])
  func `a guess groups answers, and makes a consensus only under the earlier rule`(
    text: String, one: String, other: String, kind: AnswerFormat.Kind
  ) throws {
    let values = [one, one, other, other]
    for strict in [
      try decide(text, values, as: kind), try decide(text, values, as: kind, version: 9),
      try decide(text, values, as: kind, isStrict: false),
      try decide(text, values, as: kind, isStrict: false, version: 9, upgradesWhileOpen: true),
    ] {
      #expect(strict.phase == .closed)
      #expect(strict.outcome.groups.map(\.count) == [4] && strict.outcome.guessedCount == 2)
    }
    let lenient = try decide(text, values, as: kind, isStrict: false, version: 9)
    #expect(lenient.phase == .consensus && lenient.outcome.guessedCount == 0)
  }

  @Test func `a consensus of the earlier rule outlasts the upgrade`() throws {
    var swarm = try SignedSwarm(version: 9)
    let question = try swarm.ask(policy: Self.policy(isStrict: false), kind: .integer)
    for (agent, value) in ["5", "5", "5 lakhs", "5 lakhs"].enumerated() {
      try swarm.accept(.answer(swarm.answer(question, by: agent, value)))
    }
    try swarm.timeOut(question)
    let decision = swarm.history.rows(of: Ledger.decisionPartSchema)
    try swarm.history.upgrade(to: 10)
    try swarm.history.tick(at: swarm.history.ledger.timestamp + 1)
    #expect(swarm.history.ledger.question(question)?.phase == .consensus)
    try swarm.accept(swarm.truth(question, "5"))
    #expect(!decision.isEmpty && swarm.history.rows(of: Ledger.decisionPartSchema) == decision)
  }

  @Test(arguments: [
    ("What is the capital of France?", "Paris", "It is Paris", AnswerFormat.Kind.short),
    ("What is the capital of France?", "Paris", "The capital of France is Paris.", .short),
    ("What does the book cost?", "42", "42 dollars", .short),
    ("What does the book cost?", "42", "42 dollars", .integer),
    ("How many apples are left?", "42", "There are 42 apples.", .integer),
    ("How large is the lake?", "5", "5 square kilometres", .decimal),
    ("What is the solution?", "1400000", "y = 1.4 million", .decimal),
    ("Where is the tower?", "Paris, France", "It is Paris, France.", .short),
  ])
  func `answers that say nothing else still make a consensus`(
    text: String, one: String, other: String, kind: AnswerFormat.Kind
  ) throws {
    let result = try decide(text, [one, one, other, other], as: kind)
    #expect(result.phase == .consensus && result.outcome.guessedCount == 0)
  }

  @Test(arguments: [
    ("Milk, Peanuts", "Milk", AnswerFormat.Kind.short), ("5 lakhs", "5", .integer),
  ])
  func `a consensus shows the answer of its largest subgroup`(
    most: String, other: String, kind: AnswerFormat.Kind
  ) throws {
    let result = try decide("What is in it?", [other, most, most, most], as: kind)
    #expect(result.phase == .consensus && result.shown == most && result.outcome.guessedCount == 1)
  }

  @Test func `a group that needs a guess is debated`() throws {
    let values = ["Milk", "Milk", "Milk, Peanuts", "Milk, Peanuts"]
    #expect(try decide("What is in it?", values, rounds: 1).phase == .debating)
  }

  @Test(arguments: [true, false], [9, 10] as [UInt16])
  func `only a guess spares a stake`(isStrict: Bool, version: UInt16) throws {
    var swarm = try SignedSwarm(version: version)
    let question = try swarm.ask(policy: Self.policy(isStrict: isStrict, forfeit: 1_000_000))
    for (agent, value) in ["Rome", "Paris, Texas"].enumerated() {
      var answer = swarm.answer(question, by: agent, value)
      answer.stakeMillionths = 1 << UInt64(agent)
      try swarm.accept(.answer(answer))
    }
    try swarm.finish(question)
    swarm.history.ledger.evictAnswers()
    try swarm.accept(swarm.truth(question, "Paris, France"))
    #expect(swarm.history.ledger.treasury == (isStrict || version == 10 ? 1 : 3))
  }

  @Test(arguments: [
    ("It is London, not Paris", "Paris", AnswerFormat.Kind.short, true),
    ("5 lakhs", "500000", .integer, false), ("7 lakhs", "500000", .integer, true),
    ("5", "500000", .integer, true),
  ])
  func `an answer that is wrong without a guess loses its stake`(
    value: String, truth: String, kind: AnswerFormat.Kind, isLost: Bool
  ) throws {
    var swarm = try SignedSwarm()
    let question = try swarm.ask(policy: Self.policy(forfeit: 1_000_000), kind: kind)
    var answer = swarm.answer(question, by: 0, value)
    answer.stakeMillionths = 1
    try swarm.accept(.answer(answer))
    try swarm.finish(question)
    try swarm.accept(swarm.truth(question, truth))
    #expect(swarm.history.ledger.treasury == (isLost ? 1 : 0))
  }

  @Test func `the rule needs protocol version 9, and is no part of the signed statement`() {
    let strict = QuestionPosting(terms: QuestionTerms(SignedSwarm.form, policy: Self.policy()))
    #expect([strict, strict.asSigned].map { SwarmOperation.ask($0).protocolVersion } == [9, 8])
    #expect(SwarmOperation.ask(strict).statement == SwarmOperation.ask(strict.asSigned).encoded)
  }
}
