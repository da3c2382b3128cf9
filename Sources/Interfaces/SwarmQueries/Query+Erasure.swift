internal import AnswerCore
internal import ExecutionCore
internal import Operations
internal import Primitives
package import Records
internal import SwarmState

// No table has an index by author, which every write would pay for. An erasure reads all in pages.

extension Query<(question: QuestionID, isAnswered: Bool)> {
  /// Questions in the order of their IDs, and whether an agent has answered or debated each.
  package static func participation(of agent: AgentID, after: [UInt8], limit: Int) -> Query {
    Query(
      """
      SELECT question, EXISTS (SELECT 1 FROM answer WHERE question = q.question AND agent = ?1)
        OR EXISTS (SELECT 1 FROM debate_word WHERE question = q.question AND agent = ?1)
      FROM question AS q WHERE question > ?2 ORDER BY question LIMIT ?3
      """, [.id(agent), .bytes(after), .int(limit)]
    ) { row throws(RestoreError) in (try row.identifier(0), try row.integer(1) == 1) }
  }
}

extension Query<Row> {
  /// An agent's rows about some questions, in the table of answers or debate messages. They lack
  /// the mark of a refusal, which is no part of a redaction.
  package static func rows(of agent: AgentID, in table: TableSchema, about questions: [QuestionID])
    -> Query
  {
    let list = questions.map { _ in "?" }.joined(separator: ", ")
    return Query(
      "SELECT \(table.selection()) FROM \(table.name) WHERE agent = ? AND question IN (\(list))",
      [.id(agent)] + questions.map { .id($0) }
    ) { values throws(RestoreError) in
      guard let row = Row(checking: values, of: table) else { throw values.badValue(0) }
      return try row.marked(refusal: nil)
    }
  }
}

extension Query<(memory: MemoryID, space: SpaceID, isToErase: Bool)> {
  /// Cards (operations 14 and 51) in the order of their IDs, and whether an agent has written each
  /// and not deleted it (18).
  package static func authorship(of agent: AgentID, after: [UInt8], limit: Int) -> Query {
    Query(
      """
      SELECT memory, space, substr(operation, 2, 16) = ?1 AND NOT EXISTS (
        SELECT 1 FROM memory_fact WHERE memory = card.memory AND +space = card.space
          AND substr(operation, 1, 1) = x'12' AND substr(operation, 2, 16) = ?1)
      FROM memory_fact AS card WHERE memory > ?2 AND substr(operation, 1, 1) IN (x'0e', x'33')
      ORDER BY memory LIMIT ?3
      """, [.id(agent), .bytes(after), .int(limit)]
    ) { row throws(RestoreError) in
      (try row.identifier(0), try row.identifier(1), try row.integer(2) == 1)
    }
  }
}

extension Query<SpaceID> {
  /// The spaces that an agent has described (operation 12), each twice if it has erased it (18).
  package static func spaces(describedBy agent: AgentID) -> Query {
    Query(
      """
      SELECT DISTINCT space, substr(operation, 1, 1) AS tag FROM space_fact
      WHERE substr(operation, 2, 16) = ? AND tag IN (x'0c', x'12')
      """, [.id(agent)]
    ) { row throws(RestoreError) in try row.identifier(0) }
  }
}

extension FinalQuery<Redaction?> {
  /// Reads the redaction of an agent's profile; `nil` if it is not registered.
  package static func redaction(of agent: AgentID) -> FinalQuery {
    FinalQuery([.row(table: AgentRow.schema.number, key: [.id(agent)])]) {
      sets throws(RestoreError) in
      try sets[0].first.flatMap { row throws(RestoreError) in try Redaction(of: row) }
    }
  }
}

extension FinalQuery<(isOpen: Bool, redaction: Redaction?)> {
  /// Reads the redaction of a live answer or debate message; of the ledger's version, if any.
  package static func redaction(of live: Row) -> FinalQuery {
    let table = live.table == AnswerRow.schema.number ? AnswerRow.schema : DebateRow.schema
    let own = FinalRowQuery.row(
      table: live.table, key: Array(live.values.prefix(table.keyColumnCount)))
    let others = ([Ledger.questionStateSchema] + StoredQuestion.schemas).map {
      table -> FinalRowQuery in
      table.keyColumnCount == 1
        ? .row(table: table.number, key: [live[0]])
        : .rows(table: table.number, prefix: [live[0]], limit: 1)
    }
    let refusal = FinalRowQuery.rows(
      table: Ledger.refusalIndexSchema.number, prefix: [live[0]], limit: 1)
    return FinalQuery([own] + others + [refusal]) { all throws(RestoreError) in
      let sets = all.dropLast()
      // Without a state, the question has expired, was refused, or is not final yet.
      guard try sets[1].first.map(Ledger.lifecycle)?.isOver ?? !all.joined().isEmpty else {
        return (true, nil)
      }
      let question = try StoredQuestion(live.identifier(0), sets.dropFirst(2).flatMap(\.self))
      if let row = sets[0].first, let final = try Redaction(of: row, in: question) {
        return (false, final)
      }
      return (false, try Redaction(of: live, in: question))
    }
  }
}
