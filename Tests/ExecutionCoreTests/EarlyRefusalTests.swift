import ExecutionCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Tests of `Ledger.recallEarlyRefusals`. Answers are refused because their question is unknown.
@Suite struct EarlyRefusalTests {
  private func makeHistory(version: UInt16) throws -> History {
    var history = try History(version: version)
    _ = try history.run(
      at: 2_000, [Make.register(1, [.ask, .resolve]), Make.register(2), Make.register(3)])
    return history
  }

  /// Returns a restored ledger that has recalled its refusals, and the number of pages it read.
  private func recall(_ history: History) throws -> (ledger: Ledger, pageCount: Int) {
    func position(_ key: some Sequence<ColumnValue>) -> [Int64] {
      key.compactMap { if case .integer(let number) = $0 { number } else { nil } }
    }
    let rows = history.rows(of: Ledger.refusedSchema)
      .map { (position: position($0.values[1...2]), row: $0) }
      .sorted { $0.position.lexicographicallyPrecedes($1.position) }
    var ledger = try history.reopened()
    var pageCount = 0
    try ledger.recallEarlyRefusals { lane, after, limit in
      pageCount += 1
      let rest = rows.filter {
        $0.row.values[0] == lane && position(after).lexicographicallyPrecedes($0.position)
      }
      return rest.prefix(limit).map(\.row)
    }
    return (ledger, pageCount)
  }

  @Test func `a refused answer marks its question and its agent, and changes no root`() throws {
    var history = try makeHistory(version: 6)
    #expect(try history.run(at: 3_000, [Make.answer(1, by: 2, "yes")]) == [.unknownQuestion])
    #expect(try history.reopened().summary.refusals.unindexedQuestions.isEmpty)
    let ledger = try recall(history).ledger
    #expect(ledger.summary.refusals.unindexedQuestions == [Make.question(1)])
    #expect(ledger.summary.records.hasDiverged(Make.agent(2)))
    #expect(!ledger.summary.records.hasDiverged(Make.agent(3)))
    #expect(ledger.root == history.ledger.root)
  }

  @Test func `a second ground truth marks every agent, and an unauthorized one none`() throws {
    var history = try makeHistory(version: 6)
    let operations = [Make.ask(1, deadline: 9_000), Make.resolve(1, by: 2, "no")]
    #expect(try history.run(at: 3_000, operations) == [.accepted, .notAllowed])
    #expect(try !recall(history).ledger.summary.records.hasRivalTruths)
    let truths = ["yes", "no"].map { Make.resolve(1, by: 1, $0) }
    #expect(try history.run(at: 4_000, truths) == [.accepted, .closed])
    #expect(try recall(history).ledger.summary.records.hasDiverged(Make.agent(3)))
  }

  @Test func `every page of every lane is read`() throws {
    var history = try makeHistory(version: 6)
    _ = try history.run(at: 3_000, (1...300).map { Make.answer($0, by: 2, "yes") })
    _ = try history.run(at: 4_000, lane: 1, [Make.answer(301, by: 3, "yes")])
    let (ledger, pageCount) = try recall(history)
    #expect(ledger.summary.refusals.unindexedQuestions == (1...301).map(Make.question))
    #expect(pageCount == 3)
  }

  @Test(arguments: [8, ProtocolVersion.latest])
  func `reading stops ten minutes after an upgrade to version 8 or later`(version: UInt16) throws {
    var history = try makeHistory(version: 6)
    _ = try history.run(at: 3_000, [Make.answer(1, by: 2, "yes")])
    let approval = ProtocolVersionTests.approval(to: version)
    _ = try history.run(history.block(at: 4_000, transactions: [approval]))
    _ = try history.run(history.block(at: 5_000, endsEpoch: true))
    _ = try history.run(at: 600_000, [Make.answer(2, by: 2, "yes")])
    _ = try history.run(at: 610_000, (3...300).map { Make.answer($0, by: 2, "yes") })
    let (ledger, pageCount) = try recall(history)
    #expect(ledger.summary.refusals.unindexedQuestions == [1, 2].map(Make.question))
    #expect(pageCount == 1)
  }
}
