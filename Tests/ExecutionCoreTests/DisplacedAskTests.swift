import AnswerCore
import ExecutionCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Tests of an ask whose first copy becomes final after its retry.
struct DisplacedAskTests {
  private static let form = AnswerFormat(.integer)

  /// Returns a history in which two answers follow the first copy's deadline, and ground truth
  /// grades them.
  private func retried(version: UInt16 = 9) throws -> History {
    var history = try History(version: version)
    _ = try history.run(at: 1_500, (1...3).map { Make.register($0, .all) })
    _ = try history.run(at: 4_000, [Make.ask(1, deadline: 7_000, form: Self.form)])
    let answers = (2...3).map { Make.answer(1, by: $0, "4", form: Self.form) }
    #expect(try history.run(at: 6_000, answers) == [.accepted, .accepted])
    _ = try history.run(at: 6_500, [Make.resolve(1, by: 1, "4", form: Self.form)])
    let first = Make.ask(1, deadline: 5_000, form: Self.form)
    #expect(try history.run(at: 9_000, lane: 1, stamped: 2_000, [first]) == [.exists])
    return history
  }

  /// Returns the live tables of a node that has applied all bundles, and then the ledger's page.
  private func replayed(_ history: History) throws -> LiveTables {
    var follower = try Follower(applying: history.blocks.flatMap(\.bundles))
    for _ in 0..<2 { try follower.follow(history) }
    return follower.tables
  }

  private func joined(_ history: History) throws -> LiveTables {
    var follower = try Follower(joining: history)
    try follower.follow(history)
    return follower.tables
  }

  @Test func `live tables end with the accepted ask, also after a snapshot or a restore`() throws {
    let history = try retried()
    #expect(history.ledger.summary.retention.lastExpiryHeight == history.ledger.height)
    let tables = try replayed(history)
    #expect(tables.question(Make.question(1))?.deadlineMilliseconds == 7_000)
    #expect(tables.score(Make.agent(2)) == Score(answersCounted: 1, resolvedAnswers: 1, correct: 1))
    #expect(tables.reinstatedAskCount == 1)
    #expect(try joined(history).rowsDigest == tables.rowsDigest)
    #expect(try joined(History(after: history)).rowsDigest == tables.rowsDigest)
  }

  @Test(arguments: [(false, 9), (true, 0)] as [(Bool, Int64)])
  func `a provisional page stores no progress`(isProvisional: Bool, stored: Int64) throws {
    var tables = try replayed(retried())
    var page = try ExpiryPage([], nextHeight: 9)
    page.isProvisional = isProvisional
    var rows: [Row] = []
    try tables.expire(page, into: &rows, reading: NoRows())
    #expect(tables.nextExpiryHeight == 9)
    #expect(rows.last { $0.table == LiveTables.expiryCursorSchema.number }?[1] == .integer(stored))
  }

  @Test func `a rewind makes the live tables ask for all pages again`() throws {
    var tables = try replayed(retried())
    var rows: [Row] = []
    tables.recordExpiry(before: 9, into: &rows)
    let digest = tables.rowsDigest
    try tables.expire(.rewind, into: &rows, reading: NoRows())
    #expect(tables.nextExpiryHeight == 0 && tables.rowsDigest == digest)
  }

  @Test func `a copy that an earlier protocol version has refused is replaced too`() throws {
    let history = try retried(version: 8)
    #expect(history.rows(of: Ledger.displacedAskSchema).isEmpty)
    #expect(try joined(history).question(Make.question(1))?.deadlineMilliseconds == 7_000)
  }

  @Test(arguments: [false, true])
  func `a copy that was refused before an upgrade is listed on a proposal`(isUnloaded: Bool)
    throws
  {
    var history = try retried(version: 8)
    let proposal = SwarmOperation.retention(.reinstate(Make.question(1)))
    #expect(try history.run(at: 9_500, [proposal]) == [.invalid])
    // The live tables prefer the accepted copy of the second question.
    let second = Make.ask(2, deadline: 60_000, form: Self.form)
    #expect(try history.run(at: 9_600, [second, second]) == [.accepted, .exists])
    let approval = ProtocolVersionTests.approval(to: 9)
    _ = try history.run(history.block(at: 10_000, transactions: [approval]))
    _ = try history.run(history.block(at: 11_000, endsEpoch: true))
    if isUnloaded {
      history.ledger.evictAnswers()
      history.ledger.unload(keeping: 0)
    }
    let unknown = SwarmOperation.retention(.reinstate(Make.question(3)))
    #expect(try history.run(at: 12_000, [proposal, unknown]) == [.accepted, .unknownQuestion])
    #expect(history.rows(of: Ledger.displacedAskSchema).count == 1)
    let tables = try replayed(history)
    #expect(tables.question(Make.question(1))?.deadlineMilliseconds == 7_000)
    #expect(tables.score(Make.agent(2)) == Score(answersCounted: 1, resolvedAnswers: 1, correct: 1))
    #expect(try joined(history).rowsDigest == tables.rowsDigest)
  }

  @Test func `a copy that is refused before the accepted one is replaced too`() throws {
    var history = try History(version: 9)
    let first = Make.ask(1, deadline: 5_000, form: Self.form)
    #expect(try history.run(at: 2_000, lane: 1, [first]) == [.unknownAgent])
    #expect(try joined(history).rowsDigest == replayed(history).rowsDigest)

    history.ledger = try history.reopened()
    _ = try history.run(
      at: 4_000, [Make.register(1), Make.ask(1, deadline: 7_000, form: Self.form)])
    #expect(history.ledger.summary.retention.lastExpiryHeight == history.ledger.height)
    let tables = try replayed(history)
    #expect(tables.question(Make.question(1))?.deadlineMilliseconds == 7_000)
    #expect(try joined(history).rowsDigest == tables.rowsDigest)
  }

  @Test func `a refused copy with a later stamp changes nothing`() throws {
    var history = try retried()
    let listed = history.rows(of: Ledger.displacedAskSchema)
    let third = Make.ask(1, deadline: 12_000, form: Self.form)
    #expect(try history.run(at: 9_500, lane: 2, [third]) == [.exists])
    #expect(history.rows(of: Ledger.displacedAskSchema) == listed)
  }

  @Test func `the list entry goes with its question`() throws {
    var history = try retried()
    _ = try history.run(at: 10_000, [.retention(.erase(Make.question(1)))])
    #expect(history.rows(of: LiveTables.tombstoneSchema).count == 1)
    #expect(history.rows(of: Ledger.displacedAskSchema).isEmpty)
  }
}
