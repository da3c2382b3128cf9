import ExecutionCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// The verdicts of `PurgePlan` on the rows of each table. `PurgeTests` covers their execution.
struct PurgePlanTests {
  /// Rows of one table, and their verdicts once the period of `operations` has ended.
  struct Case: Sendable, CustomTestStringConvertible {
    let testDescription: String
    let table: TableSchema
    let operations: [SwarmOperation]
    /// Operations of a later block, whose period has not ended then.
    let later: [SwarmOperation]
    let verdicts: [PurgePlan.Verdict]

    init(
      _ name: String, _ table: TableSchema, _ operations: [SwarmOperation],
      later: [SwarmOperation] = [], _ verdicts: [PurgePlan.Verdict]
    ) {
      testDescription = name
      self.table = table
      self.operations = operations
      self.later = later
      self.verdicts = verdicts
    }
  }

  private static let periodSeconds: UInt64 = 10
  private static let writeMilliseconds: UInt64 = 2_000
  private static let dueMilliseconds = writeMilliseconds + 1_000 * periodSeconds

  private static let ask = Make.ask(1, deadline: 99_000)
  private static let increment: [SwarmOperation] = [
    .define(CollectionDefinition(name: "counters", policy: .counter, agent: Make.agent(1))),
    .change(
      RecordChange(
        name: RecordName(collection: "counters", key: "hits"), agent: Make.agent(1),
        request: RecordRequestID(high: 1, low: 1), action: .add(delta: 5))),
  ]
  private static let memory = MemoryID(high: 0, low: 1)
  private static let forget = SwarmOperation.memory(
    .forget(MemoryDeletion(agent: Make.agent(1), space: .common, memory: memory)))
  private static let consult = SwarmOperation.panel(.consult(Make.request()))
  private static let openConsultation = [.panel(.define(Make.panel(members: 3))), consult]
  private static let drafts = [1, 2, 3].map {
    SwarmOperation.panel(.contribute(Make.draft(7, by: Make.agent($0))))
  }
  private static let laggingReport = SwarmOperation.retention(
    .report(exporter: "sink", height: 1, milliseconds: 0))

  private static func request(about question: QuestionID?) -> SwarmOperation {
    .request(
      RequestRecord(
        agent: Make.agent(1), request: KeyedRequestID(high: 1, low: 1),
        fingerprint: KeyedRequestID(high: 1, low: 2), operationCount: 1, result: "1",
        question: question))
  }

  private static func label(_ name: String) -> SwarmOperation {
    .memory(.label(NodeLabels([name])))
  }

  private static func card(expiresMilliseconds: UInt64 = 0) -> SwarmOperation {
    .memory(
      .remember(
        MemoryMetadata(
          agent: Make.agent(1), space: .common, memory: memory, form: .fact,
          expiresMilliseconds: expiresMilliseconds, digest: .zero, byteCount: 100)))
  }

  static let cases: [Case] = [
    Case("the request of a record change", LiveTables.recordRequestSchema, increment, [.purged]),
    Case(
      "a request without a question", LiveTables.requestRecordSchema, [request(about: nil)],
      [.purged]),
    Case(
      "a request that expires with its question", LiveTables.requestRecordSchema,
      [ask, request(about: Make.question(1))], [.kept]),
    Case("a node's only labels", LiveTables.spaceFactSchema, [label("gpu")], [.kept]),
    Case(
      "superseded labels", LiveTables.spaceFactSchema, [label("gpu"), label("skills")],
      [.purged, .kept]),
    Case(
      "labels superseded within the period", LiveTables.spaceFactSchema, [label("gpu")],
      later: [label("skills")], [.kept, .tooRecent]),
    Case("a refused ask", Ledger.refusedSchema, [Make.ask(1, by: 7, deadline: 99_000)], [.purged]),
    Case("a refused ask of an existing question", Ledger.refusedSchema, [ask, ask], [.kept]),
    Case("a refused consultation", Ledger.refusedSchema, [consult], [.purged]),
    Case("a refused registration", Ledger.refusedSchema, [Make.register(1)], [.kept]),
    Case("a finished consultation", PanelTables.index, openConsultation + drafts, [.purged]),
    Case("an open consultation", PanelTables.index, openConsultation, [.kept]),
    Case(
      "a consultation that finished within the period", PanelTables.index, openConsultation,
      later: drafts, [.kept]),
    Case(
      "a consultation that an exporter lacks", PanelTables.index, openConsultation + drafts,
      later: [laggingReport], [.kept]),
    Case("a live memory", LiveTables.memoryFactSchema, [card()], [.kept]),
    Case(
      "a deleted memory, through its deletion", LiveTables.memoryFactSchema, [card(), forget],
      [.kept, .purged]),
    Case(
      "a memory deleted within the period", LiveTables.memoryFactSchema, [card()], later: [forget],
      [.kept, .tooRecent]),
    Case(
      "an expired memory", LiveTables.memoryFactSchema,
      [card(expiresMilliseconds: writeMilliseconds)], [.purged]),
    Case(
      "a memory that expired within the period", LiveTables.memoryFactSchema,
      [card(expiresMilliseconds: writeMilliseconds + 1)], [.kept]),
  ]

  /// Executes a case, and returns the verdicts on the rows of its table in no particular order.
  private func verdicts(of test: Case, at milliseconds: UInt64) throws -> [PurgePlan.Verdict] {
    var history = try History(version: ProtocolVersion.latest)
    _ = try history.run(at: 1_500, [1, 2, 3, 9].map { Make.register($0) })
    _ = try history.run(at: Self.writeMilliseconds, test.operations)
    let height = history.ledger.height
    if !test.later.isEmpty { _ = try history.run(at: Self.writeMilliseconds + 500, test.later) }
    let read = RowLookup.reader(of: history.stored.entries.map(\.value))
    var plan = PurgePlan(
      history.ledger.summary.retention, seconds: Self.periodSeconds, at: milliseconds)
    return try history.rows(of: test.table).map { try plan.add($0, changedAt: height, read) }
  }

  @Test(arguments: cases)
  func `every row is too recent until its period ends`(test: Case) throws {
    let found = try verdicts(of: test, at: Self.dueMilliseconds - 1)
    #expect(found == test.verdicts.map { _ in .tooRecent })
  }

  @Test(arguments: cases)
  func `a due row is purged unless it is still needed`(test: Case) throws {
    let found = try verdicts(of: test, at: Self.dueMilliseconds)
    for verdict in [PurgePlan.Verdict.purged, .kept, .tooRecent] {
      #expect(found.count { $0 == verdict } == test.verdicts.count { $0 == verdict }, "\(verdict)")
    }
  }

  @Test func `the cases purge a row of every table that can be proposed`() {
    let purged = Self.cases.filter { $0.verdicts.contains(.purged) }.map(\.table.name)
    #expect(Set(purged) == Set(PurgePlan.schemas.map(\.name)))
  }
}
