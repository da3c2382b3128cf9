package import Records
internal import Primitives
internal import Operations
internal import SwarmState

/// The data that retention removes in the next block, as prepared by `load`.
struct ExpiryPlan {
  /// The height of the planned block.
  var height: UInt64 = 0
  var questions: [(Tombstone, StoredQuestion, StoredAnswers)] = []
  var rows: [Row] = []
  var retentionHeight: UInt64 = 0
  /// The block's time, if a due question was kept because its ground truth may not be final yet.
  var awaitedWatermark: UInt64?
  /// The questions that the block references and that have expired by the time its operations run.
  var expired: Set<QuestionID> = []
  /// The questions that the block asks, and that earlier blocks have listed as displaced.
  var displaced: Set<QuestionID> = []
  /// The new tombstones of memories and consultations.
  var tombstones: [Row] = []
  /// The trie keys of the earlier ones that the block references.
  var tombstoneKeys: Set<Digest> = []
  /// The time up to which the block purges rows, if it does.
  var purgedThrough: UInt64?
  /// By the digest of their row. Used only for lookup.
  var redactions: [Digest: PlannedRedaction] = [:]
}

/// Expiry (retention): before its operations run, a block replaces each question proposed for
/// removal with a tombstone, if the question's retention period has passed.
extension Ledger {
  /// The height and time at which ground truth was declared, for questions that had already ended.
  package static let verificationSchema = TableSchema(
    number: 61, name: "verification",
    columns: [.init("question", .bytes), .init("height", .integer), .init("time", .integer)],
    keyColumnCount: 1, residency: .diskOnly, lifetime: .question)

  /// An index of the rows in `refusedSchema` by question.
  package static let refusalIndexSchema = TableSchema(
    number: 62, name: "refused_index",
    columns: [
      .init("question", .bytes), .init("lane", .bytes), .init("number", .integer),
      .init("place", .integer),
    ], keyColumnCount: 4, residency: .diskOnly, lifetime: .question)

  /// The tables that decide whether a question is due. Callers take the first row for its state.
  package static let ageSchemas = [
    questionStateSchema, rewardSchema, decisionSchema, verificationSchema,
  ]

  /// Plans the block's removals: reads the rows of due questions, stopping once it has `closingMax`
  /// rows.
  mutating func planExpiry(_ block: BlockToExecute, _ read: RowLookup.Reader) throws {
    expiry = ExpiryPlan(height: block.height, retentionHeight: summary.retention.height)
    let all = block.removals
    guard !all.isEmpty else { return }
    let proposals = all.filter { acceptsPurge(at: $0.stamp) }.map(\.operation)
    for case .erase(let question) in proposals where canPlan(question) {
      let mayBeLost = dismissesGoneAgents && !block.asks(question)
      try planErasure(of: question, at: block.timestamp, mayBeLost: mayBeLost, read)
    }
    try planDueQuestions(all.map(\.operation), in: block, read)
    try planRedactions(proposals, in: block, read)
    try planPurge(proposals, in: block, read)
  }

  func canPlan(_ question: QuestionID) -> Bool {
    expiry.rows.count < ExecutionLimits.closingMax && !expiry.expired.contains(question)
  }

  private mutating func planDueQuestions(
    _ proposals: [RetentionOperation], in block: BlockToExecute, _ read: RowLookup.Reader
  ) throws {
    let seconds = validatorSets.entries.last.map { summary.retention.seconds(among: $0.value) } ?? 0
    guard seconds > 0, !block.isRecovery else { return }
    let questions = proposals.flatMap {
      if case .expire(let list) = $0 { list } else { [QuestionID]() }
    }
    for question in questions.prefix(RetentionOperation.questionsMax) where canPlan(question) {
      let ageRows = try rows(of: question, in: Ledger.ageSchemas, read)
      guard let change = try summary.retention.lastChange(ageRows),
        summary.retention.isDue(change, after: seconds, at: block.timestamp)
      else { continue }
      guard summary.retention.isDue(change, after: seconds, at: watermark) else {
        expiry.awaitedWatermark = block.timestamp
        continue
      }
      try planRemoval(of: question, ageRows, at: block.timestamp, read)
      expiry.retentionHeight = max(expiry.retentionHeight, change.height + 1)
    }
  }

  /// Reads and checks the rows of a question.
  func rows(of question: QuestionID, in schemas: [TableSchema], _ read: RowLookup.Reader) throws
    -> [Row]
  {
    let rows = try schemas.flatMap { try read(RowLookup($0, question)) }
    try check(rows, in: schemas, of: question)
    return rows
  }

