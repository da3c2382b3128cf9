import AnswerCore
import ExecutionCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Which answers at rest are read for a block, and whether they are whole.
@Suite struct WakeTests {
  private static let time: UInt64 = 50_000_000

  /// A question that is over, at rest, and takes "yes" and "no": 1 may resolve it, 2 may not.
  private static func history() throws -> History {
    var history = try History(rules: ProtocolVersion.latest)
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
    history.ledger.rest()
    return history
  }

  @Test func `only resolutions that may count wake the answers to their question`() throws {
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
      var history = try WakeTests.history()
      let bundle = history.bundle(lane: 1, at: WakeTests.time, operations)
      let wanted = history.ledger.questionsWanted(by: [bundle])
      #expect(wanted == Array(repeating: question, count: count), "\(operations)")
      // Executing it needs no more than that.
      _ = try history.run(history.block(at: WakeTests.time + 1, [bundle]))
      let isVerified = history.ledger.question(question)?.phase == .verified
      #expect(isVerified == (count > 0))
      #expect(history.ledger.questionsWanted(by: [bundle]).isEmpty)
    }
  }

  @Test func `answers at rest of which one row is missing are refused`() throws {
    let history = try WakeTests.history()
    let rows = history.stored.entries.map(\.value).filter {
      Ledger.tablesAtRest.contains($0.table)
    }
    #expect(rows.count == 6)
    for place in rows.indices {
      var ledger = history.ledger
      var some = rows
      some.remove(at: place)
      #expect(throws: RestoreError.self) { try ledger.wake(Make.question(1), with: some) }
    }
  }

  @Test func `an unloaded question of which one row is missing is refused`() throws {
    var history = try WakeTests.history()
    history.ledger.unload(keeping: 0)
    let bundle = history.bundle(lane: 1, at: WakeTests.time, [Make.answer(1, by: 2, "no")])
    let rows = history.stored.entries.map(\.value).filter { row in
      Ledger.unloadedSchemas.contains { $0.number == row.table }
    }
    #expect(rows.count >= 2)
    for missing in rows {
      var ledger = history.ledger
      #expect(throws: RestoreError.self) {
        try ledger.load(for: history.block(at: WakeTests.time, [bundle])) { table, _ in
          rows.filter { $0.table == table && $0 != missing }
        }
      }
    }
  }
}
