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
}

/// Expiry (retention): before its operations run, a block replaces each question proposed for
/// removal with a tombstone, if the question's retention period has passed.
extension Ledger {
  /// The height and time at which ground truth was declared, for questions that had already ended.
  package static let verificationSchema = TableSchema(
    number: 61, name: "verification",
    columns: [.init("question", .bytes), .init("height", .integer), .init("time", .integer)],
    keyColumnCount: 1)

  /// An index of the rows in `refusedSchema` by question.
  package static let refusalIndexSchema = TableSchema(
    number: 62, name: "refused_index",
    columns: [
      .init("question", .bytes), .init("lane", .bytes), .init("number", .integer),
      .init("place", .integer),
    ], keyColumnCount: 4)

  /// The tables that decide whether a question is due.
  package static let ageSchemas = [
    questionStateSchema, rewardSchema, decisionSchema, verificationSchema,
  ]

  /// The other tables whose rows are keyed by a question and expire with it.
  package static let expiringSchemas =
    StoredQuestion.schemas + [
      outcomeSchema, LiveTables.answerSchema, LiveTables.debateSchema,
      LiveTables.requestRecordSchema, stakeSchema, decisionPartSchema, refusedAnswerSchema,
      refusalIndexSchema,
    ]

  /// Plans the block's removals: reads the rows of due questions, stopping once it has `closingMax`
  /// rows.
  mutating func planExpiry(_ block: BlockToExecute, read: (UInt16, QuestionID) throws -> [Row])
    throws
  {
    expiry = ExpiryPlan(height: block.height, retentionHeight: summary.retention.height)
    let seconds = validatorSets.entries.last.map { summary.retention.seconds(among: $0.value) } ?? 0
    guard seconds > 0, !block.isRecovery else { return }
    for question in block.proposedExpiries
    where expiry.rows.count < ExecutionLimits.closingMax && !expiry.expired.contains(question) {
      let ageRows = try Ledger.ageSchemas.flatMap { try read($0.number, question) }
      try check(ageRows, in: Ledger.ageSchemas, of: question)
      guard let change = try summary.retention.lastChange(ageRows),
        summary.retention.isDue(change, after: seconds, at: block.timestamp)
      else { continue }
      guard summary.retention.isDue(change, after: seconds, at: watermark) else {
        expiry.awaitedWatermark = block.timestamp
        continue
      }
      let rows = try Ledger.expiringSchemas.flatMap { try read($0.number, question) }
      try check(rows, in: Ledger.expiringSchemas, of: question)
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
          Tombstone(of: question, Ledger.lifecycle(ageRows[0]), at: block.timestamp),
          StoredQuestion(question, questionRows), answers
        ))
      expiry.rows += ageRows + rows
      expiry.retentionHeight = max(expiry.retentionHeight, change.height + 1)
      expiry.expired.insert(question)
    }
  }

  mutating func expire(by block: BlockToExecute, into changes: inout LedgerChanges) {
    precondition(
      expiry.height == block.height || summary.retention.votes.isEmpty,
      "block \(block.height) was not loaded")
    guard !expiry.questions.isEmpty else { return }
    // Dropping a question moves another to its index.
    let endedIDs = endedIndexes.map { questions[$0].question }
    for (tombstone, _, _) in expiry.questions { drop(tombstone.question) }
    endedIndexes = endedIDs.compactMap { questionIndexes[$0] }
    tables.fold(exchange(&expiry.questions, with: []), into: &writtenRows)
    let schemas = Dictionary(
      uniqueKeysWithValues: (Ledger.ageSchemas + Ledger.expiringSchemas).map { ($0.number, $0) })
    for row in exchange(&expiry.rows, with: []) {
      guard let schema = schemas[row.table] else { continue }
      put(Row(removing: row, from: schema))
      changes.expired[row.trieKey(schema)] = row
      if row.table == Ledger.refusalIndexSchema.number {
        put(Row(removing: [row[1], row[2], row[3]], from: Ledger.refusedSchema))
      }
    }
    record(.heights, [], [expiry.retentionHeight, height, 0])
  }
}

extension BlockToExecute {
  /// The questions that the block's operations propose for removal, in stamp order, up to the
  /// limit.
  package var proposedExpiries: [QuestionID] {
    var proposals: [(stamp: OperationStamp, questions: [QuestionID])] = []
    for bundle in prepared {
      for prepared in bundle.operations where prepared.header?.author == nil {
        if case .retention(.expire(let questions))? = prepared.operation {
          proposals.append((prepared.stamp, questions))
        }
      }
    }
    return Array(
      proposals.sorted { $0.stamp < $1.stamp }.lazy.flatMap(\.questions).prefix(
        RetentionOperation.questionsMax))
  }
}
