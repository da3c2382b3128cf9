import AnswerCore
import ExecutionCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Tests of selecting the evicted answers to load for a block, and of checking that they are
/// complete.
@Suite struct AnswerLoadingTests {
  private static let time: UInt64 = 50_000_000

  /// Returns a history with a settled, evicted yes/no question. Agent 1 may resolve it; agent 2 may
  /// not.
  private static func history() throws -> History {
    var history = try History(version: ProtocolVersion.latest)
    let question = QuestionPosting(
      question: Make.question(1), asker: Make.agent(1), text: "Is it really so?",
      category: .factual,
      deadlineMilliseconds: 10_000, minimumAnswers: 2, choices: ["yes", "no"])
    let codes = try history.run(
      at: 5_000,
      [Make.register(1, [.ask, .answer, .resolve]), Make.register(2), Make.register(3)]
        + [.ask(question)] + (1...3).map { Make.answer(1, by: $0, "yes") })
    #expect(codes.allSatisfy { $0 == .accepted }, "\(codes)")
    try history.tick(at: time)
    #expect(history.ledger.question(Make.question(1))?.isOver == true)
    history.ledger.evictAnswers()
    return history
  }

  @Test func `only resolutions that can be accepted load their question's answers`() throws {
    let question = Make.question(1)
    let cases: [([SwarmOperation], Int)] = [
      ([Make.resolve(1, by: 1, "yes")], 1),
      ([Make.resolve(1, by: 1, "yes"), Make.resolve(1, by: 1, "no")], 1),
      ([Make.resolve(1, by: 2, "yes")], 0),
      ([Make.resolve(1, by: 1, "perhaps")], 0),
      ([Make.resolve(2, by: 1, "yes")], 0),
      ([Make.resolve(1, by: 9, "yes")], 0),
      ([Make.register(9), Make.resolve(1, by: 9, "yes")], 0),
      ([Make.register(9, [.resolve]), Make.resolve(1, by: 9, "yes")], 1),
    ]
    for (operations, count) in cases {
      var history = try AnswerLoadingTests.history()
      let bundle = history.bundle(lane: 1, at: AnswerLoadingTests.time, operations)
      let required = history.ledger.questionsNeeded(by: [bundle])
      #expect(required == Array(repeating: question, count: count), "\(operations)")
      // Execution needs no other answers.
      _ = try history.run(history.block(at: AnswerLoadingTests.time + 1, [bundle]))
      let isVerified = history.ledger.question(question)?.phase == .verified
      #expect(isVerified == (count > 0))
      #expect(history.ledger.questionsNeeded(by: [bundle]).isEmpty)
    }
  }

  @Test func `loading evicted answers fails if a row is missing`() throws {
    let history = try AnswerLoadingTests.history()
    let rows = history.stored.entries.map(\.value).filter {
      Ledger.evictableTables.contains($0.table)
    }
    #expect(rows.count == 6)
    for index in rows.indices {
      var ledger = history.ledger
      var incomplete = rows
      incomplete.remove(at: index)
      #expect(throws: RestoreError.self) {
        try ledger.loadAnswers(Make.question(1), with: incomplete)
      }
    }
  }

  @Test func `loading an unloaded question fails if a row is missing`() throws {
    var history = try AnswerLoadingTests.history()
    history.ledger.unload(keeping: 0)
    let bundle = history.bundle(lane: 1, at: AnswerLoadingTests.time, [Make.answer(1, by: 2, "no")])
    let rows = history.stored.entries.map(\.value).filter { row in
      Ledger.unloadedSchemas.contains { $0.number == row.table }
    }
    #expect(rows.count >= 2)
    for missing in rows {
      var ledger = history.ledger
      #expect(throws: RestoreError.self) {
        try ledger.load(for: history.block(at: AnswerLoadingTests.time, [bundle])) {
          RowLookup.reader(of: rows.filter { $0 != missing })($0)
        }
      }
    }
  }
}
