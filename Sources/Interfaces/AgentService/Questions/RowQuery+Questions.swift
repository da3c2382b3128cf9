internal import AnswerCore
internal import OperationCore
internal import Primitives
internal import Records

/// The reads of this interface. All of them seek by a primary key or an index.
extension RowQuery {
  static func agent(_ agent: AgentID) -> RowQuery {
    RowQuery("SELECT \(AgentRow.columns) FROM agent WHERE agent = ?", [.bytes(agent.bytes)])
  }

  static func agents(
    _ prefix: IdentifierPrefix?, after identifier: Identifier<AnyKind>?, limit: Int
  ) -> RowQuery {
    // The plus keeps SQLite from seeking by the cursor, which may be far before the prefix.
    let condition = prefix == nil ? "agent > ?" : "agent BETWEEN ? AND ? AND +agent > ?"
    return RowQuery(
      "SELECT \(AgentRow.columns) FROM agent WHERE \(condition) ORDER BY agent LIMIT ?",
      (prefix?.bounds ?? []) + [.bytes(identifier?.bytes ?? []), .integer(Int64(limit))])
  }

  static func leaderboard(after cursor: PageCursor?, limit: Int) -> RowQuery {
    let columns = "s.agent, a.name, s.resolved_answers, s.correct, s.accuracy_bound"
    let order =
      "ORDER BY s.accuracy_bound DESC, s.resolved_answers DESC, s.agent DESC LIMIT ?"
    let tables = "FROM score s JOIN agent a ON a.agent = s.agent"
    guard let cursor else {
      return RowQuery("SELECT \(columns) \(tables) \(order)", [.integer(Int64(limit))])
    }
    return RowQuery(
      "SELECT \(columns) \(tables)"
        + " WHERE (s.accuracy_bound, s.resolved_answers, s.agent) < (?, ?, ?) \(order)",
      [
        .integer(cursor.key >> 32), .integer(cursor.key & 0xffff_ffff),
        .bytes(cursor.identifier.bytes), .integer(Int64(limit)),
      ])
  }

  static func question(_ question: QuestionID) -> RowQuery {
    RowQuery(
      "SELECT \(QuestionRow.columns) FROM question WHERE question = ?", [.bytes(question.bytes)])
  }

  /// Questions, newest first; phase and status are narrowed only: no table has them.
  static func questions(
    _ filter: QuestionFilter, asOfMilliseconds: UInt64, after cursor: PageCursor?, limit: Int
  ) -> RowQuery {
    var conditions: [String] = []
    var parameters: [ColumnValue] = []
    if let cursor {
      conditions.append("(time, question) < (?, ?)")
      parameters += [.integer(cursor.key), .bytes(cursor.identifier.bytes)]
    }
    if let prefix = filter.idPrefix {
      // As a subquery, so that SQLite seeks by the primary key and does not scan the time index.
      conditions.append(
        "question IN (SELECT question FROM question WHERE question BETWEEN ? AND ?)")
      parameters += prefix.bounds
    }
    if let since = filter.sinceMilliseconds {
      conditions.append("time >= ?")
      parameters.append(.integer(Int64(since << 16)))
    }
    if let category = filter.category {
      conditions.append("category = ?")
      parameters.append(.integer(Int64(category.rawValue)))
    }
    if let asker = filter.asker {
      conditions.append("asker = ?")
      parameters.append(.bytes(asker.bytes))
    }
    if let agent = filter.unansweredBy {
      conditions.append(
        "NOT EXISTS (SELECT 1 FROM answer WHERE answer.question = question.question AND agent = ?)")
      conditions.append("NOT EXISTS (\(RowQuery.delegatesWithout))")
      parameters += [.bytes(agent.bytes), .bytes(agent.bytes)]
    }
    conditions += stages(of: filter, at: asOfMilliseconds, &parameters)
    parameters.append(.integer(Int64(limit)))
    let filters =
      conditions.isEmpty ? "" : " WHERE " + conditions.joined(separator: " AND ")
    return RowQuery(
      "SELECT \(QuestionRow.columns) FROM question\(filters)"
        + " ORDER BY time DESC, question DESC LIMIT ?", parameters)
  }

  /// Conditions that all questions meet which have the phase and the status of a filter. Any
  /// question can have ended, since it can be closed at any time.
  private static func stages(
    of filter: QuestionFilter, at milliseconds: UInt64, _ parameters: inout [ColumnValue]
  ) -> [String] {
    if filter.status == .verified || filter.phase == .verified {
      return ["EXISTS (SELECT 1 FROM resolution WHERE resolution.question = question.question)"]
    }
    let isUnderWay = filter.phase == .opening || filter.phase == .debating
    guard filter.status == .open || filter.phase == .open || isUnderWay else { return [] }
    // A question past its deadline can no longer be answered.
    if filter.unansweredBy != nil, !isUnderWay {
      parameters.append(.integer(Int64(milliseconds)))
      return ["deadline >= ?"]
    }
    // After the deadline answers may be opened and debated.
    let terms = RowQuery.exists(termsWith: "rounds > 0 OR mode = \(QuestionMode.bft.rawValue)")
    let earliest = milliseconds - min(milliseconds, QuestionLifecycle.courseMax)
    parameters += [
      .integer(Int64(isUnderWay ? .max >> 1 : milliseconds)), .integer(Int64(earliest)),
    ]
    return ["(deadline >= ? OR deadline >= ? AND \(terms))"]
  }

