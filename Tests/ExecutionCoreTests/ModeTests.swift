import AnswerCore
import ExecutionCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Tests of commit-reveal, debates and rewards in the final state.
@Suite struct ModeTests {
  private static let short = AnswerFormat(.short)

  /// Returns a history with a resolver and agents registered round-robin across the nodes.
  private func makeHistory(agents: Int = 4) throws -> History {
    var history = try History(version: 4)
    _ = try history.run(at: 2_000, [Make.register(9, [.ask, .resolve])])
    for agent in 1...agents {
      _ = try history.run(
        at: 2_000 + UInt64(agent), lane: agent % 4, [Make.register(UInt64(agent), [.answer])])
    }
    return history
  }

  private func ask(
    _ question: UInt64 = 1, minimum: UInt32 = 2, _ change: (inout QuestionTerms) -> Void
  ) -> SwarmOperation {
    guard
      case .ask(var posting) = Make.ask(
        question, by: 9, deadline: 10_000, minimum: minimum, form: ModeTests.short)
    else { preconditionFailure("not a question") }
    if var terms = posting.terms {
      change(&terms)
      posting.terms = terms
    }
    return .ask(posting)
  }

  private func reveal(_ agent: UInt64, _ value: String) -> AnswerReveal {
    guard case .answer(let posting) = Make.answer(1, by: agent, value, form: ModeTests.short) else {
      preconditionFailure("not an answer")
    }
    return AnswerReveal(posting, salt: AnswerSalt(high: agent, low: 7))
  }

  private func posting(_ agent: UInt64, _ value: String) -> AnswerPosting {
    var posting = reveal(agent, value).posting
    posting.stakeMillionths = 0
    return posting
  }

  private func lifecycle(_ history: History) throws -> QuestionLifecycle {
    try #require(history.ledger.question(Make.question(1)))
  }

  /// Expects both startup paths to restore the same state from the stored rows.
  private func expectRestorable(_ history: History) throws {
    #expect(history.ledger.brokenInvariant == nil)
    for other in [try history.restored(), try history.reopened()] {
      #expect(other.root == history.ledger.root)
      #expect(other.nextDue == history.ledger.nextDue)
      #expect(other.brokenInvariant == nil)
      #expect(other.restoreRowCount == history.ledger.restoreRowCount)
      #expect(other.question(Make.question(1)) == history.ledger.question(Make.question(1)))
    }
    #expect(try history.reopening().rowCount == history.ledger.restoreRowCount)
  }

  // MARK: Commit-reveal

