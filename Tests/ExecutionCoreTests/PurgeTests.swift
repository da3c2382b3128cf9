import ExecutionCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Tests of retention beyond questions. The scenario `retention-all` covers the live tables.
struct PurgeTests {
  private static let counter = RecordName(collection: "counters", key: "hits")
  private static let increment = SwarmOperation.change(
    RecordChange(
      name: counter, agent: Make.agent(1), request: RecordRequestID(high: 1, low: 1),
      action: .add(delta: 5)))

  /// Returns a history with a period of ten seconds, and operations at 2,000.
  private func history(_ operations: [SwarmOperation], voters: Int = 3) throws -> History {
    var history = try History(version: ProtocolVersion.latest)
    for lane in 0..<4 {
      _ = try history.run(
        at: 1_100 + UInt64(lane), lane: lane,
        [.retention(.vote(seconds: 10, coversAll: lane < voters))])
    }
    #expect(
      Set(try history.run(at: 2_000, [Make.register(1), Make.register(2)] + operations)) == [
        .accepted
      ])
    return history
  }

  /// Proposes every row of every table, as a Byzantine node might.
  private func purge(_ history: inout History, at time: UInt64, with others: [SwarmOperation] = [])
    throws
  {
    let keys = Ledger.schemas.flatMap { table in
      history.rows(of: table).map { Row(removing: $0, from: table).encoded }
    }
    _ = try history.run(
      at: time, [.retention(.purge(keys + [[], [11, 0, 3, 99]], height: 0))] + others)
    #expect(try history.restored().root == history.ledger.root)
    history.ledger = try history.reopened()
  }

  private func card(_ number: UInt64, replacing: [UInt64] = [], expires: UInt64 = 0)
    -> SwarmOperation
  {
    .memory(
      .remember(
        MemoryMetadata(
          agent: Make.agent(1), space: .common, memory: MemoryID(high: 0, low: number), form: .fact,
          expiresMilliseconds: expires,
          replaced: replacing.map { MemoryID(high: 0, low: $0) }, digest: .zero, byteCount: 100)))
  }

  private func forget(_ number: UInt64, by agent: UInt64 = 1) -> SwarmOperation {
    .memory(
      .forget(
        MemoryDeletion(
          agent: Make.agent(agent), space: .common, memory: MemoryID(high: 0, low: number))))
  }

  private func tombstones(_ history: History) throws -> [UInt64] {
    try history.rows(of: MemoryTombstone.schema).map { try ($0.identifier(0) as MemoryID).low }
      .sorted()
  }

  @Test func `a request counts once within the period, and again after it has expired`() throws {
    let collection = CollectionDefinition(name: "counters", policy: .counter, agent: Make.agent(1))
    var history = try history([.define(collection), Self.increment])
    try purge(&history, at: 11_999)
    try purge(&history, at: 12_000, with: [Self.increment])
    #expect(history.ledger.tables.record(Self.counter.record)?.total == 5)
    #expect(history.rows(of: Ledger.duplicateSchema).count == 1)
    try purge(&history, at: 12_001)
    #expect(history.rows(of: LiveTables.recordRequestSchema).isEmpty)
    _ = try history.run(at: 12_002, [Self.increment])
    #expect(history.ledger.tables.record(Self.counter.record)?.total == 10)
  }

  @Test func `the wider scope needs a quorum of its own`() throws {
    var history = try history([Self.increment], voters: 2)
    try purge(&history, at: 99_000)
    #expect(history.rows(of: LiveTables.recordRequestSchema).count == 1)
  }

  @Test func `only a deleted or expired memory goes, and its card cannot return`() throws {
    var history = try history([
      card(1), forget(1), card(2), forget(2, by: 2), card(3, expires: 5_000), card(4),
    ])
    try purge(&history, at: 14_999, with: [forget(4)])
    #expect(try tombstones(history) == [1])
    try purge(&history, at: 15_000)
    #expect(try tombstones(history) == [1, 3])
    #expect(try history.run(at: 15_001, [card(1), forget(1)]) == [.expired, .accepted])
    #expect(history.rows(of: LiveTables.memoryFactSchema).count == 4)
  }

  @Test func `a deleted memory stays while it hides another`() throws {
    var history = try history([card(1), card(2, replacing: [1]), forget(2)])
    try purge(&history, at: 20_000, with: [forget(1)])
    try purge(&history, at: 29_999)
    #expect(try tombstones(history).isEmpty)
    try purge(&history, at: 30_000)
    #expect(try tombstones(history) == [1, 2])
  }

  @Test func `an exporter is caught up until more than its own report changes`() throws {
    var history = try history([])
    func isCaughtUp(after operation: SwarmOperation, at time: UInt64) throws -> Bool? {
      _ = try history.run(at: time, [operation])
      let state = try history.reopened().summary.retention
      return state.exporters["sink"].map(state.isCaughtUp)
    }
    let report = SwarmOperation.retention(.report(exporter: "sink", height: 99, milliseconds: 0))
    #expect(try isCaughtUp(after: report, at: 3_000) == false)
    #expect(try isCaughtUp(after: report, at: 4_000) == true)
    #expect(try isCaughtUp(after: .tick(Tick()), at: 5_000) == true)
    #expect(try isCaughtUp(after: Make.register(3), at: 99_000) == false)
    #expect(history.ledger.summary.retention.exporters["sink"]?.completeMilliseconds == 99_000)
  }
}
