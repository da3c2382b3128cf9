internal import AnswerCore
package import Operations
internal import Primitives
package import Records
internal import SwarmState

/// The number of questions that one query about activity reads. Answers have no index by agent or
/// time, which every write would pay for.
private let windowSize = 4_096
private let newestFirst = "ORDER BY time DESC, question DESC"

private func bounds(_ key: PageKey?, or time: Int64) -> [ColumnValue] {
  [.integer(key?.key ?? time), .bytes(key?.identifier ?? [])]
}

/// A question's position in the order of time.
package typealias QuestionPosition = (time: Int64, question: QuestionID)

extension Query<QuestionPosition> {
  /// The last question of the window after a cursor, unless fewer are left.
  package static func windowEnd(after cursor: PageKey?) -> Query {
    Query(
      "SELECT time, question FROM question WHERE (time, question) < (?, ?) \(newestFirst)"
        + " LIMIT 1 OFFSET \(windowSize - 1)", bounds(cursor, or: .max),
      scope: .tables(QuestionRow.schema)
    ) { row throws(RestoreError) in (try row.integer(0), try row.identifier(1)) }
  }
}

extension Query<(row: AnswerRow, questionTime: Int64)> {
  /// An agent's answers to the questions of a window, newest question first.
  package static func answers(
    by agent: AgentID, after cursor: PageKey?, through end: QuestionPosition?, limit: Int
  ) -> Query {
    Query(
      """
      SELECT \(AnswerRow.schema.selection("a.")), q.time FROM question q
      CROSS JOIN answer a ON a.question = q.question AND a.agent = ?
      WHERE (q.time, q.question) < (?, ?) AND (q.time, q.question) >= (?, ?)
      ORDER BY q.time DESC, q.question DESC LIMIT ?
      """,
      [.id(agent)] + bounds(cursor, or: .max)
        + bounds(end.map { ($0.time, $0.question.bytes) }, or: 0) + [.int(limit)],
      scope: .tables(QuestionRow.schema, AnswerRow.schema)
    ) { row throws(RestoreError) in
      (try AnswerRow(columns: row.dropLast()), try row.integer(row.count - 1))
    }
  }
}

extension Query<UInt64> {
  /// The Unix milliseconds of an agent's last question or answer in the newest window, or 0.
  package static func lastActivity(of agent: AgentID) -> Query {
    Query(
      """
      SELECT coalesce(max(max(q.time * (q.asker = ?), coalesce(a.time, 0))), 0) >> 16
      FROM (SELECT question, asker, time FROM question \(newestFirst) LIMIT \(windowSize)) q
      LEFT JOIN answer a ON a.question = q.question AND a.agent = ?
      """, [.id(agent), .id(agent)], scope: .tables(QuestionRow.schema, AnswerRow.schema)
    ) { row throws(RestoreError) in UInt64(clamping: try row.integer(0)) }
  }
}

/// Totals over the answers that the ledger has not refused, whether or not they count.
package struct AnswerTotals: Sendable {
  fileprivate static let countMax: Int64 = 100_000

  package let count: Int64
  package let agents: Int64
  package let passes: Int64
  package let failures: Int64
  package let abstentions: Int64
  package let stakeMillionths: Int64
  /// Of the revealed answers other than passes, failures and abstentions.
  package let meanConfidenceMillionths: Int64
  package let meanResponseMilliseconds: Int64

  /// Whether more answers may exist than were read.
  package var isTruncated: Bool { count == Self.countMax }
}

private let period =
  "SELECT question, time, category FROM question WHERE time >= ? AND time < ?"
  + " AND \(LiveTables.isUnrefused("question")) \(newestFirst) LIMIT \(windowSize)"

private func bounds(_ milliseconds: Range<UInt64>) -> [ColumnValue] {
  [milliseconds.lowerBound, milliseconds.upperBound].map { .int(min($0, 1 << 46) << 16) }
}

extension Query<AnswerTotals> {
  /// The totals of one question.
  package static func answerTotals(of question: QuestionID) -> Query {
    totals(
      of: "SELECT question, time FROM question WHERE question = ?", [.id(question)],
      prefix: [.id(question)])
  }

  /// The totals of the newest questions that were asked in a period.
  package static func answerTotals(in milliseconds: Range<UInt64>) -> Query {
    totals(of: period, bounds(milliseconds), prefix: [])
  }

  private static func totals(of questions: String, _ values: [ColumnValue], prefix: [ColumnValue])
    -> Query
  {
    Query(
      """
      SELECT count(*), count(DISTINCT agent), coalesce(sum(passed), 0),
        coalesce(sum(abstained), 0), coalesce(sum(stake), 0),
        CAST(coalesce(avg(confidence) FILTER (WHERE shown AND passed + abstained + failed = 0), 0)
          AS INTEGER),
        CAST(coalesce(avg(delay), 0) AS INTEGER), coalesce(sum(failed), 0)
      FROM (
        SELECT agent, answer_key = ? AS passed, answer_key = ? AS abstained,
          answer_key = ? AS failed, stake, confidence,
          content <> '' AS shown, max((answer.time >> 16) - (q.time >> 16), 0) AS delay
        FROM (\(questions)) q CROSS JOIN answer ON answer.question = q.question
        WHERE \(LiveTables.isUnrefused("answer")) LIMIT \(AnswerTotals.countMax))
      """, [.id(AnswerKey.pass), .id(AnswerKey.abstention), .id(AnswerKey.failure)] + values,
      scope: .tables(QuestionRow.schema, AnswerRow.schema, prefix: prefix)
    ) { row throws(RestoreError) in
      try AnswerTotals(
        count: row.integer(0), agents: row.integer(1), passes: row.integer(2),
        failures: row.integer(7), abstentions: row.integer(3),
        stakeMillionths: row.integer(4), meanConfidenceMillionths: row.integer(5),
        meanResponseMilliseconds: row.integer(6))
    }
  }
}

/// The questions of one category in a period.
package struct CategoryTotals: Sendable {
  /// The number of questions that are read across all categories.
  package static let questionsMax = windowSize

  package let category: QuestionCategory
  package let questions: Int64
  package let resolved: Int64
}

extension Query<CategoryTotals> {
  /// Counts the newest questions that were asked in a period.
  package static func categoryTotals(in milliseconds: Range<UInt64>) -> Query {
    Query(
      """
      SELECT category, count(*),
        sum(EXISTS (SELECT 1 FROM resolution WHERE resolution.question = q.question))
      FROM (\(period)) q GROUP BY category ORDER BY category
      """, bounds(milliseconds),
      scope: .tables(QuestionRow.schema, LiveTables.resolutionSchema)
    ) { row throws(RestoreError) in
      guard let category = QuestionCategory(rawValue: UInt8(clamping: try row.integer(0))) else {
        throw row.badValue(0)
      }
      return try CategoryTotals(
        category: category, questions: row.integer(1), resolved: row.integer(2))
    }
  }
}
