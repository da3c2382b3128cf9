internal import MemoryCore
internal import Operations
internal import PanelCore
internal import Primitives
package import Records
internal import SwarmState

/// The removal of history that belongs to no question: idempotency records, consultations, deleted
/// memories and old settings of spaces. Proposers and execution both find due rows with it.
package struct PurgePlan {
  /// The result of examining a row.
  package enum Verdict: Sendable { case purged, kept, tooRecent }

  /// The tables whose rows can be proposed, in the order of the proposals. A row of a consultation
  /// or a memory stands for its whole subject.
  package static let schemas =
    MirroredRow.schemas
    + (Ledger.ownSchemas + LiveTables.schemas).filter {
      $0.removal.contains(.purge) && !MirroredRow.schemas.contains($0)
    }
  /// The number of older versions that one proposed memory takes along.
  private static let depthMax = 16

  private let retention: Retention
  private let seconds: UInt64
  private let now: UInt64
  /// The IDs of the requests, memories and consultations that stay. Used only for lookup.
  var pinned: Set<ColumnValue> = []
  private(set) var removed: [Row] = []
  private(set) var tombstones: [Row] = []
  /// The questions whose ask was refused.
  private(set) var refusedQuestions: [QuestionID] = []
  /// The height above the last change of any removed consultation.
  package private(set) var retentionHeight: UInt64 = 0
  // Used only for lookup.
  private var areMemoriesGone: [MemoryTombstone: Bool] = [:]
  private var supersededStamps: [SpaceID: Set<OperationStamp>] = [:]
  private var directory = SpaceDirectory()
  private var readCount = 0

  package init(_ retention: Retention, seconds: UInt64, at milliseconds: UInt64) {
    self.retention = retention
    self.seconds = seconds
    now = milliseconds
  }

  /// Whether the plan has done the work of one block.
  package var isFull: Bool { readCount + removed.count >= ExecutionLimits.closingMax }

  /// Plans the removal of a row of `schemas`, and of all that goes with it.
  package mutating func add(_ row: Row, changedAt height: UInt64, _ read: RowLookup.Reader) throws
    -> Verdict
  {
    let count = removed.count
    switch row.table {
    case Ledger.refusedSchema.number:
      let (stamp, bytes) = try Ledger.refused(FinalColumns(row: row))
      guard isDue(stamp.time.milliseconds) else { return .tooRecent }
      let operation = SwarmOperation.validated(bytes)
      if case .ask(let posting)? = operation,
        try read(RowLookup(Ledger.questionStateSchema, posting.question)).isEmpty,
        try !read(RowLookup(Ledger.refusalIndexSchema, posting.question)).isEmpty
      {
        refusedQuestions.append(posting.question)
        return .purged
      }
      // The live tables are rebuilt from the others.
      if case .panel? = operation { removed.append(row) }
    case PanelTables.index.number:
      guard isDue(try PanelTables.indexEntry(row).position.magnitude) else { return .tooRecent }
      try addConsultation(row, changedAt: height, read)
    case LiveTables.memoryFactSchema.number:
      let fact = try StoredFact(row)
      guard isDue(fact.stamp.time.milliseconds) else { return .tooRecent }
      if try mayEndMemory(fact, read) {
        _ = try addMemory(row.identifier(MemoryTombstone.factColumn), in: fact.space, read)
      }
    case LiveTables.spaceFactSchema.number:
      let fact = try StoredFact(row)
      guard isDue(fact.stamp.time.milliseconds) else { return .tooRecent }
      try load(fact.space, read)
      if let stamps = supersededStamps[fact.space], stamps.contains(fact.stamp) {
        removed.append(row)
      }
    // open set: the tables of idempotency records.
    default:
      guard isDue(try MirroredRow(row).stamp.time.milliseconds) else { return .tooRecent }
      let hasQuestion = row.table == LiveTables.requestRecordSchema.number && row[0] != row[1]
      if !hasQuestion, !pinned.contains(row[1]) { removed.append(row) }
    }
    return removed.count > count ? .purged : .kept
  }

  private func isDue(_ milliseconds: UInt64) -> Bool { milliseconds + 1_000 * seconds <= now }

  /// Takes the consultation's last index entry, since only that has the time of its ground truth.
  private mutating func addConsultation(
    _ entry: Row, changedAt height: UInt64, _ read: RowLookup.Reader
  ) throws {
    let (position, id) = try PanelTables.indexEntry(entry)
    guard !pinned.contains(entry[3]),
      let outcome = try read(RowLookup(PanelTables.outcome, id)).first
    else {
      if try !read(RowLookup(PanelTables.tombstone, id)).isEmpty { removed.append(entry) }
      return
    }
    let consultation = try PanelTables.consultation(outcome)
    let request = consultation.request
    let time = max(position.magnitude, consultation.end ?? 0)
    guard entry[1] == .integer(consultation.resolution == nil ? 0 : 1),
      retention.isExported(before: time, after: seconds, at: now),
      retention.isDue((height, time), after: seconds, at: now)
    else { return }
    pinned.insert(entry[3])
    let requestKey = [request.asker.bytes, request.fingerprint.bytes].map(ColumnValue.bytes)
    removed +=
      try [outcome, entry]
      + read(.prefix(PanelTables.request.number, requestKey)).filter { $0[2] == entry[3] }
    removed += try read(RowLookup(PanelTables.alias, id))
    // A pause can have moved the start. The first entry then goes when it is proposed itself.
    let start = ColumnValue.integer(-Int64(clamping: consultation.steps[0].start))
    removed += try read(.prefix(entry.table, [entry[0], .integer(0), start, entry[3]]))
    tombstones.append(Row(PanelTables.tombstone, [entry[3]]))
    retentionHeight = max(retentionHeight, height + 1)
    for memory in consultation.texts.flatMap(\.memories) {
      _ = try addMemory(memory, in: request.space, isTranscript: true, read)
    }
  }

  private mutating func load(_ space: SpaceID, _ read: RowLookup.Reader) throws {
    guard supersededStamps[space] == nil else { return }
    let operations = try operations(read(RowLookup(LiveTables.spaceFactSchema, space)))
    for (operation, stamp) in operations { directory.apply(operation, at: stamp) }
    supersededStamps[space] = SpaceDirectory.superseded(
      among: operations.filter { isDue($0.1.time.milliseconds) })
  }

  /// Spares most operations on live memories the lookup of their other operations.
  private mutating func mayEndMemory(_ fact: StoredFact, _ read: RowLookup.Reader) throws -> Bool {
    try load(fact.space, read)
    if directory.isForgotten(fact.space) { return true }
    if case .remember(let card)? = fact.content {
      return hasExpired(card) || !card.replaced.isEmpty
    }
    if case .forget? = fact.content { return true }
    return false
  }

  private func hasExpired(_ card: MemoryMetadata) -> Bool {
    card.expiresMilliseconds > 0 && isDue(card.expiresMilliseconds)
  }

  /// Decodes operations, without the deletions that are still within the period.
  private mutating func operations(_ rows: [Row]) throws -> [(MemoryOperation, OperationStamp)] {
    // A large space or memory must leave room for the rows that it was read for.
    readCount += 1 + min(rows.count, ExecutionLimits.closingMax / 4)
    return try rows.map(StoredFact.init).compactMap { fact in
      if case .forget? = fact.content, !isDue(fact.stamp.time.milliseconds) { return nil }
      return fact.content.map { ($0, fact.stamp) }
    }
  }

  /// Returns whether the memory is gone. Those that it replaces, and its copies, must go first:
  /// only its operations hide them.
  private mutating func addMemory(
    _ memory: MemoryID, in space: SpaceID, isTranscript: Bool = false, depth: Int = 0,
    _ read: RowLookup.Reader
  ) throws -> Bool {
    let key = MemoryTombstone(memory, in: space)
    if let isGone = areMemoriesGone[key], isGone || !isTranscript { return isGone }
    guard depth < Self.depthMax, isTranscript || !isFull, !pinned.contains(key.key[0]) else {
      return false
    }
    let rows = try read(.facts(memory)).filter { $0[0] == key.key[1] }
    areMemoriesGone[key] = rows.isEmpty
    guard !rows.isEmpty else { return true }
    var contents = SpaceContents(space: space, owner: directory.owner(of: space))
    var hidden: Set<MemoryID> = []
    for (operation, stamp) in try operations(rows) {
      contents.apply(operation, at: stamp)
      if case .remember(let card) = operation { hidden.formUnion(card.replaced) }
    }
    let summary = contents.memory(memory)
    if !directory.isForgotten(space) {
      guard let summary else { return false }
      let endsWithConsultation = isTranscript && summary.card.form == .transcript
      guard summary.isForgotten || hasExpired(summary.card) || endsWithConsultation else {
        return false
      }
      for other in hidden.union(summary.copies).sorted() where other != memory {
        guard try addMemory(other, in: space, depth: depth + 1, read) else { return false }
      }
    }
    let expires = summary?.card.expiresMilliseconds ?? 0
    tombstones.append(MemoryTombstone(memory, in: space, expiresMilliseconds: expires).storedRow)
    removed += rows
    areMemoriesGone[key] = true
    return true
  }
}
