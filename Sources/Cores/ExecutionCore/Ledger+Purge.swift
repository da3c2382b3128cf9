internal import Merkle
package import Operations
internal import PanelCore
internal import Primitives
package import Records
package import SwarmState
internal import Wire

/// Purging: before its operations run, a block removes the proposed rows that are due.
extension Ledger {
  /// The tombstones of counter increments that were retried at two nodes and did not count.
  package static let duplicateSchema = TableSchema(
    number: 145, name: "duplicate_increment",
    columns: [.init("lane", .bytes), .init("number", .integer), .init("place", .integer)],
    keyColumnCount: 3, residency: .diskOnly, lifetime: .tombstone)
  /// The maximum number of proposed rows that a block examines.
  private static let purgeKeysMax = 4_096

  mutating func planPurge(
    _ proposals: [RetentionOperation], in block: BlockToExecute, _ read: RowLookup.Reader
  ) throws {
    let keys = proposals.flatMap { proposal -> [([UInt8], UInt64)] in
      if case .purge(let keys, let height) = proposal { keys.map { ($0, height) } } else { [] }
    }
    guard !keys.isEmpty, !block.isRecovery, let validators = validatorSets.entries.last?.value
    else { return }
    let seconds = summary.retention.purgeSeconds(among: validators)
    guard seconds > 0 else { return }
    var plan = PurgePlan(summary.retention, seconds: seconds, at: block.timestamp)
    plan.pinned = Set(
      block.prepared.flatMap(\.operations).flatMap { $0.operation?.purgeableIDs ?? [] }.map {
        .bytes($0)
      })
    for (bytes, changedAt) in keys.prefix(Self.purgeKeysMax) where !plan.isFull {
      // A malformed key names no row.
      guard let (table, key) = try? Row.decode(bytes),
        PurgePlan.schemas.contains(where: { $0.number == table && $0.isKey(key) }),
        let row = try verifiedRow(table, key, read)
      else { continue }
      _ = try plan.add(row, changedAt: min(changedAt, height), read)
    }
    for question in plan.refusedQuestions where canPlan(question) {
      try planErasure(of: question, at: block.timestamp, read)
    }
    expiry.rows += plan.removed
    expiry.tombstones = plan.tombstones
    expiry.retentionHeight = max(expiry.retentionHeight, plan.retentionHeight)
    if !plan.removed.isEmpty { expiry.purgedThrough = block.timestamp - 1_000 * seconds }
  }

  /// Reads a row if the tree has it.
  func verifiedRow(_ table: UInt16, _ key: [ColumnValue], _ read: RowLookup.Reader) throws -> Row? {
    guard let digest = try trie.value(of: Row.trieKey(table: table, key)) else { return nil }
    guard let row = try read(.prefix(table, key)).first, row.digest == digest else {
      throw RestoreError(table, .wrongHash)
    }
    return row
  }

  /// Loads the request of a record change, or looks for the tombstone of an operation's subject.
  mutating func loadLookups(for operation: SwarmOperation, _ read: RowLookup.Reader) throws {
    if case .change(let change) = operation, let key = LiveTables.requestKey(of: change) {
      let table = LiveTables.recordRequestSchema.number
      let trieKey = Row.trieKey(table: table, key)
      if !tables.isCached(trieKey), let row = try verifiedRow(table, key, read) {
        tables.cache(row, at: trieKey)
      }
    } else if summary.retention.lastPurge != nil, let key = operation.tombstoneKey,
      try trie.value(of: key) != nil
    {
      expiry.tombstoneKeys.insert(key)
    }
  }

  /// Returns the result of an operation whose memory or consultation has been purged.
  func result(ofPurged operation: SwarmOperation) -> ResultCode? {
    guard !expiry.tombstoneKeys.isEmpty,
      let key = operation.tombstoneKey, expiry.tombstoneKeys.contains(key)
    else { return nil }
    switch operation {
    case .memory(.remember), .panel: return .expired
    // open set: as with a deleted memory, the others succeed without a visible effect.
    default: return .accepted
    }
  }

  mutating func recordDuplicate(of change: RecordChange, at stamp: OperationStamp) {
    guard supportsPurging, let duplicate = tables.duplicate(of: change, at: stamp),
      duplicate.delta != 0
    else { return }
    put(Row(Ledger.duplicateSchema, duplicate.stamp.positionColumns))
  }

  /// Compares live requests with the ledger's rows. Returns those that are final and must change.
  package static func reconcile(_ requests: [MirroredRow], _ read: RowLookup.Reader) throws
    -> [MirroredRow]
  {
    let hasPurged = try !read(
      .prefix(retentionSchema.number, [.integer(RetentionEntry.purge.rawValue)])
    ).isEmpty
    var cut = Frontier()
    func isFinal(_ stamp: OperationStamp) throws -> Bool {
      if cut[stamp.lane] == 0,
        let row = try read(.prefix(laneSchema.number, [stamp.positionColumns[0]])).first
      {
        cut[stamp.lane] = try laneHead(row)?.number ?? 0
      }
      return stamp.number <= cut[stamp.lane]
    }
    func has(_ table: TableSchema, _ stamp: OperationStamp) throws -> Bool {
      try !read(.prefix(table.number, stamp.positionColumns)).isEmpty
    }
    return try requests.compactMap { request in
      guard try ([request.stamp] + request.duplicates.map(\.stamp)).allSatisfy(isFinal) else {
        return nil
      }
      var request = request
      if try has(refusedSchema, request.stamp) {
        request.final = request.live
      } else {
        request.final = try read(RowLookup(request.schema, keyOf: request.live)).first
        request.counted = try request.duplicates.filter {
          try hasPurged && !has(duplicateSchema, $0.stamp) && !has(refusedSchema, $0.stamp)
        }
      }
      return request.final == request.live && request.duplicates.isEmpty ? nil : request
    }
  }
}

extension OperationStamp {
  /// The key of its operation in the ledger's tables.
  package var positionColumns: [ColumnValue] {
    [.bytes(lane.digest.bytes), .integer(Int64(bitPattern: number)), .integer(Int64(index))]
  }
}

extension SwarmOperation {
  /// The IDs of the requests, memories and consultations that the operation reads or changes.
  fileprivate var purgeableIDs: [[UInt8]] {
    switch self {
    case .change(let change): change.request.map { [$0.bytes] } ?? []
    case .memory(let operation): operation.memory.map { [$0.bytes] } ?? []
    // A witness that does not decode identifies no consultation.
    case .panel(.resolve(let truth)):
      (try? [Consultation(decoding: truth.witness).request.id.bytes]) ?? []
    // open set: no other operation has such a subject.
    default: []
    }
  }

  fileprivate var tombstoneKey: Digest? {
    if case .panel(.consult(let request)) = self {
      return Row.trieKey(table: PanelTables.tombstone.number, [.bytes(request.id.bytes)])
    }
    guard case .memory(let operation) = self, let memory = operation.memory,
      let space = operation.space
    else { return nil }
    return Row.trieKey(table: MemoryTombstone.schema.number, MemoryTombstone(memory, in: space).key)
  }
}
