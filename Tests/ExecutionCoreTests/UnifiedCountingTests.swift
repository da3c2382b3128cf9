import AnswerCore
import ExecutionCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Tests of questions under the protocol version in which the ledger and the live tables count the
/// same answers.
@Suite struct UnifiedCountingTests {
  /// Returns a history with four agents, a resolver and a question whose deadline is 10,000.
  private func makeHistory(version: UInt16 = 3) throws
    -> History
  {
    var history = try History(version: version)
    _ = try history.run(
      at: 2_000,
      [
        Make.register(1), Make.register(2), Make.register(3), Make.register(4),
        Make.register(9, [.resolve, .answer]), Make.ask(1, deadline: 10_000),
      ])
    return history
  }

  @Test func `answers from before the deadline have half a second to become final`() throws {
    var history = try makeHistory()
    #expect(history.ledger.nextDue == 10_501)
    #expect(try history.run(at: 9_000, [Make.answer(1, by: 1, "yes")]) == [.accepted])
    #expect(
      try history.run(at: 10_400, stamped: 10_000, [Make.answer(1, by: 2, "yes")]) == [.accepted])
    #expect(
      try history.run(at: 10_500, stamped: 10_001, [Make.answer(1, by: 3, "yes")]) == [.closed])
    #expect(history.ledger.question(Make.question(1))?.phase == .open)
    _ = try history.run(history.block(at: 10_501))
    #expect(history.ledger.question(Make.question(1))?.phase == .consensus)
    #expect(history.ledger.question(Make.question(1))?.winner == CanonicalAnswer.key(of: "yes"))
    #expect(
      try history.run(at: 10_502, lane: 1, stamped: 9_999, [Make.answer(1, by: 4, "yes")])
        == [.closed])
    #expect(history.ledger.account(Make.agent(1))?.locked == 0)
    #expect(history.ledger.brokenInvariant == nil)
  }

  @Test func `on-time answers count even if finality stalls past the deadline`() throws {
    var history = try makeHistory()
    #expect(try history.run(at: 9_000, [Make.answer(1, by: 1, "yes")]) == [.accepted])
    let late = history.bundle(lane: 1, at: 9_900, [Make.answer(1, by: 2, "yes")])
    let after = history.bundle(lane: 2, at: 10_001, [Make.answer(1, by: 3, "yes")])
    let results = try history.run(history.block(at: 60_000, [late, after])).results
    #expect(results.map(\.code) == [.accepted, .closed])
    #expect(history.ledger.question(Make.question(1))?.phase == .consensus)
    #expect(history.ledger.brokenInvariant == nil)
  }

  @Test func `too few answers produce no winner`() throws {
    var history = try makeHistory()
    #expect(try history.run(at: 9_000, [Make.answer(1, by: 1, "yes")]) == [.accepted])
    _ = try history.run(history.block(at: 11_000))
    let lifecycle = try #require(history.ledger.question(Make.question(1)))
    #expect(
      lifecycle.phase == .closed && lifecycle.winner == nil && lifecycle.marginMillionths == 0)
  }

  @Test func `a split vote closes, and a consensus does not update track records`() throws {
    var history = try makeHistory()
    _ = try history.run(
      at: 3_000,
      [
        Make.answer(1, by: 1, "yes"), Make.answer(1, by: 2, "no"), Make.ask(2, deadline: 10_000),
        Make.answer(2, by: 1, "yes"), Make.answer(2, by: 2, "yes"),
      ])
    _ = try history.run(history.block(at: 11_000))
    #expect(history.ledger.question(Make.question(1))?.phase == .closed)
    #expect(history.ledger.question(Make.question(2))?.phase == .consensus)
    #expect(history.ledger.nextDue == nil)
    #expect(history.ledger.account(Make.agent(1))?.right == 0)
    #expect(history.ledger.account(Make.agent(1))?.locked == 0)
    #expect(history.ledger.brokenInvariant == nil)
  }

  @Test func `accounts count right and wrong answers as the live tables do`() throws {
    var history = try makeHistory()
    let answers = (1...2).flatMap { question in
      [
        Make.answer(question, by: 1, "yes"), Make.answer(question, by: 2, "no"),
        Make.answer(question, by: 9, "yes"),
      ]
    }
    _ = try history.run(at: 3_000, [Make.ask(2, deadline: 10_000)] + answers)
    _ = try history.run(history.block(at: 11_000))
    let resolutions = [Make.resolve(1, by: 9, "yes"), Make.resolve(2, by: 9, "yes")]
    #expect(try history.run(at: 12_000, resolutions) == [.accepted, .accepted])
    for (agent, right, wrong) in [(1, 2, 0), (2, 0, 2), (9, 0, 0)] as [(UInt64, Int64, Int64)] {
      let account = try #require(history.ledger.account(Make.agent(agent)))
      #expect(account.right == right << 16 && account.wrong == wrong << 16, "agent \(agent)")
    }
    #expect(history.ledger.brokenInvariant == nil)
  }

  @Test func `a debate that spans a protocol upgrade ends with its window`() throws {
    var history = try makeHistory(version: 2)
    _ = try history.run(at: 3_000, [Make.answer(1, by: 1, "yes"), Make.answer(1, by: 2, "no")])
    _ = try history.run(history.block(at: 10_001))
    #expect(history.ledger.question(Make.question(1))?.phase == .debating)
    _ = try history.run(
      history.block(
        at: 11_000, transactions: [ProtocolVersionTests.approval(to: 3)], endsEpoch: true))
    #expect(history.ledger.activeVersions.current == 3)
    #expect(try history.run(at: 12_000, [Make.answer(1, by: 3, "yes")]) == [.closed])
    #expect(try history.restored().nextDue == history.ledger.nextDue)
    _ = try history.run(history.block(at: try #require(history.ledger.nextDue)))
    #expect(history.ledger.question(Make.question(1))?.phase == .closed)
    #expect(history.ledger.brokenInvariant == nil)
  }

  @Test func `typed questions require protocol version 4`() throws {
    let distance = AnswerFormat(.decimal, unit: "km", toleranceMillionths: 1_000_000)
    let operations = [
      Make.ask(2, deadline: 10_000, form: distance),
      Make.answer(2, by: 1, "384,400.2 km", form: distance),
      Make.answer(2, by: 2, "384400000 m", form: distance),
      Make.answer(2, by: 3, "384400", form: AnswerFormat(.decimal)),
      Make.answer(2, by: 4, "very far", form: distance),
      Make.ask(3, deadline: 10_000, choices: ["3.1", "3.10"], form: AnswerFormat(.choice)),
      Make.answer(3, by: 1, "3.10", form: AnswerFormat(.choice)),
      Make.answer(3, by: 2, "3.10 ", form: AnswerFormat(.choice)),
      Make.answer(3, by: 3, "3.10"),
    ]
    var earlier = try makeHistory(version: 3)
    let results = try earlier.run(at: 3_000, operations)
    #expect(results.prefix(8).allSatisfy { $0 == .invalid } && results.last == .unknownQuestion)

    var history = try makeHistory(version: 4)
    #expect(
      try history.run(at: 3_000, operations) == [
        .accepted, .accepted, .accepted, .accepted, .invalid, .accepted, .accepted, .notAChoice,
        .notAChoice,
      ])
    _ = try history.run(history.block(at: 11_000))
    // The answer with a different form is its own group, and two of three new agents are not a
    // consensus.
    let lifecycle = try #require(history.ledger.question(Make.question(2)))
    #expect(lifecycle.phase == .closed && lifecycle.marginMillionths == 160_049)
    #expect(try history.restored().tables.question(Make.question(2))?.form == distance)
    #expect(try history.restored().root == history.ledger.root)
    let resolution = Make.resolve(2, by: 9, "384400 km", form: distance)
    #expect(try history.run(at: 12_000, [resolution]) == [.accepted])
    let tally = history.ledger.summary.calibration.tally(from: 580_000, in: .factual)
    #expect(tally.questions == 1 && tally.correct == 1 && tally.minimumMillionths == 500_000)
    #expect(history.ledger.summary.calibration.tally(from: 600_000, in: .factual).questions == 0)
    #expect(try history.restored().summary.calibration == history.ledger.summary.calibration)
    #expect(history.ledger.tables.score(Make.agent(1))?.correct == 1)
    #expect(history.ledger.tables.score(Make.agent(3))?.correct == 0)
    #expect(history.ledger.brokenInvariant == nil)
  }
}
