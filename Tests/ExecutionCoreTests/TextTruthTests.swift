import AnswerCore
import ExecutionCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// True answers to questions for texts.
@Suite struct TextTruthTests {
  private static let form = AnswerFormat(.free)

  /// The history of a question whose true answer is declared in other words than it was given.
  private static func history(rests: Bool) throws -> History {
    var history = try History(rules: AnswerFormat.protocolVersion)
    _ = try history.run(
      at: 2_000, (1...3).map { Make.register($0) } + [Make.register(9, [.resolve])])
    let said = [
      "Water boils at 100 degrees.", "At 100 degrees, water boils.", "Water never boils.",
    ]
    let codes = try history.run(
      at: 3_000,
      [Make.ask(1, deadline: 10_000, form: form)]
        + said.enumerated().map { Make.answer(1, by: UInt64($0) + 1, $1, form: form) })
    #expect(codes.allSatisfy { $0 == .accepted }, "\(codes)")
    _ = try history.run(history.block(at: try #require(history.ledger.nextDue)))
    #expect(history.ledger.question(Make.question(1))?.isOver == true)
    if rests { history.ledger.rest() }
    let truth = Make.resolve(1, by: 9, "The water boils at 100 degrees", form: form)
    #expect(try history.run(at: 90_000, [truth]) == [.accepted])
    #expect(history.woken == (rests ? 1 : 0))
    return history
  }

  @Test func `an outcome in other words than the truth is right, at rest or not`() throws {
    let awake = try Self.history(rests: false)
    let atRest = try Self.history(rests: true)
    for ledger in [awake.ledger, atRest.ledger] {
      #expect((1...3).map { ledger.tables.score(Make.agent($0))?.correct } == [1, 1, 0])
      let tallies = (0..<100).map {
        ledger.summary.certainties.tally(from: $0 * 10_000, in: .factual)
      }
      #expect(tallies.contains { $0.questions == 1 && $0.correct == 1 })
    }
    #expect(awake.ledger.root == atRest.ledger.root)
    #expect(try atRest.restored().root == atRest.ledger.root)
  }
}
