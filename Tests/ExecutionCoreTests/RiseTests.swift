import AnswerCore
import ExecutionCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Operations that are written before their rules are in force.
@Suite struct RiseTests {
  private static let form = AnswerFormat(.short)

  /// A history in which the fourth rules come into force after the block at 4,000 ms. Lane 1 has
  /// two questions that are too early, one of them in no block until then.
  private static func history() throws -> (history: History, bundles: [SignedBundle]) {
    var history = try History(rules: 3)
    let agents = (1...3).map { Make.register($0, .all) }
    let first = history.bundle(lane: 0, at: 2_000, agents)
    let early = history.bundle(lane: 1, at: 3_000, [Make.ask(1, deadline: 90_000, form: form)])
    let hidden = history.bundle(lane: 1, at: 3_500, [Make.ask(2, deadline: 90_000, form: form)])
    let ahead = history.bundle(lane: 2, at: 4_700, [Make.answer(1, by: 2, "yes", form: form)])
    let later = history.bundle(lane: 0, at: 6_000, [Make.ask(3, deadline: 90_000, form: form)])
    let answer = history.bundle(lane: 3, at: 6_100, [Make.answer(3, by: 2, "yes", form: form)])
    #expect(try history.run(history.block(at: 2_500, [first])).results.map(\.code).count == 3)
    let consent = RulesTests.consent(to: AnswerFormat.protocolVersion)
    let last = history.block(
      at: 4_000, [early, ahead], transactions: [consent], endsEpoch: true)
    #expect(try history.run(last).results.map(\.code) == [.invalid, .invalid])
    let next = try history.run(history.block(at: 7_000, [hidden, later, answer]))
    #expect(next.results.map(\.code) == [.invalid, .accepted, .accepted])
    return (history, [first, early, hidden, ahead, later, answer])
  }

  @Test func `the final state keeps since when rules are in force`() throws {
    let (history, _) = try RiseTests.history()
    let rise = RulesInForce.Rise(
      rules: AnswerFormat.protocolVersion, time: HybridTime(milliseconds: 4_700, counter: 0))
    #expect(history.ledger.rules == RulesInForce(number: AnswerFormat.protocolVersion, rises: [rise]))
    let restored = try history.restored()
    #expect(restored.rules == history.ledger.rules && restored.root == history.ledger.root)
  }

  @Test func `the moment is that of the last block when all lanes are quiet`() throws {
    var history = try History(rules: 3)
    _ = try history.run(
      history.block(
        at: 4_000, transactions: [RulesTests.consent(to: AnswerFormat.protocolVersion)], endsEpoch: true))
    let before = history.ledger.rules
    #expect(before.rises.map(\.time.milliseconds) == [4_000])
    _ = try history.run(history.block(at: 9_000))
    #expect(history.ledger.rules == before)
  }

  @Test func `live tables of every origin are the same`() throws {
    let (history, bundles) = try RiseTests.history()
    // A node that knows the rules, whatever comes first.
    var (live, rows) = (LiveTables(), [Row]())
    live.follow(history.ledger.rules)
    for bundle in bundles { live.apply(bundle, into: &rows) }
    // One whose program passed over all that was there before it knew the rules.
    var upgraded = LiveTables()
    for bundle in [bundles[0], bundles[4], bundles[5]] { upgraded.apply(bundle, into: &rows) }
    // One that joined by a snapshot.
    var restoring = StateRestoring(chain: History.chain, withLiveTables: true)
    for row in history.stored.entries.map(\.value) { try restoring.add(row) }
    let joined = try restoring.finish(into: &rows).tables
    #expect(live.rowSet == upgraded.rowSet && live.rowSet == joined.rowSet)
    #expect(live.question(Make.question(3))?.answersCounted == 1)
    #expect(live.question(Make.question(1)) == nil)
  }
}