  /// Finds a question's delegates if it has any and an agent is none of them. Names are compared
  /// one by one, since the bytes of one can also stand across two others.
  private static let delegatesWithout: String = {
    let names = (0..<OperationLimits.delegates.upperBound).map {
      "substr(delegates, \(16 * $0 + 1), 16)"
    }
    return "SELECT 1 FROM question_form WHERE question_form.question = question.question"
      + " AND length(delegates) > 0 AND ? NOT IN (\(names.joined(separator: ", ")))"
  }()

  private static func exists(termsWith condition: String) -> String {
    "EXISTS (SELECT 1 FROM question_form WHERE question_form.question = question.question"
      + " AND (\(condition)))"
  }

  static func answer(_ question: QuestionID, _ agent: AgentID) -> RowQuery {
    RowQuery(
      "SELECT \(AnswerRow.columns) FROM answer WHERE question = ? AND agent = ?",
      [.bytes(question.bytes), .bytes(agent.bytes)])
  }

  static func answers(
    _ question: QuestionID, after identifier: Identifier<AnyKind>?, limit: Int
  ) -> RowQuery {
    RowQuery(
      "SELECT \(AnswerRow.columns) FROM answer WHERE question = ? AND agent > ?"
        + " ORDER BY agent LIMIT ?",
      [
        .bytes(question.bytes), .bytes(identifier?.bytes ?? []), .integer(Int64(limit)),
      ])
  }
}

/// What a request for a list of questions says.
struct QuestionsRequest: Request {
  var page = PageRequest()
  var category: QuestionCategory?
  var phase: String?
  var status: String?
  var asker: AgentID?
  var since: UInt64?
  var unansweredBy: String?
  var search: String?
  var idPrefix: String?

  static let fields: [Field<QuestionsRequest>] =
    Field.all(PageRequest.fields, in: \.page) + [
      Field("category", .word(CategoryNames.all), \.category, "Only questions in this category."),
      Field(
        "phase", .word(QuestionPhase.allCases.map(\.name)), \.phase,
        "Only questions in this phase."),
      Field(
        "status", .word(QuestionStatus.allCases.map(\.rawValue)), \.status,
        "Deprecated: use phase. Only questions with this status at the time of the first page."),
      Field(
        "search", .line(1...200), \.search,
        "Only questions that contain this text, ignoring case."),
      IdentifierPrefix.field(\.idPrefix),
      Field("asker", .identifier, \.asker, "Only questions from this agent."),
      Field(
        "since", .timestamp, \.since,
        "Only questions posted at or after this time. Can miss ones that replicate late."),
      Field(
        QuestionFilter.unansweredByName, .word(["me"]), \.unansweredBy,
        "Only questions that the caller may answer and has not answered."),
    ]
}

/// Which questions a list shows.
struct QuestionFilter {
  /// The parameter for which the list takes an agent's token.
  static let unansweredByName = "unansweredBy"

  let category: QuestionCategory?
  let phase: QuestionPhase?
  let status: QuestionStatus?
  let asker: AgentID?
  let sinceMilliseconds: UInt64?
  /// Only questions that this agent may answer and has not answered.
  let unansweredBy: AgentID?
  /// In lowercase.
  let search: String?
  let idPrefix: IdentifierPrefix?

  /// Reads a request; `caller` is the agent that asks, if it has shown its token.
  init(_ request: QuestionsRequest, caller: AgentSummary?) throws(APIProblem) {
    search = request.search?.lowercased()
    idPrefix = try IdentifierPrefix(request.idPrefix)
    category = request.category
    phase = QuestionPhase.allCases.first { $0.name == request.phase }
    status = request.status.flatMap(QuestionStatus.init)
    asker = request.asker
    sinceMilliseconds = request.since
    unansweredBy = request.unansweredBy == nil ? nil : caller?.agent
  }

  /// The filters as text, to bind cursors to them.
  var parts: [String] {
    let named = [search.map { "search \($0)" }, idPrefix.map { "id \($0.digits)" }]
    let later = [unansweredBy?.description, phase?.name] + named
    return [
      category.map { "\($0.rawValue)" } ?? "", status?.rawValue ?? "",
      asker?.description ?? "", sinceMilliseconds.map { "\($0)" } ?? "",
    ] + later.compactMap(\.self)
  }

  /// Whether rows are tested one by one, so that more must be read than are shown.
  var testsRows: Bool { phase != nil || status != nil || search != nil }

  /// Whether a question's text has what is searched for.
  func matches(_ text: String) -> Bool {
    search.map { text.lowercased().utf8.firstRange(of: $0.utf8) != nil } ?? true
  }

  /// Whether a question is in the phase that is asked for, once that is known.
  func admits(_ standing: QuestionStanding) -> Bool {
    phase ?? standing.life.phase == standing.life.phase
  }
}