  mutating func planRemoval(
    of question: QuestionID, _ ageRows: [Row], at time: UInt64, _ read: RowLookup.Reader
  ) throws {
    let rows = try rows(of: question, in: Ledger.expiringSchemas, read)
    var answers = StoredAnswers()
    for row in rows where row.table == LiveTables.answerSchema.number {
      try answers.append(answer: row)
    }
    if let decision = ageRows.first(where: { $0.table == Ledger.decisionSchema.number }),
      decision[2] != .integer(Int64(answers.list.count))
    {
      throw RestoreError(LiveTables.answerSchema.number, .wrongSums)
    }
    let questionRows = rows.filter { row in
      StoredQuestion.schemas.contains { $0.number == row.table }
    }
    expiry.questions.append(
      try (
        Tombstone(of: question, ageRows.first.map(Ledger.lifecycle), at: time),
        StoredQuestion(question, questionRows), answers
      ))
    expiry.rows += ageRows + rows
    expiry.expired.insert(question)
  }

  mutating func expire(by block: BlockToExecute, into changes: inout LedgerChanges) {
    precondition(
      expiry.height == block.height || summary.retention.votes.isEmpty,
      "block \(block.height) was not loaded")
    if expiry.height != block.height { expiry = ExpiryPlan() }
    guard !expiry.rows.isEmpty || !expiry.questions.isEmpty else { return }
    if let time = expiry.purgedThrough {
      let last = summary.retention.lastPurge ?? (0, 0, 0)
      let hasSpaces = expiry.rows.contains { $0.table == LiveTables.spaceFactSchema.number }
      record(
        .purge, [], [height, max(time, last.milliseconds), hasSpaces ? height : last.spaceHeight])
    }
    if !expiry.questions.isEmpty || !expiry.tombstones.isEmpty {
      record(.heights, [], [expiry.retentionHeight, height, 0])
    }
    writtenRows += expiry.tombstones
    // Dropping a question moves another to its index.
    let endedIDs = endedIndexes.map { questions[$0].question }
    for (tombstone, _, _) in expiry.questions {
      // Only an erased question can still have a reward.
      _ = release(tombstone.question, forfeitsWrong: false)
      drop(tombstone.question)
      // A refused question was never loaded, yet later blocks must find its tombstone.
      summary.update { $0.hasUnloaded = true }
    }
    endedIndexes = endedIDs.compactMap { questionIndexes[$0] }
    tables.fold(exchange(&expiry.questions, with: []), into: &writtenRows)
    for row in expiry.rows {
      let key = Ledger.trieKey(of: row)
      let removal = remove(row)
      changes.expired[key] = row
      if row.table == LiveTables.recordRequestSchema.number { tables.cache(removal, at: key) }
    }
  }

  /// Removes a row, and with an index entry its refused operation. Returns the removal.
  @discardableResult mutating func remove(_ row: Row) -> Row {
    if row.table == Ledger.refusalIndexSchema.number {
      put(Row(removing: [row[1], row[2], row[3]], from: Ledger.refusedSchema))
    }
    let removal = Row(removing: row, keyColumnCount: Ledger.keyColumnCount(of: row.table))
    put(removal)
    return removal
  }
}

extension BlockToExecute {
  /// Whether the block may remove or replace rows that are only in storage.
  package var hasRemovals: Bool { !removals.isEmpty }

  /// Whether the block has the ask of a question. O(operations).
  fileprivate func asks(_ question: QuestionID) -> Bool {
    prepared.lazy.flatMap(\.operations).contains {
      guard case .ask(let posting)? = $0.operation else { return false }
      return posting.question == question
    }
  }

  /// The operations that do, in stamp order.
  fileprivate var removals: [(stamp: OperationStamp, operation: RetentionOperation)] {
    var removals: [(stamp: OperationStamp, operation: RetentionOperation)] = []
    for bundle in prepared {
      for prepared in bundle.operations where prepared.header?.author == nil {
        guard case .retention(let operation)? = prepared.operation else { continue }
        switch operation {
        case .expire, .purge, .erase, .redact: removals.append((prepared.stamp, operation))
        case .vote, .report, .unregister, .eraseLostAgent, .reinstate: break
        }
      }
    }
    return removals.sorted { $0.stamp < $1.stamp }
  }
}
