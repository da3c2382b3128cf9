import AnswerCore
import ExecutionCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Tests of settling questions that have a policy: stored decisions, stakes and rewards.
@Suite struct DecisionTests {
  private static let form = AnswerFormat(.short).lenient(under: 7)
  private static let question = Make.question(1)
  private static let unit: Int64 = 1_000_000

  private var history: History

  /// Agent 9 asks and resolves; agents 1 to 5 answer.
  init() throws {
    history = try History(version: 7)
    let agents = (UInt64(1)...5).map { Make.register($0) }
    _ = try history.run(at: 2_000, [Make.register(9, .all)] + agents)
  }

  private func ask(
    _ number: UInt64 = 1, _ policy: QuestionPolicy = QuestionPolicy(),
    _ change: (inout QuestionTerms) -> Void = { _ in }
  ) -> SwarmOperation {
    var terms = QuestionTerms(Self.form, policy: policy)
    change(&terms)
    return .ask(
      QuestionPosting(
        question: Make.question(number), asker: Make.agent(9), terms: terms,
        text: "What is the capital of France?", category: .factual, deadlineMilliseconds: 10_000,
        minimumAnswers: 2, choices: []))
  }

  /// Returns one answer per value, from agents 1, 2 and so on.
  private func answers(_ values: String..., to number: UInt64 = 1, stakes: [UInt64] = [])
    -> [SwarmOperation]
  {
    values.enumerated().map { index, value in
      let stake = (stakes.dropFirst(index).first ?? 0) * 1_000_000
      return Make.answer(number, by: UInt64(index) + 1, value, stake: stake, form: Self.form)
    }
  }

  private func close(by agent: UInt64?) -> SwarmOperation {
    .close(QuestionClosing(question: Self.question, closer: agent.map(Make.agent)))
  }

