internal import Operations
internal import Primitives
package import Records

/// The stored facts about a question, without its text and answers.
package struct StoredQuestion: Sendable {
  /// The replicated tables that store these facts, each with the question ID in its first column.
  /// A table directly follows its parent.
  package static let schemas: [TableSchema] = {
    let tables = LiveTables.schemas.filter { $0.residency == .unloadable }
    return tables.filter { $0.parent == nil }.flatMap { parent in
      [parent] + tables.filter { $0.parent == parent.number }
    }
  }()

  let question: QuestionID
  private(set) var posting: (row: QuestionRow, digest: Digest)?
  private(set) var terms: QuestionTerms?
  private(set) var policy: PolicyRow?
  private(set) var resolutions: [(row: ResolutionRow, digest: Digest)] = []
  private(set) var aliases: [AliasRow] = []
  private(set) var truthDetails: [TruthDetailsRow] = []
  private(set) var corrections: [CorrectionsRow] = []
  private(set) var totals = QuestionTotalsRow()
  private(set) var tombstone: Tombstone?
  /// `QuestionEntry.factChecksum`, which is meant to wrap.
  private(set) var checksum: UInt64 = 0

  /// Decodes the rows of a question.
  package init(_ question: QuestionID, _ rows: [Row]) throws(RestoreError) {
    self.question = question
    var labels: QuestionLabels?
    var rule: RuleRow?
    for row in rows {
      if row.table != LiveTables.questionTotalsSchema.number { checksum &+= row.digest.words.0 }
      switch row.table {
      case LiveTables.questionSchema.number: posting = (try QuestionRow(row), row.digest)
      case LiveTables.formSchema.number: terms = try TermsRow(row).terms
      case LiveTables.policySchema.number: policy = try PolicyRow(row)
      case LiveTables.labelsSchema.number: labels = try LabelsRow(row).labels
      case LiveTables.ruleSchema.number: rule = try RuleRow(row)
      case LiveTables.truthDetailsSchema.number: truthDetails.append(try TruthDetailsRow(row))
      case LiveTables.tagSchema.number: break
      case LiveTables.correctionsSchema.number: corrections.append(try CorrectionsRow(row))
      case LiveTables.resolutionSchema.number:
        resolutions.append((try ResolutionRow(row), row.digest))
      case LiveTables.aliasSchema.number: aliases.append(try AliasRow(row))
      case LiveTables.questionTotalsSchema.number: totals = try QuestionTotalsRow(row)
      case LiveTables.tombstoneSchema.number: tombstone = try Tombstone(row)
      // open set: numbers of tables come from storage.
      default: throw RestoreError(row.table, .unknownTable)
      }
    }
    posting?.row.posting.text = ""
    guard var completed = terms else { return }
    completed.policy = policy?.policy
    completed.labels = labels
    try rule?.complete(&completed)
    terms = completed
  }
}

/// The committed storage from which the live tables read questions that they dropped from memory.
package protocol QuestionStore: AnyObject, Sendable {
  /// The sequence number of the last batch that is visible to reads.
  var committedSequence: UInt64 { get }
  /// Returns a question; `nil` if it has no rows. After a failed read it returns `nil` too, and
  /// must ensure that no later batch is stored.
  func question(_ question: QuestionID) -> StoredQuestion?
  /// Returns the row that the removal `key` would remove, after `LiveTables.validate`. It fails as
  /// `question` does.
  func row(_ key: Row, of table: TableSchema) -> Row?
}

extension RowSource {
  /// Reads a question; `nil` if it has no rows.
  package func question(_ question: QuestionID) throws -> StoredQuestion? {
    var rows: [Row] = []
    for table in StoredQuestion.schemas + [LiveTables.questionTotalsSchema]
    where !rows.isEmpty || table.parent == nil {
      try forEachRow(of: table, where: .bytes(question.bytes)) { rows.append($0) }
    }
    return rows.isEmpty ? nil : try StoredQuestion(question, rows)
  }
}
