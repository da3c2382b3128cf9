import AnswerCore
import ExecutionCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Corrections of ground truths in the ledger.
struct CorrectionTests {
  private static let cities = ["Oslo", "Oslo", "Oslo", "Oslo", "Rome"]

  private func resolved(as truth: String, forfeit: UInt32 = 0) throws -> (SignedSwarm, QuestionID) {
    var swarm = try SignedSwarm()
    let policy = QuestionPolicy(forfeitMillionths: forfeit, boundsWeights: true)
    let question = try swarm.ask(policy: policy, labels: QuestionLabels(tags: ["a", "b"]))
    for (agent, city) in Self.cities.enumerated() {
      try swarm.accept(.answer(swarm.answer(question, by: agent, city)))
    }
    try swarm.finish(question)
    try swarm.accept(swarm.truth(question, truth))
    return (swarm, question)
  }

  @Test(arguments: [false, true])
  func `a corrected truth leaves the records of a truth that was right at once`(restarts: Bool)
    throws
  {
    let (expected, _) = try resolved(as: "Oslo")
    var (swarm, question) = try resolved(as: "Rome")
    for city in ["Bern", "Oslo"] {
      if restarts { swarm.history.ledger = try swarm.history.reopened() }
      swarm.history.ledger.evictAnswers()
      try swarm.accept(swarm.correction(question, to: city))
    }
    let tables = [
      LiveTables.scoreSchema, LiveTables.errorsSchema, Ledger.certaintySchema, Ledger.historySchema,
      FinalVerdict.schema,
    ]
    for table in tables {
      #expect(
        Set(swarm.history.rows(of: table).map(\.digest))
          == Set(expected.history.rows(of: table).map(\.digest)), "\(table.name)")
    }
    let truth = try #require(swarm.history.ledger.tables.question(question)?.resolution)
    #expect(truth.value == "Oslo" && truth.corrections.map(\.replaced) == ["Rome", "Bern"])
    #expect(swarm.history.ledger.question(question)?.winner == truth.key)
  }

  @Test func `concurrent corrections have one winner, also if the value comes back`() throws {
    var (swarm, question) = try resolved(as: "Rome")
    let rivals = try ["Oslo", "Bern"].map { swarm.sign(try swarm.correction(question, to: $0)) }
    #expect(try swarm.run(rivals[0], rivals[1]) == [.accepted, .exists])
    try swarm.accept(swarm.correction(question, to: "Rome"))
    #expect(try swarm.run(rivals[1]) != [.accepted])
    #expect(swarm.history.ledger.tables.question(question)?.resolution?.value == "Rome")
  }

  @Test func `a correction must name the truth, and come from a resolver`() throws {
    var (swarm, question) = try resolved(as: "Rome")
    let faults: [(inout Resolution) -> Void] = [
      { $0.correction?.replaced = "Bern" }, { $0.correction?.number = 2 },
      { $0.correction?.declaration = .none }, { $0.correction?.declarer = SignedSwarm.agents[0] },
      { $0.resolver = SignedSwarm.agents[0] },
    ]
    for fault in faults {
      let codes = try swarm.run(swarm.sign(swarm.correction(question, to: "Oslo", fault)))
      #expect(codes == [.exists] || codes == [.notAllowed])
    }
  }

  @Test func `a truth that has settled stakes stays`() throws {
    var (swarm, question) = try resolved(as: "Rome", forfeit: 500_000)
    #expect(try swarm.run(swarm.sign(swarm.correction(question, to: "Oslo"))) == [.notAllowed])
  }

  @Test func `corrections and labels expire with their question`() throws {
    var (swarm, question) = try resolved(as: "Rome")
    try swarm.accept(swarm.correction(question, to: "Oslo"))
    let tables = [LiveTables.labelsSchema, LiveTables.tagSchema, LiveTables.correctionsSchema]
    #expect(tables.map { swarm.history.rows(of: $0).count } == [1, 2, 1])
    try swarm.expireAll()
    #expect(tables.allSatisfy { swarm.history.rows(of: $0).isEmpty })
  }

  @Test func `a rule and a reason survive a restart, and expire with their question`() throws {
    var swarm = try SignedSwarm()
    let question = try swarm.decideByPerson()
    swarm.history.ledger = try swarm.history.reopened()
    try swarm.accept(swarm.correction(question, to: "Oslo") { $0.details.reason = "A typo." })
    let summary = try #require(swarm.history.ledger.tables.question(question))
    #expect(summary.terms?.rule == .all && summary.resolution?.details.reason == "A typo.")
    let tables = [LiveTables.ruleSchema, LiveTables.truthDetailsSchema]
    #expect(tables.map { swarm.history.rows(of: $0).count } == [1, 1])
    try swarm.expireAll()
    #expect(tables.allSatisfy { swarm.history.rows(of: $0).isEmpty })
  }

  @Test func `a history takes back its latest grade of a kind`() {
    var history = AgentHistory()
    for grade in [true, false, true, true, nil] { history.append(grade: grade) }
    history.remove(grade: false)
    history.remove(grade: nil)
    #expect(history.recent == 0b1111 && history.ungraded == 0)
  }

  @Test func `long texts and many choices need protocol version 9`() {
    var posting = QuestionPosting(terms: QuestionTerms(SignedSwarm.form, policy: QuestionPolicy()))
    posting.text = String(repeating: "語", count: 2_000)
    #expect(SwarmOperation.ask(posting).protocolVersion == 8)
    posting.text += "?"
    #expect(SwarmOperation.ask(posting).protocolVersion == 9)
    posting.text = ""
    posting.choices = (0...64).map { "\($0)" }
    #expect(SwarmOperation.ask(posting).protocolVersion == 9)
    var answer = AnswerPosting(form: SignedSwarm.form)
    answer.reasoning = String(repeating: "a", count: 2_001)
    #expect(SwarmOperation.answer(answer).protocolVersion == 9)
  }
}
