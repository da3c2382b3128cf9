internal import AnswerCore
internal import Operations
internal import Primitives
package import Records

/// Offline decisions from rows alone, for callers that have a ledger's tables but no node.
extension LiveTables {
  /// Recomputes and explains a question's outcome from the rows that it depends on; `nil` if there
  /// is no such question.
  ///
  /// `rows` returns a table's rows whose leading columns have the given values, and `owner` a
  /// lane's node. Throws `RestoreError` if the rows are not a valid state.
  package static func explain(
    _ question: QuestionID, owner: (LaneID) throws -> NodeID?,
    by rows: (_ table: TableSchema, _ first: [ColumnValue]) throws -> [Row]
  ) throws -> ExplainedOutcome? {
    let key = [ColumnValue.bytes(question.bytes)]
    var inputRows = try rows(questionSchema, key)
    guard let questionRow = inputRows.first else { return nil }
    let terms = try termsSchemas.flatMap { try rows($0, key) }
    let answers = try rows(answerSchema, key) + rows(resolutionSchema, key)
    let messages = try rows(debateSchema, key)
    inputRows += terms + answers + messages
    inputRows += try truthSideSchemas.flatMap { try rows($0, key) }
    // The asker, answerer or resolver is in the second column, and a debate message's author in the
    // fourth. order: arrays of columns, not hash tables.
    let authors = ([questionRow] + answers).map { $0.values[1] } + messages.map { $0.values[3] }
    let agents = try Set(authors).sorted { left, right throws(RestoreError) in
      guard case .bytes(let left) = left, case .bytes(let right) = right else {
        throw RestoreError(answerSchema.number, .badValue(column: 1))
      }
      return left.lexicographicallyPrecedes(right)
    }
    let list = try LiveTables.terms(among: terms).flatMap { try choiceList(questionRow, $0) }
    if let list { inputRows += try rows(choiceListSchema, [.bytes(list.bytes)]) }
    for agent in agents {
      for table in [agentSchema, scoreSchema, topicRecordSchema, errorsSchema] {
        inputRows += try rows(table, [agent])
      }
      if let list { inputRows += try rows(choiceTableSchema, [.bytes(list.bytes), agent]) }
    }
    var tables = LiveTables(hashesRows: false)
    for row in inputRows { try tables.restore(row) }
    try tables.finishRestore()
    tables.adopt(protocolVersion: ProtocolVersion.latest)
    for lane in tables.lanes.ids {
      if let node = try owner(lane) { tables.recordOwner(node, of: lane) }
    }
    return tables.outcomeInput(of: question)?.explain()
  }

  /// Returns the choice list whose confusion matrices a question uses.
  private static func choiceList(
    _ question: Row, _ terms: QuestionTerms
  ) throws(RestoreError) -> ChoiceListID? {
    let posting = try QuestionRow(question).posting
    return ChoiceListID(posting.choices.map { terms.form.key(of: $0) }, of: posting.category)
  }
}