  private mutating func runUntilDue() throws {
    _ = try history.run(history.block(at: try #require(history.ledger.nextDue)))
  }

  private var lifecycle: QuestionLifecycle? { history.ledger.question(Self.question) }

  private func decision() throws -> StoredDecision {
    let rows = history.stored.entries.map(\.value).filter {
      $0.table == Ledger.decisionPartSchema.number && $0.values[0] == .bytes(Self.question.bytes)
    }
    return try StoredDecision(Ledger.decisionPart(try #require(rows.first)))
  }

  /// Returns each agent's net gain in whole units.
  private func gains(of agents: UInt64...) -> [Int64?] {
    agents.map { agent in
      history.ledger.account(Make.agent(agent)).map {
        ($0.available - ExecutionLimits.grantMillionths) / Self.unit
      }
    }
  }

  /// Expects both startup paths to restore the same state from the stored rows.
  private func expectRestorable() throws {
    let (ledger, expected) = (history.ledger, history.ledger.summary.questions)
    #expect(ledger.brokenInvariant == nil)
    for other in [try history.restored(), try history.reopened()] {
      #expect(other.root == ledger.root && other.nextDue == ledger.nextDue)
      #expect(other.brokenInvariant == nil && other.restoreRowCount == ledger.restoreRowCount)
      let lifecycles = other.summary.questions
      #expect(lifecycles[Self.question] == lifecycle)
      #expect(lifecycles.hasDecision(on: Self.question) == expected.hasDecision(on: Self.question))
      #expect(
        lifecycles.refusals(of: Self.question).map(\.key)
          == expected.refusals(of: Self.question).map(\.key))
    }
    #expect(try history.reopening().rowCount == ledger.restoreRowCount)
  }

  // MARK: Stakes

  @Test mutating func `only answers with a stake have a stake row`() throws {
    func count(_ rows: [Row]) -> Int { rows.count { $0.table == Ledger.stakeSchema.number } }
    _ = try history.run(at: 3_000, [ask()])
    let before = history.ledger.rowCount
    _ = try history.run(
      at: 4_000, answers("Paris", "Paris", "Lyon", "Paris", "Nice", stakes: [0, 2]))
    #expect(history.ledger.rowCount == before + 5 + 1)
    try expectRestorable()
    try runUntilDue()
    // The stake and its account, the state, outcome and decision of the question, and the supply.
    #expect(count(history.lastChanges.rows) == 1 && history.lastChanges.rows.count <= 2 + 4 + 1)
    #expect(gains(of: 2) == [0])

    history.ledger.evictAnswers()
    let rows = history.stored.entries.map(\.value).filter {
      Ledger.evictableTables.contains($0.table)
    }
    for missing in rows {
      var ledger = history.ledger
      #expect(throws: RestoreError.self) {
        try ledger.loadAnswers(Self.question, with: rows.filter { $0 != missing })
      }
    }
  }

  @Test mutating func `ground truth has the same result with resident or abridged answers`()
    throws
  {
    let submitted = answers("Paris", "Lyon", "It is Paris.", "Nice", stakes: [0, 3, 0, 1])
    _ = try history.run(at: 3_000, [ask(1, QuestionPolicy()) { $0.rewardMillionths = 9_000_000 }])
    // Execution order differs from stamp order.
    _ = try history.run(at: 5_000, Array(submitted[2...]))
    _ = try history.run(at: 6_000, lane: 1, stamped: 4_000, Array(submitted[..<2]))
    try runUntilDue()
    let rows = history.stored.entries.map {
      LiveTables.abridged($0.value, under: history.ledger.activeVersions) ?? $0.value
    }
    #expect(rows.count { $0.isAbridged } == 4)
    var (other, changes) = (try History.restored(rows, of: History.chain), LedgerChanges())
    try other.loadAnswers(
      Self.question, with: rows.filter { Ledger.evictableTables.contains($0.table) })
    let bundle = history.bundle(
      lane: 0, at: 90_000, [Make.resolve(1, by: 9, "Paris", form: Self.form)])
    let block = history.block(at: 90_001, [bundle])
    #expect(try other.execute(block, into: &changes) == history.run(block))
    #expect(lifecycle?.phase == .verified)
  }

  // MARK: Decisions

  @Test mutating func `later ground truth does not change a stored decision`() throws {
    _ = try history.run(at: 3_000, [ask()] + answers("Paris", "It is Paris.", "Lyon"))
    _ = try history.run(at: 3_100, (2...5).flatMap { [ask($0)] + answers("a", "b", "c", to: $0) })
    try runUntilDue()
    #expect(lifecycle?.phase == .closed)
    let stored = try decision()
    #expect(stored.summary.winner == Self.form.key(of: "Paris"))
    #expect(stored.summary.groups.map(\.shareMillionths) == [666_666, 333_333])
    _ = try history.run(at: 11_000, (2...5).map { Make.resolve($0, by: 9, "c", form: Self.form) })
    let currentWinner = history.ledger.tables.outcomeInput(of: Self.question)?.decide().outcome
      .winner
    #expect(currentWinner == Self.form.key(of: "Lyon"))
    _ = try history.run(at: 12_000, [Make.resolve(1, by: 9, "Lyon", form: Self.form)])
    #expect(try decision().summary == stored.summary)
    #expect(try decision().firstWeights == stored.firstWeights)
    try expectRestorable()
  }

  @Test(arguments: [
    ["a", "b"], ["a", "b", "c"], ["a", "b", "b", "c", "d"], ["a", "b", "b", "b", "c"],
  ])
  mutating func `a debate that ends unanimous is a consensus`(first: [String]) throws {
    let agents = UInt64(1)...UInt64(first.count)
    let submitted = zip(agents, first).map { Make.answer(1, by: $0, $1, form: Self.form) }
    _ = try history.run(at: 3_000, [ask { $0.rounds = 1 }] + submitted)
    try runUntilDue()
    #expect(lifecycle?.phase == .debating)
    let votes = agents.dropFirst().map { agent in
      SwarmOperation.debate(
        DebateMessage(
          votingFor: Make.agent(1), withKey: Self.form.key(of: "a"), to: Self.question,
          by: Make.agent(agent), round: 1, reasoning: ""))
    }
    #expect(try history.run(at: 11_000, votes).allSatisfy { $0 == .accepted })
    try runUntilDue()
    #expect(lifecycle?.phase == .consensus && lifecycle?.winner == Self.form.key(of: "a"))
    #expect(try decision().firstWeights.allSatisfy { $0.finalVote?.group == 0 })
    try expectRestorable()
  }

  @Test mutating func `a rejected answer is tracked until its question is settled`() throws {
    let submitted = answers("Paris", "Paris", "Lyon", stakes: [1, 1, 1_001])
    #expect(try history.run(at: 3_000, [ask()] + submitted).last == .insufficientStake)
    let refused = history.ledger.summary.questions.refusals(of: Self.question)
    #expect(refused.map(\.key) == [Make.agent(3)])
    try expectRestorable()
    try runUntilDue()
    #expect(try decision().summary.answersCounted == 2 && lifecycle?.phase == .consensus)
    #expect(history.ledger.summary.questions.refusals(of: Self.question).isEmpty)
    try expectRestorable()
  }

  // MARK: Ending early

  @Test mutating func `a question closes after exactly the requested number of answers`() throws {
    _ = try history.run(at: 3_000, [ask(1, QuestionPolicy(closeAfterAnswers: 3))])
    let submitted = answers("Paris", "I don't know", "Paris", "Paris", "Lyon")
    _ = try history.run(at: 4_000, Array(submitted[..<3]))
    #expect(lifecycle?.phase == .open)
    #expect(try history.run(at: 4_100, Array(submitted[3...])) == [.accepted, .closed])
    #expect(try lifecycle?.phase == .consensus && decision().summary.answersCounted == 3)
    #expect(history.ledger.nextDue == nil)
    try expectRestorable()
  }

  @Test(arguments: [9, nil] as [UInt64?])
  mutating func `the asker and the operator close a question, and no debate follows`(
    closer: UInt64?
  ) throws {
    let submitted = answers("Paris", "Lyon", "Paris", "Paris")
    _ = try history.run(at: 3_000, [ask { $0.rounds = 2 }] + submitted[..<2])
    #expect(
      try history.run(at: 4_000, [close(by: 1), close(by: closer)]) == [.notAllowed, .accepted])
    try expectRestorable()
    // An answer that another node acknowledged before the closing still counts.
    #expect(try history.run(at: 4_100, lane: 1, stamped: 3_990, [submitted[2]]) == [.accepted])
    #expect(try history.run(at: 4_200, lane: 2, [submitted[3]]) == [.closed])
    #expect(try #require(history.ledger.nextDue) < 5_000)
    try runUntilDue()
    #expect(try lifecycle?.phase == .closed && decision().summary.answersCounted == 3)
    #expect(try history.run(at: 6_000, [close(by: closer)]) == [.accepted])
    try expectRestorable()
  }

  @Test mutating func `another node reveals an answer by citing its commitment`() throws {
    _ = try history.run(
      at: 3_000, [ask(1, QuestionPolicy(closeAfterAnswers: 2)) { $0.mode = .bft }])
    var reveals = answers("Paris", "Paris").compactMap { operation -> AnswerReveal? in
      guard case .answer(let posting) = operation else { return nil }
      return AnswerReveal(posting, salt: AnswerSalt(high: 1, low: posting.agent.low))
    }
    let commitments = history.bundle(lane: 1, at: 4_000, reveals.map { .commit($0.commitment) })
    _ = try history.run(history.block(at: 4_000, [commitments]))
    #expect(lifecycle?.phase == .opening)
    reveals[0].commitStamp = commitments.stamp(ofOperation: 1)
    #expect(try history.run(at: 5_000, lane: 2, reveals.map { .reveal($0) }) == [.exists, .exists])
    for index in reveals.indices {
      reveals[index].commitStamp = commitments.stamp(ofOperation: index)
    }
    #expect(
      try history.run(at: 5_100, lane: 2, reveals.map { .reveal($0) }) == [.accepted, .accepted])
    #expect(try lifecycle?.phase == .consensus && decision().summary.answersCounted == 2)
    try expectRestorable()
  }

