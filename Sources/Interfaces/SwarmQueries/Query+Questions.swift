package import AnswerCore
package import Operations
package import Records
internal import SwarmState

/// The filters of a list of questions that SQL can apply or narrow.
package struct QuestionConditions: Sendable {
  /// Only these categories, unless it is empty.
  package var categories: [QuestionCategory] = []
  /// Only questions that can be in this phase.
  package var phase: QuestionPhase?
  /// Only questions that can have this status.
  package var status: QuestionStatus?
  /// Only questions from this agent.
  package var asker: AgentID?
  /// Only questions posted at or after this time.
  package var sinceMilliseconds: UInt64?
  /// Only questions that this agent may answer and has not answered.
  package var unansweredBy: AgentID?
  /// The first and the last ID.
  package var idBounds: [ColumnValue]?

  package init() {}
}

extension Query<QuestionRow> {
  private static let columns = QuestionRow.schema.selection()

  /// A question.
  package static func question(_ question: QuestionID) -> Query {
    Query("SELECT \(columns) FROM question WHERE question = ?", [.id(question)])
  }

  /// Selects questions, newest first. Phase and status are only prefiltered, since no table stores
  /// them.
  package static func questions(
    _ filter: QuestionConditions, asOfMilliseconds: UInt64, after cursor: PageKey?, limit: Int
  ) -> Query {
    var conditions: [String] = []
    var parameters: [ColumnValue] = []
    if let cursor {
      conditions.append("(time, question) < (?, ?)")
      parameters += [.integer(cursor.key), .bytes(cursor.identifier)]
    }
    if let bounds = filter.idBounds {
      // As a subquery, so that SQLite seeks by the primary key and does not scan the time index.
      conditions.append(
        "question IN (SELECT question FROM question WHERE question BETWEEN ? AND ?)")
      parameters += bounds
    }
    if let since = filter.sinceMilliseconds {
      conditions.append("time >= ?")
      parameters.append(.int(since << 16))
    }
    if !filter.categories.isEmpty {
      conditions.append(
        "category IN (\(filter.categories.map { _ in "?" }.joined(separator: ", ")))")
      parameters += filter.categories.map { .int($0.rawValue) }
    }
    if let asker = filter.asker {
      conditions.append("asker = ?")
      parameters.append(.id(asker))
    }
    if let agent = filter.unansweredBy {
      conditions.append(
        "NOT EXISTS (SELECT 1 FROM answer WHERE answer.question = question.question AND agent = ?)")
      conditions.append("NOT EXISTS (\(delegatesWithout))")
      parameters += [.id(agent), .id(agent)]
    }
    conditions += phaseConditions(of: filter, at: asOfMilliseconds, &parameters)
    parameters.append(.int(limit))
    let filters =
      conditions.isEmpty ? "" : " WHERE " + conditions.joined(separator: " AND ")
    return Query(
      "SELECT \(columns) FROM question\(filters)"
        + " ORDER BY time DESC, question DESC LIMIT ?", parameters)
  }

  /// Returns necessary conditions for a question to have the filter's phase and status. Any
  /// question may have ended, since it can be closed at any time.
  private static func phaseConditions(
    of filter: QuestionConditions, at milliseconds: UInt64, _ parameters: inout [ColumnValue]
  ) -> [String] {
    if filter.status == .verified || filter.phase == .verified {
      return ["EXISTS (SELECT 1 FROM resolution WHERE resolution.question = question.question)"]
    }
    let isInProgress = filter.phase == .opening || filter.phase == .debating
    guard filter.status == .open || filter.phase == .open || isInProgress else { return [] }
    // A question past its deadline can no longer be answered.
    if filter.unansweredBy != nil, !isInProgress {
      parameters.append(.int(milliseconds))
      return ["deadline >= ?"]
    }
    // After the deadline, answers may still be revealed and debated.
    let terms = exists(termsWith: "rounds > 0 OR mode = \(QuestionMode.bft.rawValue)")
    let earliest = milliseconds - min(milliseconds, QuestionLifecycle.overtimeMax)
    parameters += [
      .int(isInProgress ? UInt64.max >> 1 : milliseconds), .int(earliest),
    ]
    return ["(deadline >= ? OR deadline >= ? AND \(terms))"]
  }

  /// A subquery that matches if a question has delegates and the agent is not among them. IDs are
  /// compared one by one, since a substring match could span two adjacent IDs.
  private static let delegatesWithout: String = {
    let ids = (0..<OperationLimits.delegates.upperBound).map {
      "substr(delegates, \(16 * $0 + 1), 16)"
    }
    return "SELECT 1 FROM question_form WHERE question_form.question = question.question"
      + " AND length(delegates) > 0 AND ? NOT IN (\(ids.joined(separator: ", ")))"
  }()

  private static func exists(termsWith condition: String) -> String {
    "EXISTS (SELECT 1 FROM question_form WHERE question_form.question = question.question"
      + " AND (\(condition)))"
  }
}

extension Query<QuestionID> {
  /// Selects, among the newest `count` questions, the ones whose deadline has not passed.
  package static func questionsBeforeDeadline(at milliseconds: UInt64, among count: Int) -> Query {
    Query(
      "SELECT question FROM (SELECT question, deadline FROM question"
        + " ORDER BY time DESC, question DESC LIMIT ?) WHERE deadline >= ?",
      [.int(count), .int(milliseconds)]
    ) { row throws(RestoreError) in try row.identifier(0) }
  }

  /// Selects the newest questions of a category, scanning only the newest `10 * limit` questions.
  package static func newestQuestions(of category: QuestionCategory, limit: Int) -> Query {
    Query(
      "SELECT question FROM (SELECT question, category FROM question"
        + " ORDER BY time DESC, question DESC LIMIT ?) WHERE category = ? LIMIT ?",
      [.int(10 * limit), .int(category.rawValue), .int(limit)]
    ) { row throws(RestoreError) in try row.identifier(0) }
  }
}
