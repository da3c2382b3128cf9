internal import AnswerCore
internal import ExecutionCore
internal import OperationCore
internal import Primitives
internal import Records

extension FinalRows {
  /// From where rows were read.
  static let asOf = Property<FinalRows>(
    "asOf",
    of: [Property("height") { $0.height }, Property("executedRoot") { $0.executedRoot }])
}

/// An agent in the final state.
struct FinalAgent: DescribedObject {
  fileprivate let row: AgentRow
  fileprivate let account: AccountRow?
  fileprivate let found: FinalRows

  static var title: String? { "FinalAgent" }
  static let properties: [Property<FinalAgent>] = [
    Property(all: AgentRow.properties) { $0.row }, Property("account") { $0.account },
    Property(all: [FinalRows.asOf]) { $0.found },
  ]
}

/// Where a question stands in the final state.
private let standing: [Property<QuestionLifecycle>] =
  QuestionLifecycle.properties + [
    Property("settled", note: "Whether the outcome can no longer change.") { $0.isOver }
  ]

/// A question in the final state.
struct FinalQuestion: DescribedObject {
  fileprivate let row: QuestionRow
  fileprivate let terms: QuestionTerms?
  fileprivate let life: QuestionLifecycle
  fileprivate let found: FinalRows

  static var title: String? { "FinalQuestion" }
  static let properties: [Property<FinalQuestion>] = [
    Property(all: QuestionRow.properties) { $0.row }, Property(all: standing) { $0.life },
    Property(all: [FinalRows.asOf]) { $0.found }, Property(all: termsProperties) { $0.terms },
  ]
}

/// What became of a question in the final state.
struct FinalOutcome: DescribedObject {
  fileprivate let question: QuestionID
  fileprivate let terms: QuestionTerms?
  fileprivate let life: QuestionLifecycle
  fileprivate(set) var winner: String?
  fileprivate let resolution: ResolutionView?
  fileprivate var decided: (height: UInt64, certainty: CertaintyView)?
  fileprivate var figures: OutcomeFigures?
  fileprivate let found: FinalRows

  static var title: String? { "FinalOutcome" }
  static let properties: [Property<FinalOutcome>] = [
    Property("question") { $0.question }, Property("tentative") { _ in false },
    Property(all: standing) { $0.life },
    Property("winner", note: "The text of winnerKey, if an agent gave it; otherwise null.") {
      $0.winner
    },
    Property(
      "winnerKey", as: .optional(.hexadecimal(32)),
      note: "The winner's identifier; null unless phase is CONSENSUS or VERIFIED."
    ) {
      $0.life.winner.map { Digits($0.bytes) }
    },
    Property("margin", note: "The leading answer's share minus the runner-up's.") {
      Millionths(Int64($0.life.marginMillionths))
    },
    Property("resolution", note: "The ground truth; null until it is declared.") { $0.resolution },
    Property(all: [FinalRows.asOf]) { $0.found },
    Property(
      optional: "certainty",
      note: "The historical accuracy of outcomes that were at least this clear."
    ) { $0.decided?.certainty },
    Property(
      optional: "decidedHeight", note: "The height of the block that made the latest decision."
    ) { $0.decided?.height },
    Property(all: decisionProperties) { $0.terms },
    Property(optional: OutcomeFigures.properties) { $0.figures },
  ]
}

/// Reads of agents, questions and outcomes from the final state, for `consistency=final`.
extension RequestContext {
  /// Answers of a question that are looked at for its winner's text.
  static let answersMax = 10_000

  var wantsFinal: Bool { options.consistency == "final" }

  func getFinalAgent() throws(APIProblem) -> Deferred<FinalAgent> {
    let agent = try agentID()
    let key = [ColumnValue.bytes(agent.bytes)]
    let queries: [FinalRowQuery] = [
      .row(table: LiveTables.agentSchema.number, key: key),
      .row(table: Ledger.accountSchema.number, key: key),
    ]
    return try readFinal(queries).map { found throws(APIProblem) in
      guard let row = found.rows[0].first else {
        throw RequestContext.notThere("agent \(agent)", found)
      }
      let shown = try AgentRow(row.columns(of: LiveTables.agentSchema, named: AgentRow.columns))
      let account = try found.rows[1].first.map { row throws(APIProblem) in
        try AccountRow(row.values)
      }
      return FinalAgent(row: shown, account: account, found: found)
    }
  }