  // MARK: Rewards

  @Test(
    arguments: [([0, 0, 0], [45, 45, 0]), ([0, 7, 500], [10, 80, 0])] as [([UInt64], [Int64])])
  mutating func `correct answers share the whole reward, even without a stake`(
    stakes: [UInt64], gained: [Int64]
  ) throws {
    let submitted = answers("Paris", "It is Lutetia.", "Lyon", stakes: stakes)
    _ = try history.run(at: 3_000, [ask { $0.rewardMillionths = 90_000_000 }] + submitted)
    let truth = Resolution(
      question: Self.question, resolver: Make.agent(9), form: Self.form, value: "Paris",
      aliases: ["Lutetia"])
    #expect(try history.run(at: 4_000, [.resolve(truth)]) == [.accepted])
    #expect(gains(of: 1, 2, 3, 9) == gained + [-90])
    try expectRestorable()
  }

  @Test(arguments: [true, false])
  mutating func `a wrong answer forfeits part of its stake once ground truth is declared`(
    isDeclared: Bool
  ) throws {
    let submitted = answers("Paris", "Lyon", "I don't know", stakes: [100, 100, 100])
    _ = try history.run(at: 3_000, [ask(1, QuestionPolicy(forfeitMillionths: 250_000))] + submitted)
    try runUntilDue()
    #expect(gains(of: 1, 2, 3) == [-25, -25, -25])
    try expectRestorable()
    history.ledger.evictAnswers()
    if isDeclared {
      _ = try history.run(at: 12_000, [Make.resolve(1, by: 9, "Paris", form: Self.form)])
    } else {
      try runUntilDue()
    }
    #expect(gains(of: 1, 2, 3, 9) == [0, isDeclared ? -25 : 0, 0, 0])
    #expect(history.ledger.treasury == (isDeclared ? 25 * Self.unit : 0))
    try expectRestorable()
  }
}
