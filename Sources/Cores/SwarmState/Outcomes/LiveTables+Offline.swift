internal import AnswerCore
internal import Operations
internal import Primitives
package import Records

/// Deciding by rows alone: for who has the tables of a ledger and no node.
extension LiveTables {
  /// What the answers to a question amount to, and why, computed anew from the rows that it depends
  /// on; `nil` when there is no such question.
  ///
  /// `rows` gives the rows of a table whose first columns have some values, and `owner` whose a
  /// lane is. Throws `RestoreError` when they are no state of the tables.
  package static func explain(
    _ question: QuestionID, owner: (LaneID) throws -> NodeID?,
    by rows: (_ table: TableSchema, _ first: [ColumnValue]) throws -> [Row]
  ) throws -> ExplainedOutcome? {
    let key = [ColumnValue.bytes(question.bytes)]
    var found = try rows(questionSchema, key)
    guard let asked = found.first else { return nil }
    let terms = try rows(formSchema, key)
    let said = try rows(answerSchema, key) + rows(resolutionSchema, key)
    let words = try rows(debateSchema, key)
    found += try terms + said + words + rows(policySchema, key) + rows(aliasSchema, key)
    // Whoever asked, answered or resolved stands in the second column, and whoever spoke in a
    // debate in the fourth. order: arrays of columns, no hash tables.
    let names = ([asked] + said).map { $0.values[1] } + words.map { $0.values[3] }
    let agents = try Set(names).sorted { left, right throws(RestoreError) in
      guard case .bytes(let left) = left, case .bytes(let right) = right else {
        throw RestoreError(answerSchema.number, .badValue(column: 1))
      }
      return left.lexicographicallyPrecedes(right)
    }
    let list = try terms.first.flatMap { row in try choiceList(asked, try LiveTables.terms(row)) }
    if let list { found += try rows(choiceListSchema, [.bytes(list.bytes)]) }
    for agent in agents {
      for table in [agentSchema, scoreSchema, topicRecordSchema, errorsSchema] {
        found += try rows(table, [agent])
      }
      if let list { found += try rows(choiceTableSchema, [.bytes(list.bytes), agent]) }
    }
    var tables = LiveTables(hashesRows: false)
    for row in found { try tables.restore(row) }
    try tables.finishRestore()
    for lane in tables.lanes.ids {
      if let node = try owner(lane) { tables.note(node, of: lane) }
    }
    return tables.reading(of: question)?.explain()
  }

  /// The list whose tables a question has.
  private static func choiceList(
    _ question: Row, _ terms: QuestionTerms
  ) throws(RestoreError) -> ChoiceListID? {
    let posting = try QuestionRow(question).posting
    return ChoiceListID(posting.choices.map { terms.form.key(of: $0) }, of: posting.category)
  }
}
