import AnswerCore
import ExecutionCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Tests of operations written before their protocol version is active.
@Suite struct VersionActivationTests {
  private static let form = AnswerFormat(.short)

  /// Returns a history in which protocol version 4 activates after the block at 4,000 ms. Lane 1
  /// has two premature questions, one of which is finalized only after the activation.
  private static func history() throws -> (history: History, bundles: [SignedBundle]) {
    var history = try History(version: 3)
    let agents = (1...3).map { Make.register($0, .all) }
    let first = history.bundle(lane: 0, at: 2_000, agents)
    let early = history.bundle(lane: 1, at: 3_000, [Make.ask(1, deadline: 90_000, form: form)])
    let delayed = history.bundle(lane: 1, at: 3_500, [Make.ask(2, deadline: 90_000, form: form)])
    let ahead = history.bundle(lane: 2, at: 4_700, [Make.answer(1, by: 2, "yes", form: form)])
    let later = history.bundle(lane: 0, at: 6_000, [Make.ask(3, deadline: 90_000, form: form)])
    let answer = history.bundle(lane: 3, at: 6_100, [Make.answer(3, by: 2, "yes", form: form)])
    #expect(try history.run(history.block(at: 2_500, [first])).results.map(\.code).count == 3)
    let approval = ProtocolVersionTests.approval(to: 4)
    let last = history.block(
      at: 4_000, [early, ahead], transactions: [approval], endsEpoch: true)
    #expect(try history.run(last).results.map(\.code) == [.invalid, .invalid])
    let next = try history.run(history.block(at: 7_000, [delayed, later, answer]))
    #expect(next.results.map(\.code) == [.invalid, .accepted, .accepted])
    return (history, [first, early, delayed, ahead, later, answer])
  }

  @Test func `the final state records when a protocol version became active`() throws {
    let (history, _) = try VersionActivationTests.history()
    let activation = ActiveVersions.Activation(
      version: 4, time: HybridTime(milliseconds: 4_700, counter: 0))
    #expect(
      history.ledger.activeVersions
        == ActiveVersions(current: 4, activations: [activation]))
    let restored = try history.restored()
    #expect(
      restored.activeVersions == history.ledger.activeVersions
        && restored.root == history.ledger.root)
  }

  @Test func `the activation time is the last block's timestamp when all lanes are idle`() throws {
    var history = try History(version: 3)
    _ = try history.run(
      history.block(
        at: 4_000, transactions: [ProtocolVersionTests.approval(to: 4)],
        endsEpoch: true))
    let before = history.ledger.activeVersions
    #expect(before.activations.map(\.time.milliseconds) == [4_000])
    _ = try history.run(history.block(at: 9_000))
    #expect(history.ledger.activeVersions == before)
  }

  @Test func `live tables match on current, upgraded and newly joined nodes`() throws {
    let (history, bundles) = try VersionActivationTests.history()
    // A node that supports the version from the start, whatever arrives first.
    var (live, rows) = (LiveTables(), [Row]())
    live.activate(history.ledger.activeVersions)
    for bundle in bundles { live.apply(bundle, into: &rows) }
    // A node that skipped the premature operations before its binary was upgraded.
    var upgraded = LiveTables()
    for bundle in [bundles[0], bundles[4], bundles[5]] { upgraded.apply(bundle, into: &rows) }
    // A node that joined from a snapshot.
    var restoring = StateRestorer(chain: History.chain, withLiveTables: true)
    for row in history.stored.entries.map(\.value) { try restoring.add(row) }
    let joined = try restoring.finish(into: &rows).tables
    #expect(live.rowsHash == upgraded.rowsHash && live.rowsHash == joined.rowsHash)
    #expect(live.question(Make.question(3))?.answersCounted == 1)
    #expect(live.question(Make.question(1)) == nil)
  }
}