  func getFinalQuestion() throws(APIProblem) -> Deferred<FinalQuestion> {
    let question = try questionID()
    return try readFinal(RequestContext.queries(of: question)).map { found throws(APIProblem) in
      let (row, terms, life) = try RequestContext.question(question, in: found)
      return FinalQuestion(row: row, terms: terms, life: life, found: found)
    }
  }

  func getFinalOutcome(of question: QuestionID) throws(APIProblem) -> Deferred<FinalOutcome> {
    let key = [ColumnValue.bytes(question.bytes)]
    let queries =
      RequestContext.queries(of: question) + FinalRowQuery.resolution(of: question) + [
        .row(table: Ledger.outcomeSchema.number, key: key), .decision(on: question),
      ]
    return try readFinal(queries).then { found throws(APIProblem) in
      let (asked, terms, life) = try RequestContext.question(question, in: found)
      let choices = OfferedChoices(asked.text.choices, terms?.form)
      let truth = try RequestContext.resolution(found.rows[4], aliases: found.rows[5])
      var outcome = FinalOutcome(
        question: question, terms: terms, life: life,
        resolution: truth.map { ResolutionView($0, among: choices) }, found: found)
      if let row = found.rows[6].first { outcome.decided = try decided(row, asked.text.category) }
      if !found.rows[7].isEmpty {
        outcome.figures = try RequestContext.decisionPart(found.rows[7], StoredDecision.init)
          .figures
      }
      return try winner(of: outcome, truth).map { winner in
        outcome.winner = winner.map(choices.shown)
        return outcome
      }
    }
  }

  /// The text of the winning or true answer: in the words of the stored decision, or else as it was
  /// executed first.
  private func winner(
    of outcome: FinalOutcome, _ truth: ResolutionSummary?
  ) throws(APIProblem) -> Deferred<String?> {
    guard let winner = outcome.life.winner else { return .now(nil) }
    let groups = outcome.figures?.groups.filter { $0.count > 0 } ?? []
    if let group = groups.first(where: { $0.key == winner }) {
      return try said(by: group.representative, to: outcome.question).map { $0?.text.said }
    }
    guard let truth, let leader = groups.first else { return try firstExecuted(winner, outcome) }
    // A true answer has other keys than the answers that it makes right.
    return try said(by: leader.representative, to: outcome.question).then {
      row throws(APIProblem) in
      guard let row, truth.accepts(row.text.said, key: row.key, in: outcome.terms?.form) else {
        return try firstExecuted(winner, outcome)
      }
      return .now(row.text.said)
    }
  }

  private func firstExecuted(
    _ key: AnswerKey, _ outcome: FinalOutcome
  ) throws(APIProblem) -> Deferred<String?> {
    let question = outcome.question
    let stakes = FinalRowQuery.rows(
      table: Ledger.stakeSchema.number, prefix: [.bytes(question.bytes)],
      limit: RequestContext.answersMax)
    return try readFinal([stakes]).then { found throws(APIProblem) in
      let stakes = try found.rows[0].map { row throws(APIProblem) in try StakeRow(row.values) }
      guard let first = stakes.filter({ $0.answerKey == key }).min(by: { $0.place < $1.place })
      else {
        return try winnerOfDebate(on: question, outcome.life, outcome.terms)
      }
      return try said(by: first.agent, to: question).map { $0?.text.said }
    }
  }

  private func said(
    by agent: AgentID, to question: QuestionID
  ) throws(APIProblem) -> Deferred<AnswerRow?> {
    try readFinal([.answer(question, agent)]).map { found throws(APIProblem) in
      try found.rows[0].first.map { row throws(APIProblem) in try AnswerRow(row.values) }
    }
  }

  /// What the winner says that nobody had answered at first, by what this node holds: an answer
  /// with its key says the same wherever it stands.
  private func winnerOfDebate(
    on question: QuestionID, _ life: QuestionLifecycle, _ terms: QuestionTerms?
  ) throws(APIProblem) -> Deferred<String?> {
    guard let winner = life.winner, terms?.rounds ?? 0 > 0,
      let known = service.summary(of: question)
    else { return .now(nil) }
    return try wordings(of: [winner], to: known).map { $0[winner] }
  }

  /// When a question with a form was decided on, and how certain that was.
  private func decided(
    _ row: Row, _ category: QuestionCategory
  ) throws(APIProblem) -> (height: UInt64, certainty: CertaintyView) {
    do throws(RestoreError) {
      let kept = try Ledger.outcome(row)
      return (
        kept.height,
        CertaintyView(kept.certaintyMillionths, backend.finalSummary.certainties, of: category)
      )
    } catch {
      throw APIProblem(.storageFailed, "a stored outcome cannot be read: \(error.reason)")
    }
  }

