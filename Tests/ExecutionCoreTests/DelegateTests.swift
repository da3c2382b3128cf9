import AnswerCore
import ExecutionCore
import Operations
import Primitives
import Records
import Testing

/// Tests of `dpor` questions, from building track records to the deciding answer.
@Suite struct DelegateTests {
  private static let form = AnswerFormat(.short)

  /// Returns a history with agents at the nodes in `owners`, and one agent that asks and resolves.
  private func makeHistory(owners: [Int], version: UInt16 = 4) throws
    -> History
  {
    var history = try History(version: version)
    for node in 0..<4 where owners.contains(node) {
      let agents = owners.indices.filter { owners[$0] == node }
      _ = try history.run(
        at: history.ledger.timestamp + 1_000, lane: node,
        agents.map { Make.register(UInt64($0) + 1) })
    }
    #expect(
      try history.run(
        at: history.ledger.timestamp + 1_000, [Make.register(1_000, [.ask, .answer, .resolve])])
        == [.accepted])
    return history
  }

  /// Asks `questions`, has `agents` answer each, and declares the ground truth "yes".
  private func verify(
    _ questions: Range<UInt64>, in history: inout History, category: QuestionCategory = .factual,
    by agents: ClosedRange<UInt64>, isRight: (_ question: UInt64, _ agent: UInt64) -> Bool
  ) throws {
    let time = history.ledger.timestamp
    let codes = try history.run(
      at: time + 1_000,
      questions.map { ask($0, mode: .hybrid, until: time + 9_000, category: category) })
    #expect(codes.allSatisfy { $0 == .accepted })
    let bundles = questions.map { question in
      history.bundle(
        lane: 0, at: time + 2_000,
        agents.map {
          Make.answer(
            question, by: $0, isRight(question, $0) ? "yes" : "no", stake: 1_000, form: Self.form)
        })
    }
    let results = try history.run(history.block(at: time + 2_000, bundles)).results
    #expect(results.allSatisfy { $0.code == .accepted })
    _ = try history.run(
      at: time + 3_000,
      questions.map { Make.resolve($0, by: 1_000, "yes", form: Self.form) })
  }

  private func ask(
    _ number: UInt64, mode: QuestionMode = .dpor, until deadline: UInt64 = 1 << 40,
    category: QuestionCategory = .factual, _ delegates: [AgentID] = []
  ) -> SwarmOperation {
    var terms = QuestionTerms(Self.form)
    terms.mode = mode
    terms.delegates = delegates
    return .ask(
      QuestionPosting(
        question: Make.question(number), asker: Make.agent(1_000), terms: terms,
        text: "What is the answer to this?", category: category, deadlineMilliseconds: deadline,
        minimumAnswers: 2, choices: []))
  }

  private func delegates(of history: History) -> [AgentID] {
    history.ledger.summary.delegates(in: .factual)
  }

  /// Executes up to 100 empty blocks, until the delegates change.
  private func advanceTerm(_ history: inout History, step: UInt64 = 1_000) throws {
    let before = history.ledger.summary.version
    for _ in 0..<100 where history.ledger.summary.version == before {
      _ = try history.run(history.block(at: history.ledger.timestamp + step))
    }
  }

  @Test func `fifty verified answers qualify delegates, who can decide a question early`() throws {
    var history = try makeHistory(owners: [0, 0, 0, 0, 0, 0, 0, 0])
    try verify(0..<49, in: &history, by: 1...8) { _, _ in true }
    #expect(delegates(of: history).isEmpty)
    #expect(try history.run(at: history.ledger.timestamp + 1, [ask(100)]) == [.accepted])
    try verify(49..<50, in: &history, by: 1...8) { _, _ in true }
    let elected = delegates(of: history)
    #expect(elected.count == 7 && elected == elected.sorted())

    let other = try #require((1...8).first { !elected.contains(Make.agent($0)) })
    let time = history.ledger.timestamp
    #expect(try history.run(at: time + 1, [ask(101, elected)]) == [.accepted])
    #expect(
      try history.run(at: time + 2, [Make.answer(101, by: other, "no", form: Self.form)])
        == [.notAllowed])
    var needed = 0
    for delegate in elected where history.ledger.question(Make.question(101))?.phase == .open {
      needed += 1
      let answer = Make.answer(101, by: delegate.low, "yes", stake: 1, form: Self.form)
      #expect(try history.run(at: history.ledger.timestamp + 1, [answer]) == [.accepted])
    }
    let lifecycle = try #require(history.ledger.question(Make.question(101)))
    #expect(lifecycle.phase == .consensus && lifecycle.winner == Self.form.key(of: "yes"))
    // The last delegate weighs less than half of the others combined, so its answer cannot matter.
    #expect(needed == 6)
    #expect(history.ledger.brokenInvariant == nil)
  }

  @Test func `a question must name the current or previous delegates`() throws {
    var history = try makeHistory(owners: [0, 0, 1, 1, 2, 2, 3, 3, 0, 1])
    try verify(0..<50, in: &history, by: 1...10) { $0 % $1 != 1 }
    let first = delegates(of: history)
    #expect(first.count == 7)
    let forged = (1...7).map { Make.agent($0) }
    let unknown = (1...7).map { Make.agent(2_000 + $0) }
    #expect(forged != first)
    let time = history.ledger.timestamp
    #expect(
      try history.run(
        at: time + 1, [ask(101, forged), ask(102, unknown), ask(103), ask(104, first)])
        == [.wrongDelegates, .wrongDelegates, .accepted, .accepted])

    try advanceTerm(&history)
    let second = delegates(of: history)
    #expect(second != first)
    try advanceTerm(&history)
    let third = delegates(of: history)
    #expect(third != second && third != first)
    #expect(
      try history.run(
        at: history.ledger.timestamp + 1,
        [ask(105), ask(106, first), ask(107, second), ask(108, third)])
        == [.wrongDelegates, .wrongDelegates, .accepted, .accepted])
  }

  @Test func `a term outlasts a backlog that may name its delegates`() throws {
    var history = try makeHistory(
      owners: [0, 0, 1, 1, 2, 2, 3, 3, 0, 1], version: 8)
    try verify(0..<50, in: &history, by: 1...10) { $0 % $1 != 1 }
    let first = delegates(of: history)
    for _ in 0..<3 { try advanceTerm(&history) }
    #expect(try history.run(at: history.ledger.timestamp + 1, [ask(101, first)]) == [.accepted])
    #expect(first.count == 7 && delegates(of: history) == first)
    try history.tick(at: history.ledger.timestamp + 1)
    #expect(delegates(of: history) != first)
  }

  @Test func `erased delegates lose their seats at once, and questions in flight stay valid`()
    throws
  {
    var history = try makeHistory(
      owners: [0, 0, 1, 1, 2, 2, 3, 3, 0, 1], version: ProtocolVersion.latest)
    try verify(0..<50, in: &history, by: 1...10) { _, _ in true }
    var terms = [delegates(of: history)]
    for count in [7, 7, 7, 0] {
      let erased = try #require(delegates(of: history).first)
      try history.erase(agents: erased.low)
      terms.append(delegates(of: history))
      #expect(delegates(of: history).count == count)
      #expect(delegates(of: history).allSatisfy(history.ledger.summary.canAct))
    }
    history.ledger = try history.reopened()
    let asks = terms.enumerated().map { ask(100 + UInt64($0), $1) }
    let forged = ask(200, (1...7).map { Make.agent(2_000 + $0) })
    let codes = try history.run(at: history.ledger.timestamp + 1, asks + [forged])
    #expect(codes == asks.map { _ in .accepted } + [.wrongDelegates])
  }

  @Test func `protocol version 8 keeps erased delegates`() throws {
    var history = try makeHistory(
      owners: [0, 0, 1, 1, 2, 2, 3, 3], version: 8)
    try verify(0..<50, in: &history, by: 1...8) { _, _ in true }
    let elected = delegates(of: history)
    try history.erase(agents: elected[0].low)
    #expect(delegates(of: history) == elected)
  }

  @Test func `silent agents lose their seats only after a term in which others were active`() throws
  {
    var history = try makeHistory(
      owners: [0, 0, 1, 1, 2, 2, 3, 3, 0, 1], version: ProtocolVersion.latest)
    try verify(0..<50, in: &history, by: 1...10) { _, _ in true }
    func endTerm(after milliseconds: UInt64) throws {
      for _ in 0..<100 { _ = try history.run(history.block(at: history.ledger.timestamp + 1)) }
      try history.tick(at: history.ledger.timestamp + milliseconds)
    }
    try endTerm(after: 30 * 86_400_000)
    #expect(delegates(of: history).count == 7)
    try verify(50..<51, in: &history, by: 4...10) { _, _ in true }
    try endTerm(after: 60_000)
    #expect(delegates(of: history) == (4...10).map(Make.agent))
  }

  @Test func `a restored ledger draws the same delegates`() throws {
    var history = try makeHistory(owners: [3, 2, 1, 0, 0, 1, 2, 3, 3, 2, 1, 0])
    try verify(0..<55, in: &history, by: 1...12) { $0 % ($1 + 3) != 1 }
    for _ in 0..<2 {
      var restored = [try history.restored(), try history.reopened()]
      let count = history.blocks.count
      try advanceTerm(&history)
      for index in restored.indices {
        for block in history.blocks[count...] {
          var changes = LedgerChanges()
          _ = try restored[index].execute(block, into: &changes)
        }
        #expect(restored[index].summary.delegates(in: .factual) == delegates(of: history))
        #expect(restored[index].root == history.ledger.root)
      }
    }
  }

  @Test func `a term lasts a minute, however many blocks there are`() throws {
    var history = try makeHistory(owners: [0, 0, 0, 0, 1, 1, 1, 1, 2, 2])
    try verify(0..<50, in: &history, by: 1...10) { _, _ in true }
    let first = delegates(of: history)
    try advanceTerm(&history, step: 1)
    try advanceTerm(&history, step: 1)
    #expect(delegates(of: history) == first)
    _ = try history.run(history.block(at: history.ledger.timestamp + 60_000))
    #expect(delegates(of: history) != first)
  }

  @Test func `padded track records and Sybil agents do not capture the seats`() throws {
    // The first node has 20 perfect agents; each other node has two that are sometimes wrong.
    let owners = [Int](repeating: 0, count: 20) + [1, 1, 2, 2, 3, 3]
    var history = try makeHistory(owners: owners)
    // A resolver gains no track record from its own resolutions, and other categories do not count.
    _ = try history.run(
      at: history.ledger.timestamp + 1, [Make.register(500, [.ask, .answer, .resolve])])
    for question in 1_000..<1_060 as Range<UInt64> {
      _ = try history.run(
        at: history.ledger.timestamp + 1,
        [
          ask(question, mode: .hybrid), Make.answer(question, by: 500, "a", form: Self.form),
          Make.resolve(question, by: 500, "a", form: Self.form),
        ])
    }
    try verify(2_000..<2_060, in: &history, category: .creative, by: 500...500) { _, _ in
      true
    }
    try verify(0..<50, in: &history, by: 1...26) { $1 <= 20 || $0 % 5 != 0 }
    for _ in 0..<5 {
      let elected = delegates(of: history)
      #expect(elected.count >= 7 && !elected.contains(Make.agent(500)))
      let perfect = elected.count { $0.low <= 20 }
      #expect(perfect <= (elected.count + 3) / 4, "\(perfect) of \(elected.count)")
      try advanceTerm(&history)
    }
  }
}
