internal import AnswerCore
internal import ExecutionCore
internal import HandlerKit
internal import IdentityService
internal import Operations
internal import Primitives
internal import QuestionService
package import Records
internal import ServiceKit
internal import SwarmBackend
internal import SwarmState

/// A table of the change feed. `all` is the export allowlist: the feed exposes no other column.
package struct FeedTable: Sendable {
  /// The type of a column. All but numbers, flags, lists and `json` are JSON strings.
  package enum Kind: Sendable {
    case id, word, words, text, texts, integer, decimal, time, flag, json, estimate
  }

  /// An exported column.
  package struct Column: Sendable {
    package let name: String
    /// The column's type; `text`, `texts` and `estimate` hold user-written content.
    package let kind: Kind
  }

  /// The rows that one exported row is made of.
  struct Source {
    let row: Row
    /// The rows of `joined`.
    let joined: ArraySlice<[Row]>
    /// The owning node of each lane.
    let nodes: [ColumnValue: ColumnValue]

    func joined(_ index: Int) -> Row? { joined[joined.startIndex + index].first }
  }

  package let name: String
  /// The ledger table whose changes are exported.
  package let source: TableSchema
  /// The columns, key columns first.
  package let columns: [Column]
  /// Tables with the same key (see `key`), which change only together with `source`.
  let joined: [TableSchema]
  /// The values of the columns; `nil` for a row that is not exported.
  let values: @Sendable (Source) throws -> [any Described]?

  init(
    _ name: String, _ source: TableSchema, joining joined: [TableSchema] = [],
    _ columns: KeyValuePairs<String, Kind>,
    values: @escaping @Sendable (Source) throws -> [any Described]?
  ) {
    self.name = name
    self.source = source
    self.joined = joined
    self.values = values
    self.columns = columns.map { Column(name: $0, kind: $1) }
  }

  /// The tables of version 1 of the feed.
  static let initial = [
    agents, questions, answers, debates, truths, outcomes, scores, accounts, blocks,
  ]
  package static let all =
    initial + [decisions, weights, consultations, calibration, erasures, verdicts]

  /// Returns the key of the row to join. Of a table with parts, that is part 0.
  func key(of row: Row, in table: TableSchema) -> [ColumnValue] {
    (0..<table.keyColumnCount).map { $0 < source.keyColumnCount ? row[$0] : .integer(0) }
  }

  private static func nullIfEmpty(_ text: String?) -> String? { text == "" ? nil : text }

  private static let agents = FeedTable(
    "agents", LiveTables.agentSchema,
    [
      "id": .id, "name": .text, "description": .text, "platform": .word, "specialties": .words,
      "capabilities": .words, "created_at": .time,
    ]
  ) {
    let row = try AgentRow(columns: $0.row.values)
    let profile = row.profile
    return [
      row.agent, profile.name, profile.description, profile.platform, profile.specialties,
      profile.capabilities, time(row.stamp),
    ]
  }

  private static let questions = FeedTable(
    "questions", LiveTables.questionSchema,
    joining: LiveTables.termsSchemas,
    [
      "id": .id, "asker": .id, "text": .text, "category": .word, "type": .word, "mode": .word,
      "choices": .texts, "deadline": .time, "minimum_answers": .integer, "reward": .decimal,
      "created_at": .time, "unit": .text, "tolerance": .decimal, "rounds": .integer,
      "recurring": .flag, "delegates": .words, "close_after_answers": .integer, "forfeit": .decimal,
      "limit_newcomers": .flag, "respondents": .words, "tags": .texts, "metadata": .text,
      "rule": .word, "votes_required": .integer, "schema": .text,
    ]
  ) { source in
    let row = try QuestionRow(columns: source.row.values)
    let terms = try LiveTables.terms(among: Array(source.joined.joined()))
    let tolerance = terms.map { Millionths(Int64($0.form.toleranceMillionths)) }
    let forfeit = terms?.policy.map { Millionths(Int64($0.forfeitMillionths)) }
    let rounds = terms.map { UInt32($0.rounds) }
    // Null if there are none, as in the rows that a sink had before it got this column.
    let respondents = terms.flatMap { $0.respondents.isEmpty ? nil : $0.respondents }
    let rule = terms.flatMap { $0.rule == .weighted ? nil : $0.rule.name }
    let posting = row.posting
    let text = QuestionText(row.posting)
    return [
      posting.question, posting.asker, text.text, CategoryNames.name(of: posting.category),
      terms?.form.kind.name, terms?.mode.name, text.choices, time(posting.deadlineMilliseconds),
      posting.minimumAnswers, Millionths(Int64(terms?.rewardMillionths ?? 0)), time(row.stamp),
      terms?.form.unit, tolerance, rounds, terms?.isRecurring, terms?.delegates,
      terms?.policy?.closeAfterAnswers, forfeit, terms?.policy?.limitsNewcomers, respondents,
      terms?.labels?.presentTags, terms?.labels?.presentMetadata, rule,
      terms?.votesRequired, nullIfEmpty(terms?.schema),
    ]
  }

  private static let answers = FeedTable(
    "answers", LiveTables.answerSchema,
    [
      "question": .id, "agent": .id, "answer_key": .word, "value": .text, "content": .text,
      "reasoning": .text, "confidence": .decimal, "stake": .decimal, "node": .word,
      "created_at": .time,
    ]
  ) {
    let row = try AnswerRow(columns: $0.row.values)
    guard !row.isHidden else { return nil }
    let text = row.text
    return [
      row.posting.question, row.agent, HexadecimalBytes(row.key.bytes), text.value, text.content,
      text.reasoning, text.confidence, text.stake,
      hexadecimal($0.nodes[.bytes(row.stamp.lane.digest.bytes)]), time(row.stamp),
    ]
  }

  private static let debates = FeedTable(
    "debates", LiveTables.debateSchema,
    [
      "question": .id, "round": .integer, "kind": .word, "agent": .id, "target": .id,
      "answer_of": .id, "value": .text, "content": .text, "reasoning": .text, "created_at": .time,
      "answer_key": .word, "confidence": .decimal,
    ]
  ) {
    let row = try DebateRow(columns: $0.row.values)
    let text = AnswerText(stored: row.posting)
    let key = row.kind == .critique ? nil : HexadecimalBytes(row.key.bytes)
    let confidence = row.kind == .revision ? text.confidence : nil
    return [
      try $0.row.identifier(0) as QuestionID, UInt32(row.round), "\(row.kind)", row.agent,
      row.target, row.kind == .revision ? row.agent : row.answerOf, text.value, text.content,
      text.reasoning, time(row.stamp), key, confidence,
    ]
  }

  private static let truths = FeedTable(
    "truths", LiveTables.resolutionSchema,
    joining: LiveTables.truthSideSchemas,
    [
      "question": .id, "resolver": .id, "answer_key": .word, "value": .text, "created_at": .time,
      "aliases": .texts, "replaced": .texts, "corrected_by": .id, "corrected_at": .time,
      "reason": .text, "whole_value": .text,
    ]
  ) {
    let truth = try ResolutionSummary($0.row, sideRows: Array($0.joined.joined()))
    let last = truth.corrections.last
    let replaced = last == nil ? nil : truth.corrections.map(\.replaced)
    return [
      try $0.row.identifier(0) as QuestionID, truth.resolver, HexadecimalBytes(truth.key.bytes),
      truth.value, time(truth.stamp), truth.aliases, replaced, last?.resolver,
      last.map { time($0.stamp) }, nullIfEmpty(truth.details.reason),
      nullIfEmpty(truth.details.content),
    ]
  }

  private static let outcomes = FeedTable(
    "outcomes", Ledger.questionStateSchema,
    joining: [Ledger.outcomeSchema, Ledger.decisionSchema, Ledger.verificationSchema],
    [
      "question": .id, "phase": .word, "round": .integer, "winner_key": .word, "margin": .decimal,
      "certainty": .decimal, "decided_at": .time, "decided_key": .word, "verified_at": .time,
    ]
  ) {
    let lifecycle = try Ledger.lifecycle($0.row)
    let outcome = try $0.joined(0).map { try Ledger.outcome($0) }
    let decisionTime =
      $0.joined(1).map { UInt64($0.number(4)) } ?? (lifecycle.isOver ? lifecycle.ends : nil)
    let isEndedByTruth = lifecycle.phase == .verified && $0.joined(1) != nil
    let decidedKey = outcome.map { HexadecimalBytes($0.answer.bytes) }
    let verificationTime =
      $0.joined(2).map { time(UInt64($0.number(2))) }
      ?? (isEndedByTruth ? decisionTime.map(time) : nil)
    return [
      try $0.row.identifier(0) as QuestionID, lifecycle.phase.name, UInt32(lifecycle.round),
      lifecycle.winner.map { HexadecimalBytes($0.bytes) },
      Millionths(Int64(lifecycle.marginMillionths)),
      outcome.map { Millionths(Int64($0.certaintyMillionths)) }, decisionTime.map(time), decidedKey,
      verificationTime,
    ]
  }

  private static let scores = FeedTable(
    "scores", LiveTables.scoreSchema,
    ["agent": .id, "resolved_answers": .integer, "correct": .integer, "accuracy_bound": .decimal]
  ) {
    let row = try ScoreRow(columns: $0.row.values)
    return [row.agent, row.resolved, row.correct, Millionths(Int64(row.accuracyBound))]
  }

  private static let accounts = FeedTable(
    "accounts", Ledger.accountSchema, ["agent": .id, "available": .decimal, "locked": .decimal]
  ) {
    [
      try $0.row.identifier(0) as AgentID, Millionths($0.row.number(1)),
      Millionths($0.row.number(2)),
    ]
  }

  /// The notices of erasures, which every sink receives.
  package static let erasures = FeedTable(
    "erasures", Ledger.erasureSchema, ["kind": .word, "id": .id, "erased_at": .time]
  ) {
    guard case .text(let kind) = $0.row[0] else { return nil }
    return [kind, try $0.row.identifier(1) as QuestionID, time(UInt64($0.row.number(2)))]
  }

  private static let verdicts = FeedTable(
    "verdicts", FinalVerdict.schema,
    [
      "id": .id, "kind": .word, "phase": .word, "answer": .text, "supporters": .integer,
      "electorate": .integer, "conclusive": .flag,
    ]
  ) {
    guard let row = FinalVerdict($0.row.values) else { return nil }
    return [
      try $0.row.identifier(0) as QuestionID, row.kind.rawValue, row.phase, row.answer,
      row.supporters, row.electorate, row.isConclusive,
    ]
  }

  private static let blocks = FeedTable(
    "blocks", BlockHeader.schema,
    ["height": .integer, "hash": .word, "at": .time, "proposer": .word, "executed_root": .word]
  ) {
    [
      $0.row.number(0), hexadecimal($0.row[1]), time(UInt64($0.row.number(2))),
      hexadecimal($0.row[3]),
      hexadecimal($0.row[4]),
    ]
  }

  private static func time(_ stamp: OperationStamp) -> Timestamp { time(stamp.time.milliseconds) }

  static func time(_ milliseconds: UInt64) -> Timestamp {
    Timestamp(min(milliseconds, CalendarTime.millisecondsMax))
  }

  private static func hexadecimal(_ value: ColumnValue?) -> HexadecimalBytes? {
    if case .bytes(let bytes)? = value { HexadecimalBytes(bytes) } else { nil }
  }
}

extension Row {
  func number(_ column: Int) -> Int64 { integer(in: field(column)) }
}