  /// What an agent may put up, in millionths of a unit, by the final state. Who has registered just
  /// now has what everybody is given.
  func finalBalance(of agent: AgentID) throws(APIProblem) -> Deferred<Int64> {
    let account = FinalRowQuery.row(table: Ledger.accountSchema.number, key: [.bytes(agent.bytes)])
    return try readFinal([account]).map { found throws(APIProblem) in
      try found.rows[0].first.map { row throws(APIProblem) in try AccountRow(row.values).available }
        ?? ExecutionLimits.grantMillionths
    }
  }

  private static func queries(of question: QuestionID) -> [FinalRowQuery] {
    let key = [ColumnValue.bytes(question.bytes)]
    return [
      .row(table: LiveTables.questionSchema.number, key: key),
      .row(table: Ledger.questionStateSchema.number, key: key),
      .row(table: LiveTables.formSchema.number, key: key),
      .row(table: LiveTables.policySchema.number, key: key),
    ]
  }

  /// A question, what it asks for, and where it stands, as stored.
  private static func question(
    _ question: QuestionID, in found: FinalRows
  ) throws(APIProblem) -> (QuestionRow, QuestionTerms?, QuestionLifecycle) {
    guard let row = found.rows[0].first, let state = found.rows[1].first else {
      throw notThere("question \(question)", found)
    }
    let shown = try QuestionRow(
      row.columns(of: LiveTables.questionSchema, named: QuestionRow.columns))
    do throws(RestoreError) {
      let terms = try found.rows[2].first.map { row throws(RestoreError) in
        try LiveTables.terms(row, policy: found.rows[3].first)
      }
      return (shown, terms, try Ledger.life(state))
    } catch {
      throw APIProblem(
        .storageFailed, "a question's stored state cannot be read: \(error.reason)")
    }
  }

  private static func notThere(_ what: String, _ found: FinalRows) -> APIProblem {
    APIProblem(
      .notFound,
      "\(what) not found in the finalized state at height \(found.height); it may be visible"
        + " without consistency=final")
  }

  func readFinal(_ queries: [FinalRowQuery]) throws(APIProblem) -> Deferred<FinalRows> {
    let ledger = try service.finalLedger()
    return try found { ledger.finalRows(queries, completion: $0) }.map { rows in
      precondition(
        rows.rows.count == queries.count, "\(rows.rows.count) answers to \(queries.count) queries")
      return rows
    }
  }
}

extension Row {
  /// The columns that a list of names separated by commas names, in its order.
  fileprivate func columns(of schema: TableSchema, named names: String) -> [ColumnValue] {
    names.split(separator: ",").compactMap { name in
      let name = name.drop { $0 == " " }
      return schema.columns.firstIndex { $0.name == name }.map { values[$0] }
    }
  }
}

/// An account as stored; evidence in 65,536ths.
private struct AccountRow: DescribedObject {
  let available: Int64
  let locked: Int64
  let right: Int64
  let wrong: Int64
  let operations: Int64
  let streamRoot: [UInt8]

  init(_ row: [ColumnValue]) throws(APIProblem) {
    var reader = ColumnReader(row)
    _ = try reader.bytes()
    available = try reader.integer()
    locked = try reader.integer()
    right = try reader.integer()
    wrong = try reader.integer()
    operations = try reader.integer()
    streamRoot = try reader.bytes()
  }

  static let properties: [Property<AccountRow>] = [
    Property("available", note: "The balance that is not staked, in units.") {
      Millionths($0.available)
    },
    Property("locked", note: "The balance at stake, in units.") { Millionths($0.locked) },
    Property("right", note: "Correct answers to questions with ground truth.") {
      Millionths(parts: $0.right)
    },
    Property("wrong", note: "Wrong answers to questions with ground truth.") {
      Millionths(parts: $0.wrong)
    },
    Property("operations") { $0.operations },
    Property(
      "streamRoot", note: "The Merkle root of the agent's operations, in order."
    ) { Digits($0.streamRoot) },
  ]
}

/// What an accepted answer stakes, as stored.
private struct StakeRow {
  let agent: AgentID
  let place: Int64
  let answerKey: AnswerKey

  init(_ row: [ColumnValue]) throws(APIProblem) {
    var reader = ColumnReader(row)
    _ = try reader.bytes()
    agent = try reader.identifier()
    place = try reader.integer()
    answerKey = try reader.identifier()
  }
}
