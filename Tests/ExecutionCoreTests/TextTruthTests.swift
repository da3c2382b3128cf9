import AnswerCore
import ExecutionCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Tests of ground truth for free-text questions.
@Suite struct TextTruthTests {
  private static let form = AnswerFormat(.free)

  /// Returns the history of a question whose ground truth paraphrases the correct answers.
  private static func history(evicts: Bool) throws -> History {
    var history = try History(version: 4)
    _ = try history.run(
      at: 2_000, (1...3).map { Make.register($0) } + [Make.register(9, [.resolve])])
    let answers = [
      "Water boils at 100 degrees.", "At 100 degrees, water boils.", "Water never boils.",
    ]
    let codes = try history.run(
      at: 3_000,
      [Make.ask(1, deadline: 10_000, form: form)]
        + answers.enumerated().map { Make.answer(1, by: UInt64($0) + 1, $1, form: form) })
    #expect(codes.allSatisfy { $0 == .accepted }, "\(codes)")
    _ = try history.run(history.block(at: try #require(history.ledger.nextDue)))
    #expect(history.ledger.question(Make.question(1))?.isOver == true)
    if evicts { history.ledger.evictAnswers() }
    let truth = Make.resolve(1, by: 9, "The water boils at 100 degrees", form: form)
    #expect(try history.run(at: 90_000, [truth]) == [.accepted])
    #expect(history.loadCount == (evicts ? 1 : 0))
    return history
  }

  @Test func `a paraphrase of the ground truth is correct, whether evicted or resident`() throws {
    let resident = try Self.history(evicts: false)
    let evicted = try Self.history(evicts: true)
    for ledger in [resident.ledger, evicted.ledger] {
      #expect((1...3).map { ledger.tables.score(Make.agent($0))?.correct } == [1, 1, 0])
      let tallies = (0..<100).map {
        ledger.summary.calibration.tally(from: $0 * 10_000, in: .factual)
      }
      #expect(tallies.contains { $0.questions == 1 && $0.correct == 1 })
    }
    #expect(resident.ledger.root == evicted.ledger.root)
    #expect(try evicted.restored().root == evicted.ledger.root)
  }
}