  @Test func `the reveal phase starts as soon as every agent has committed`() throws {
    var history = try makeHistory()
    _ = try history.run(at: 3_000, [ask { $0.mode = .bft }])
    let answers = [(1, "yes"), (2, "Yes"), (3, "no"), (4, "yes")].map { reveal($0, $1) }
    for answer in answers.dropLast() {
      let lane = Int(answer.posting.agent.low)
      #expect(
        try history.run(at: 4_000 + UInt64(lane), lane: lane, [.commit(answer.commitment)]) == [
          .accepted
        ]
      )
      #expect(try lifecycle(history).phase == .open)
    }
    #expect(history.ledger.tables.question(Make.question(1))?.answersCounted == 0)
    #expect(try history.run(at: 4_100, lane: 0, [.commit(answers[3].commitment)]) == [.accepted])
    #expect(try lifecycle(history).phase == .opening)
    #expect(try lifecycle(history).ends == 14_100)
    #expect(history.ledger.summary.questions.inProgress[Make.question(1)]?.phase == .opening)
    try expectRestorable(history)
    #expect(try history.run(at: 4_200, lane: 0, [.reveal(answers[3])]) == [.accepted])
    #expect(try history.run(at: 4_201, lane: 1, [.reveal(answers[0])]) == [.accepted])
    #expect(try lifecycle(history).phase == .opening)
    #expect(try history.run(at: 4_202, lane: 2, [.reveal(answers[1])]) == [.accepted])
    // Three of four agree, but the ledger waits for the last, because every on-time reveal counts.
    #expect(try lifecycle(history).phase == .opening)
    #expect(try history.run(at: 4_203, lane: 3, [.reveal(answers[2])]) == [.accepted])
    #expect(try lifecycle(history).phase == .consensus)
    #expect(try lifecycle(history).winner == ModeTests.short.key(of: "yes"))
    #expect(try lifecycle(history).ends == 4_203)
    #expect(history.ledger.account(Make.agent(3))?.available == ExecutionLimits.grantMillionths)
    #expect(history.ledger.summary.questions.inProgress.isEmpty)
    try expectRestorable(history)
  }

  @Test func `an answer that is not revealed in time is not counted and loses no stake`() throws {
    var history = try makeHistory()
    _ = try history.run(at: 3_000, [ask { $0.mode = .bft }])
    let answers = [(1, "yes"), (2, "yes"), (3, "no")].map { reveal($0, $1) }
    for answer in answers {
      let lane = Int(answer.posting.agent.low)
      _ = try history.run(at: 4_000 + UInt64(lane), lane: lane, [.commit(answer.commitment)])
    }
    _ = try history.run(history.block(at: 10_501))
    #expect(try lifecycle(history).phase == .opening)
    #expect(
      try history.run(at: 10_600, lane: 1, [.reveal(answers[1])]) == [.exists],
      "another lane opens it")
    #expect(try history.run(at: 10_700, lane: 1, [.reveal(answers[0])]) == [.accepted])
    #expect(try history.run(at: 20_600, lane: 3, [.reveal(answers[2])]) == [.closed])
    try expectRestorable(history)
    _ = try history.run(history.block(at: try #require(history.ledger.nextDue)))
    #expect(try lifecycle(history).phase == .closed)
    for agent in UInt64(1)...3 {
      #expect(
        history.ledger.account(Make.agent(agent))?.available == ExecutionLimits.grantMillionths)
    }
    try expectRestorable(history)
  }

  @Test func `hundreds of agents on one node do not outvote the other nodes`() throws {
    var history = try makeHistory(agents: 3)
    let registrations = (UInt64(100)..<300).map { Make.register($0, [.answer]) }
    _ = try history.run(at: 2_900, lane: 3, registrations)
    _ = try history.run(at: 3_000, [ask { $0.mode = .bft }])
    let honest = (UInt64(1)...3).map { reveal($0, "yes") }
    let sybils = (UInt64(100)..<300).map { reveal($0, "no") }
    for answer in honest {
      let lane = Int(answer.posting.agent.low)
      _ = try history.run(at: 4_000 + UInt64(lane), lane: lane, [.commit(answer.commitment)])
    }
    _ = try history.run(at: 4_100, lane: 3, sybils.map { .commit($0.commitment) })
    #expect(try lifecycle(history).phase == .opening)
    for answer in honest {
      let lane = Int(answer.posting.agent.low)
      _ = try history.run(at: 4_200 + UInt64(lane), lane: lane, [.reveal(answer)])
    }
    _ = try history.run(at: 4_300, lane: 3, sybils.map { .reveal($0) })
    // Two nodes hold two thirds, and the third has one honest agent, too.
    #expect(try lifecycle(history).phase == .consensus)
    let groups = history.ledger.tables.outcomeInput(of: Make.question(1))?.decide().outcome.groups
    #expect(groups?.map(\.count) == [3, 200])
    #expect((666_667...680_000).contains(groups?.first?.shareMillionths ?? 0))
    #expect(history.ledger.brokenInvariant == nil)
  }

  // MARK: Debates

  /// Returns a history with a 2:2 split on a question that allows `rounds` debate rounds.
  private func disputed(rounds: UInt8) throws -> History {
    var history = try makeHistory()
    _ = try history.run(at: 3_000, [ask { $0.rounds = rounds }])
    for (agent, value) in [(1, "yes"), (2, "yes"), (3, "no"), (4, "no")] as [(UInt64, String)] {
      _ = try history.run(
        at: 4_000 + agent, lane: Int(agent) % 4,
        [Make.answer(1, by: agent, value, form: ModeTests.short)])
    }
    _ = try history.run(history.block(at: 10_501))
    return history
  }

  @Test func `a debate can turn a split vote into a consensus`() throws {
    var history = try disputed(rounds: 2)
    #expect(try lifecycle(history).phase == .debating)
    #expect(try lifecycle(history).round == 1)
    #expect(try lifecycle(history).ends == 17_501)
    try expectRestorable(history)
    let critique = DebateMessage(
      criticizing: Make.agent(3), to: Make.question(1), by: Make.agent(1), round: 1,
      text: "It was measured otherwise.")
    let yes = ModeTests.short.key(of: "yes")
    func vote(by agent: UInt64, for other: UInt64, round: UInt8) -> SwarmOperation {
      .debate(
        DebateMessage(
          votingFor: Make.agent(other), withKey: yes, to: Make.question(1), by: Make.agent(agent),
          round: round, reasoning: ""))
    }
    #expect(
      try history.run(
        at: 11_000, lane: 1,
        [
          .debate(critique), .debate(critique), vote(by: 1, for: 2, round: 2),
          vote(by: 1, for: 3, round: 1),
          .debate(DebateMessage(revising: posting(9, "yes"), round: 1)),
        ]) == [.accepted, .exists, .closed, .notAChoice, .notAllowed])
    #expect(
      try history.run(
        at: 11_001, lane: 3, [.debate(DebateMessage(revising: posting(3, "yes"), round: 1))])
        == [.accepted])
    // The initial answers remain, at half weight.
    _ = try history.run(history.block(at: try #require(history.ledger.nextDue)))
    #expect(try lifecycle(history).phase == .debating)
    #expect(try lifecycle(history).round == 2)
    try expectRestorable(history)
    #expect(
      try history.run(at: 19_000, lane: 1, [vote(by: 4, for: 3, round: 2)]) == [.accepted])
    _ = try history.run(history.block(at: try #require(history.ledger.nextDue)))
    #expect(try lifecycle(history).phase == .consensus)
    #expect(try lifecycle(history).winner == yes)
    #expect(history.ledger.account(Make.agent(3))?.locked == 0)
    try expectRestorable(history)
  }

  @Test func `a debate without messages closes without consensus`() throws {
    var history = try disputed(rounds: 1)
    #expect(try lifecycle(history).phase == .debating)
    _ = try history.run(history.block(at: try #require(history.ledger.nextDue)))
    #expect(try lifecycle(history).phase == .closed)
    #expect(history.ledger.nextDue == nil)
    #expect(try disputed(rounds: 0).ledger.question(Make.question(1))?.phase == .closed)
    try expectRestorable(history)
  }

  // MARK: Rewards

  @Test func `correct answers share a reward in proportion to their stakes`() throws {
    var history = try makeHistory()
    #expect(
      try history.run(
        at: 3_000,
        [
          ask { $0.rewardMillionths = 90_000_000 },
          ask(2) { $0.rewardMillionths = 910_000_001 },
        ]) == [.accepted, .insufficientStake])
    #expect(history.ledger.account(Make.agent(9))?.locked == 90_000_000)
    for (agent, value, stake) in [(1, "yes", 1), (2, "yes", 2), (3, "no", 6)]
      as [(UInt64, String, UInt64)]
    {
      _ = try history.run(
        at: 4_000 + agent, lane: Int(agent) % 4,
        [Make.answer(1, by: agent, value, stake: stake * 1_000_000, form: ModeTests.short)])
    }
    _ = try history.run(history.block(at: 10_501))
    try expectRestorable(history)
    history.ledger.evictAnswers()
    let resolution = Make.resolve(1, by: 9, "yes", form: ModeTests.short)
    #expect(try history.run(at: 12_000, [resolution]) == [.accepted])
    let grant = ExecutionLimits.grantMillionths
    for (agent, gain) in [(1, 10), (2, 20), (3, 0), (9, -30)] as [(UInt64, Int64)] {
      let account = try #require(history.ledger.account(Make.agent(agent)))
      #expect(account.available == grant + gain * 1_000_000, "agent \(agent)")
      #expect(account.locked == 0)
    }
    #expect(history.ledger.nextDue == nil)
    try expectRestorable(history)
  }

  @Test func `a reward is refunded if ground truth is never declared`() throws {
    var history = try makeHistory()
    _ = try history.run(at: 3_000, [ask { $0.rewardMillionths = 90_000_000 }])
    _ = try history.run(history.block(at: 10_501))
    let due = try #require(history.ledger.nextDue)
    #expect(due == 10_000 + 30 * 86_400_000 + 1)
    try expectRestorable(history)
    _ = try history.run(history.block(at: due))
    #expect(history.ledger.account(Make.agent(9))?.available == ExecutionLimits.grantMillionths)
    #expect(history.ledger.account(Make.agent(9))?.locked == 0)
    #expect(history.ledger.nextDue == nil)
    try expectRestorable(history)
  }
}
