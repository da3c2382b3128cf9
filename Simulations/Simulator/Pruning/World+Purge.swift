internal import ExecutionCore
internal import NodeCore
internal import Operations
internal import Primitives
internal import Records
internal import ScenarioLanguage
internal import SwarmState

/// The purging of `RetentionDriver`, with a workload of increments and memories that are retried at
/// any node and after their expiry, and an operator who erases. Nodes propose every row,
/// and wait for no absent member.
extension World {
  private static let counter = RecordName(collection: "purged", key: "counter")
  /// The memories of each round replace one another in chains of this length.
  private static let chainLength: UInt64 = 3

  func runPurge(_ round: UInt64, at node: SimulatedNode, _ chain: SimulatedChain)
    -> [SwarmOperation]
  {
    var operations =
      round > 0 && now < .origin + scenario.duration
      ? retries(round) + erasures(at: node, chain) : []
    guard Int(round) % nodes.count == node.index else { return operations }
    if expiryLag(of: node) == nil,
      let tables = node.withSwarm({ $0.isExpiring || $0.tables.hasPostponed ? nil : $0.tables })
        ?? nil
    {
      do {
        let updates = try chain.updates(
          for: tables, among: MirroredRow.schemas.flatMap { node.disk.newestRows(of: $0) })
        if !updates.isEmpty { enqueue(.expired(ExpiryPage(updates)), to: node.index) }
      } catch { report(.coreInvariants, node.index, "a request is invalid: \(error)") }
    }
    guard now < .origin + scenario.duration || chain.hasPurgeableRows else { return operations }
    for table in PurgePlan.schemas {
      let keys = chain.rows(of: table).map { Row(removing: $0, from: table).encoded }
      operations += stride(from: 0, to: keys.count, by: RetentionOperation.keysMax).map {
        .retention(.purge(Array(keys[$0...].prefix(RetentionOperation.keysMax)), height: 0))
      }
    }
    return operations
  }

  private func retries(_ round: UInt64) -> [SwarmOperation] {
    let number =
      round - min(round, chainRandom.next(in: 0...(chainRandom.next(below: 3) == 0 ? 30 : 1)))
    let agent = World.retentionAgents[0]
    let memory = MemoryID(high: 0xd793, low: number)
    switch chainRandom.next(below: 5) {
    case 0:
      let replaced =
        number.isMultiple(of: Self.chainLength)
        ? [] : [MemoryID(high: memory.high, low: number - 1)]
      let card = MemoryMetadata(
        agent: agent, space: .common, memory: memory, form: .fact, replaced: replaced,
        digest: .zero, byteCount: 100)
      let deletion = MemoryDeletion(agent: agent, space: .common, memory: memory)
      return [.memory(.remember(card))]
        + (number.isMultiple(of: 5) ? [] : [.memory(.forget(deletion))])
    case 1:
      let id = KeyedRequestID(high: 0xd794, low: number)
      return [
        .request(
          RequestRecord(
            agent: agent, request: id, fingerprint: id, operationCount: 0, result: "", question: nil
          ))
      ]
    case 2:
      return [
        .memory(
          .admit(
            SpaceAdmission(
              agent: agent, space: .common, reader: World.retentionAgents[Int(number % 4)],
              right: .read)))
      ]
    // open set: the other draws.
    default:
      let request = RecordRequestID(high: 0xd795, low: number)
      return [
        .change(
          RecordChange(
            name: Self.counter, agent: agent, request: request,
            action: .add(delta: 1 + Int64(number))))
      ]
    }
  }

  /// Erases by the node's own rows, which the ledger may not have, or have still open.
  private func erasures(at node: SimulatedNode, _ chain: SimulatedChain) -> [SwarmOperation] {
    let agent = ColumnValue.bytes(World.retentionAgents[3].bytes)
    let rows =
      (node.disk.newestRows(of: AnswerRow.schema) + node.disk.newestRows(of: AgentRow.schema))
      .filter { $0[0] == agent || $0[1] == agent }
    // The node wrote the row, so it decodes.
    guard !rows.isEmpty, chainRandom.next(below: 4) == 0,
      let redaction = try? Redaction(of: rows[chainRandom.next(below: rows.count)])
    else { return [] }
    guard chainRandom.next(below: 4) == 0, let question = redaction.question else {
      return [redaction.operation]
    }
    return [.retention(.erase(question))]
  }

  /// Finds history that is still there, a memory that is wrongly gone, or a counter that differs.
  func findPurgeDifference(at node: SimulatedNode, _ chain: SimulatedChain) -> String? {
    if chain.hasPurgeableRows { return "the ledger has rows to purge" }
    let tombstones = chain.rows(of: MemoryTombstone.schema)
    if tombstones.isEmpty
      || tombstones.contains(where: { $0.word(1, in: $0.field(0)).isMultiple(of: 5) })
    {
      return "its tombstones are not those of the deleted memories"
    }
    let tables =
      MirroredRow.schemas + [
        LiveTables.memoryFactSchema, MemoryTombstone.schema, LiveTables.recordSchema,
      ]
    // Other workloads change records with operations that the ledger refuses.
    let recordTables = [LiveTables.recordSchema, LiveTables.recordRequestSchema].map(\.number)
    func compared(_ rows: [Row]) -> Set<Row> {
      Set(
        rows.filter {
          recordTables.contains($0.table)
            ? [$0[0], $0[2]].contains(.bytes(Self.counter.record.bytes)) : $0.hasNoQuestion
        })
    }
    if compared(chain.rows(of: LiveTables.recordSchema)).isEmpty { return "it has no counter" }
    return tables.first { compared(chain.rows(of: $0)) != compared(node.disk.newestRows(of: $0)) }
      .map { "its live table \($0.name) differs from the ledger's" }
  }
}

extension SimulatedChain {
  /// Compares the requests among live rows with the ledger.
  func updates(for tables: LiveTables, among live: [Row]) throws -> [MirroredRow] {
    let requests = live.filter {
      MirroredRow.schemas.map(\.number).contains($0.table) && !$0.isRemoval && $0.hasNoQuestion
    }
    let duplicated = tables.duplicatedRequests(limit: .max) { _ in true }
    return try Ledger.reconcile(
      duplicated + requests.map(MirroredRow.init), RowLookup.reader(of: rows))
  }

  /// Whether any row will ever be due.
  fileprivate var hasPurgeableRows: Bool {
    var plan = PurgePlan(ledger.summary.retention, seconds: 1, at: CalendarTime.millisecondsMax)
    let read = RowLookup.reader(of: rows)
    // An invalid row keeps the run from converging.
    return PurgePlan.schemas.flatMap(rows(of:)).contains {
      (try? plan.add($0, changedAt: 0, read)) != .kept
    }
  }
}

extension Row {
  fileprivate var hasNoQuestion: Bool {
    table != LiveTables.requestRecordSchema.number || self[0] == self[1]
  }
}
