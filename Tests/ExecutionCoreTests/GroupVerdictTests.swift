import AnswerCore
import ExecutionCore
import Operations
import Primitives
import Records
import SwarmState
import Testing
import Wire

/// The verdicts of questions whose answers agree in other words, or that name respondents.
struct GroupVerdictTests {
  /// The wordings of each opinion. An empty one is a pass.
  private static let opinions = [
    ["Oslo", "It is Oslo", "The city is Oslo."], ["Oslo, Minnesota"], ["Rome", "It is Rome"], [""],
  ]

  private func verdict(
    of values: [(agent: Int, value: String)], on question: QuestionID, in swarm: SignedSwarm,
    truth: String? = nil
  ) throws -> FinalVerdict {
    var swarm = swarm
    for (agent, value) in values {
      var answer = swarm.answer(question, by: agent, value)
      if value.isEmpty { answer.form = .pass }
      _ = try swarm.run(swarm.sign(.answer(answer)))
    }
    if let truth { try swarm.accept(swarm.truth(question, truth)) }
    try swarm.finish(question)
    return try #require(swarm.verdicts.first)
  }

  private func verdict(_ values: String..., truth: String? = nil) throws -> FinalVerdict {
    var swarm = try SignedSwarm()
    let question = try swarm.ask()
    return try verdict(
      of: values.enumerated().map { ($0, $1) }, on: question, in: swarm, truth: truth)
  }

  @Test(arguments: 0..<150)
  func `unique: whatever is omitted or reordered, at most one opinion is conclusive`(seed: Int)
    throws
  {
    var random = Xoshiro256(seed: UInt64(seed))
    let custodial: Set<Int> = seed % 3 == 0 ? [random.next(below: 5)] : []
    let respondents = seed % 2 == 0 ? [] : (0..<5).filter { $0 != seed % 7 }
    let electors = respondents.isEmpty ? Array(0..<5) : respondents
    var swarm = try SignedSwarm(custodial: custodial)
    var policy = QuestionPolicy(boundsWeights: true)
    policy.isStrict = seed % 4 < 2
    let question = try swarm.ask(policy: policy, respondents: respondents)
    let held = (0..<5).map { _ in max(0, random.next(below: 7) - 3) }
    let wordings = held.map { Self.opinions[$0][random.next(below: Self.opinions[$0].count)] }
    let majority = (0..<3).first { opinion in
      2 * electors.count { held[$0] == opinion && !custodial.contains($0) } > electors.count
    }
    var completeAnswers: Set<String> = []
    for schedule in 0..<6 {
      let isComplete = schedule < 2
      var agents = electors.filter { _ in isComplete || random.next(below: 4) > 0 }
      random.shuffle(&agents)
      let values = agents.map {
        ($0, custodial.contains($0) ? Self.opinions[random.next(below: 3)][0] : wordings[$0])
      }
      let verdict = try verdict(of: values, on: question, in: swarm)
      #expect(verdict.electorate == electors.count)
      #expect(verdict.isOfRespondents == !respondents.isEmpty)
      #expect(!isComplete || verdict.isConclusive == (majority != nil))
      guard verdict.isConclusive else { continue }
      #expect(Self.opinions[try #require(majority)].contains(verdict.answer))
      if isComplete { completeAnswers.insert(verdict.answer) }
    }
    #expect(completeAnswers.count <= 1)
  }

  @Test func `a group is conclusive only once all have answered or passed`() throws {
    let complete = try verdict("It is Oslo", "Oslo", "The city is Oslo.", "Rome", "")
    #expect(complete.isConclusive && complete.answer == "Oslo" && complete.supporters == 3)
    #expect(try !verdict("It is Oslo", "Oslo", "The city is Oslo.", "Rome").isConclusive)
  }

  @Test func `a majority's key is the verdict in any phase`() throws {
    let bare = try verdict("Oslo", "Oslo", "Oslo", "Rome", "Rome")
    #expect(bare.isConclusive && bare.phase == "CLOSED")
    let early = try verdict("Oslo", "Oslo", "Oslo", truth: "Rome")
    #expect(early.isConclusive && early.answer == "Oslo" && early.phase == "VERIFIED")
    let longer = try verdict("Oslo", "Oslo, Norway", "Oslo, Norway", "Oslo, Norway")
    #expect(longer.isConclusive && longer.answer == "Oslo, Norway")
  }

  @Test(arguments: [true, false])
  func `the rule, which nobody signs, does not decide a verdict`(isStrict: Bool) throws {
    var swarm = try SignedSwarm()
    var policy = QuestionPolicy(boundsWeights: true)
    policy.isStrict = isStrict
    let question = try swarm.ask(policy: policy, kind: .integer)
    let values = [(0, "5"), (1, "5"), (2, "5 lakhs"), (3, "5 lakhs")]
    let verdict = try verdict(of: values, on: question, in: swarm)
    #expect(!verdict.isConclusive && verdict.supporters == 2)
  }

  @Test func `a boolean verdict has no details`() throws {
    var swarm = try SignedSwarm()
    let question = try swarm.ask(kind: .boolean)
    let values = [(0, "Yes, it is 90 days"), (1, "Yes, it is 14 days"), (2, "Yes, it is 7 days")]
    let verdict = try verdict(of: values, on: question, in: swarm)
    #expect(verdict.isConclusive && verdict.answer == "yes")
  }

  @Test func `a debate that overturns the majority is no consensus`() throws {
    var swarm = try SignedSwarm()
    let question = try swarm.ask(rounds: 1)
    for (agent, city) in ["Oslo", "Oslo", "Oslo", "Rome", "Rome"].enumerated() {
      try swarm.accept(.answer(swarm.answer(question, by: agent, city)))
    }
    try swarm.timeOut(question)
    for agent in 0..<5 {
      try swarm.accept(
        .debate(DebateMessage(revising: swarm.answer(question, by: agent, "Rome"), round: 1)))
    }
    let verdict = try verdict(of: [], on: question, in: swarm)
    #expect(verdict.isConclusive && verdict.answer == "Oslo" && verdict.phase == "CLOSED")
  }

  @Test(arguments: [true, false])
  func `respondents are the electorate unless a node could have chosen them`(isCustodial: Bool)
    throws
  {
    var swarm = try SignedSwarm(custodial: isCustodial ? [0] : [])
    let question = try swarm.ask(respondents: [1, 2], by: 0)
    let verdict = try verdict(of: [(1, "Oslo"), (2, "Oslo")], on: question, in: swarm)
    #expect(verdict.electorate == (isCustodial ? 5 : 2) && verdict.isConclusive == !isCustodial)
    // Verifiers of release 0.9 read only 1 as conclusive.
    #expect(verdict.row.values.last != .integer(1))
  }
}
