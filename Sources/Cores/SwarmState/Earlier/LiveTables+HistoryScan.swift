internal import Primitives
internal import Records

extension LiveTables {
  /// Does the work of `restoreActive` for tables of format version 9 or earlier, by a full scan.
  mutating func scanHistory(in source: some RowSource) throws {
    for schema in [LiveTables.questionTotalsSchema] + StoredQuestion.schemas {
      try source.forEachRow(of: schema) { row in
        let isActive =
          try row.table == LiveTables.questionTotalsSchema.number
          ? QuestionTotalsRow(row).answers == 0 : indexes.questions[row.identifier(0)] != nil
        try isActive ? restore(row) : skip(row)
      }
    }
    try source.forEachRow(of: LiveTables.recordRequestSchema) { try skip($0) }
  }

  private mutating func skip(_ row: Row) throws(RestoreError) {
    if row.table == LiveTables.questionTotalsSchema.number {
      let answerTotals = try QuestionTotalsRow(row)
      totals.answers += Int(answerTotals.answers)
      restoration.unloadedTotals.answers += UInt64(answerTotals.answers)
      restoration.unloadedTotals.counted += UInt64(answerTotals.answersCounted)
      return
    }
    rowHash.replaceHistory(nil, with: row.digest)
    switch row.table {
    case LiveTables.questionSchema.number: totals.postedQuestions += 1
    case LiveTables.resolutionSchema.number: totals.resolutions += 1
    case LiveTables.tombstoneSchema.number:
      totals.tombstones += 1
      return
    case LiveTables.recordRequestSchema.number:
      totals.requests += 1
      return
    // open set: other rows name no agent.
    default: return
    }
    recordQuestion(by: index(of: try row.identifier(1) as AgentID))
  }
}
