internal import AnswerCore
internal import Configuration
internal import ExecutionCore
internal import JSONText
internal import LedgerStorage
internal import Operations
internal import Primitives
internal import ProgramKit
internal import Records
internal import ServiceKit
internal import SwarmState

/// A question's explanation in the API's format, built from the rows of a final ledger: the stored
/// decision, or else the outcome under the ledger's current track records.
struct OfflineExplanation {
  private let question: QuestionID
  private let lifecycle: QuestionLifecycle
  private let terms: QuestionTerms?
  private let storedOutcome: RecordedOutcome?
  private let truth: ResolutionSummary?
  private var summary = OutcomeSummary.empty
  private var weights: [AgentWeight] = []
  private var isStored = false
  /// Each agent's first answer.
  private var answers: [AgentID: String] = [:]
  /// The positions taken in debates, and the choices.
  private var debateTexts: [AnswerKey: String] = [:]
  private var choiceTexts: [AnswerKey: String] = [:]
  /// The nodes at which agents registered, if each node's share of the weight is capped.
  private var owners: [AgentID: NodeID] = [:]
  /// The names of the agents that answered, by id.
  private(set) var names: [String: String] = [:]

  /// The only question of a ledger whose id starts with a prefix.
  static func question(_ prefix: IDPrefix, _ reads: LedgerReads) throws -> QuestionID {
    let padded = prefix.digits + String(repeating: "0", count: max(0, 32 - prefix.digits.count))
    let start = Hexadecimal.bytes(padded) ?? []
    var ids = [QuestionID(start)].compactMap(\.self)
    if prefix.uuid == nil {
      let table = Ledger.questionStateSchema.number
      ids = try reads.rows(table: table, after: [.bytes(start)], limit: 6).compactMap { row in
        if case .bytes(let name) = row.values[0] { QuestionID(name) } else { nil }
      }
    }
    let id = try prefix.unique(among: ids.map { "\($0)" })
    guard let question = QuestionID(text: id) else { preconditionFailure("\(id) is no UUID") }
    return question
  }

  /// Reads a question; `nil` when the ledger does not have it.
  init?(of question: QuestionID, _ reads: LedgerReads) throws {
    let name = ColumnValue.bytes(question.bytes)
    let rows = { (table: TableSchema, first: [ColumnValue]) throws -> [Row] in
      first.count == table.keyColumnCount
        ? try reads.row(table: table.number, key: first).map { [$0] } ?? []
        : try reads.rows(table: table.number, beginningWith: [first[0]])
    }
    let owner = { (lane: LaneID) throws -> NodeID? in
      try rows(Ledger.laneSchema, [.bytes(lane.digest.bytes)]).first.flatMap {
        try Ledger.laneHead($0)?.node
      }
    }
    guard let state = try rows(Ledger.questionStateSchema, [name]).first else { return nil }
    self.question = question
    lifecycle = try Ledger.lifecycle(state)
    terms = try LiveTables.terms(among: LiveTables.termsSchemas.flatMap { try rows($0, [name]) })
    storedOutcome = try rows(Ledger.outcomeSchema, [name]).first.map { try Ledger.outcome($0) }
    let sideRows = try LiveTables.truthSideSchemas.flatMap { try rows($0, [name]) }
    truth = try rows(LiveTables.resolutionSchema, [name]).first.map {
      try ResolutionSummary($0, sideRows: sideRows)
    }
    let parts = try rows(Ledger.decisionPartSchema, [name]).map { try Ledger.decisionPart($0) }
    if let first = parts.first {
      let decision = try StoredDecision(first)
      summary = decision.summary
      isStored = true
      weights = try decision.firstWeights + parts.dropFirst().flatMap(StoredDecision.weights)
    } else if let explanation = try LiveTables.explain(question, owner: owner, by: rows) {
      summary = explanation.summary(groupsMax: .max)
      weights = explanation.weights()
      if lifecycle.isOver, terms != nil || lifecycle.phase == .consensus {
        summary.winner = storedOutcome?.answer ?? (terms == nil ? lifecycle.winner : nil)
      }
    }
    try readTexts { try rows($0, [name]) }
    for agent in weights.map(\.agent) {
      let row = try rows(LiveTables.agentSchema, [.bytes(agent.bytes)]).first
      names["\(agent)"] = row?.text("name", LiveTables.agentSchema)
      guard let terms, terms.requiresQuorum else { continue }
      let lane = row.flatMap { Digest($0.bytes("lane", LiveTables.agentSchema)) }
      owners[agent] = try lane.flatMap { try owner(LaneID(digest: $0)) }
    }
  }

  private mutating func readTexts(_ rows: (TableSchema) throws -> [Row]) throws {
    for row in try rows(LiveTables.answerSchema) {
      let agent = AgentID(row.bytes("agent", LiveTables.answerSchema))
      if let agent { answers[agent] = row.answerText(LiveTables.answerSchema) }
    }
    for row in try rows(LiveTables.debateSchema) {
      let content = row.answerText(LiveTables.debateSchema)
      guard !content.isEmpty, let key = AnswerKey(row.bytes("answer_key", LiveTables.debateSchema))
      else { continue }
      debateTexts[key] = debateTexts[key] ?? content
    }
    let choices = try rows(LiveTables.questionSchema).first?.text(
      "choices", LiveTables.questionSchema)
    for choice in (choices ?? "").split(separator: "\n").map({ String($0.trimmed) }) {
      choiceTexts[terms?.form.key(of: choice) ?? CanonicalAnswer.key(of: choice)] = choice
    }
  }

  private func text(of group: OutcomeSummary.Group) -> String? {
    choiceTexts[group.key]
      ?? (group.count > 0 ? answers[group.representative] : debateTexts[group.key])
  }

  /// The explanation as one object.
  func json() -> JSONValue {
    let winner = summary.groups.first { $0.key == summary.winner }.flatMap(text)
    let finalPositions = weights.compactMap { weight in
      weight.finalVote.map { object([("agent", .string("\(weight.agent)"))] + reasons($0)) }
    }
    return object([
      ("question", .string("\(question)")), ("mode", terms.map { .string($0.mode.name) }),
      ("phase", .string(lifecycle.phase.name)), ("settled", .bool(lifecycle.isOver)),
      ("winner", .text(winner)), ("reestimated", lifecycle.isOver && !isStored ? .bool(true) : nil),
      ("resolution", truth.map(json) ?? .null),
      ("capChangedWinner", summary.capChangedWinner.map { .bool($0) }),
      ("numeric", summary.estimate.map(numeric)), ("groups", .array(summary.groups.map(json))),
      ("groupsOmitted", .number(summary.groupCount - summary.groups.count)),
      ("answers", .array(weights.compactMap(answer))),
      ("lastWords", finalPositions.isEmpty ? nil : .array(finalPositions)),
      ("decidedHeight", storedOutcome.map { .number($0.height) }),
    ])
  }

  private typealias Fields = [(key: String, value: JSONValue?)]

  private func object(_ fields: Fields) -> JSONValue {
    .object(fields.compactMap { key, value in value.map { JSONMember(key: key, value: $0) } })
  }

  private func numeric(_ estimate: NumericEstimate) -> JSONValue {
    let numbers = [("estimate", estimate.median), ("low", estimate.low), ("high", estimate.high)]
    // The text of a number is JSON.
    return object(numbers.map { ($0, try? JSONValue.parse(Array($1.text.utf8))) })
  }

  private func json(of truth: ResolutionSummary) -> JSONValue {
    object([
      ("value", .string(choiceTexts[truth.key] ?? truth.value)),
      ("resolver", .string("\(truth.resolver)")),
      ("aliases", truth.aliases.isEmpty ? nil : .strings(truth.aliases)),
    ])
  }

  private func json(of group: OutcomeSummary.Group) -> JSONValue {
    object([
      ("value", .text(text(of: group))), ("answers", .number(group.count)),
      ("weight", fraction(group.weight.raw, of: 65_536)),
      ("share", fraction(Int64(group.shareMillionths), of: 1_000_000)),
      ("representative", .string("\(group.representative)")),
    ])
  }

  private func answer(_ weight: AgentWeight) -> JSONValue? {
    weight.answer.map { entry in
      object(
        [("agent", .string("\(weight.agent)")), ("value", .text(answers[weight.agent]))]
          + reasons(entry) + [("owner", owners[weight.agent].map { .string($0.key.hexadecimal) })])
    }
  }

  private func reasons(_ entry: AgentWeight.Vote) -> Fields {
    let reasons = entry.reasons
    return [
      ("group", .number(entry.group)), ("weight", fraction(reasons.weight.raw, of: 65_536)),
      ("resolvedAnswers", .number(reasons.resolvedAnswers)), ("correct", .number(reasons.correct)),
      ("independence", fraction(Int64(reasons.independence), of: 256)),
      ("part", reasons.share.map { fraction($0, of: 65_536) }),
    ]
  }

  /// A fraction with up to six decimals, as nodes write it.
  private func fraction(_ part: Int64, of whole: Int64) -> JSONValue {
    .fixedPoint(part * 1_000_000 / whole, scale: 6)
  }
}

extension Row {
  private func value(_ column: String, _ schema: TableSchema) -> ColumnValue? {
    schema.columns.firstIndex { $0.name == column }.map { values[$0] }
  }

  fileprivate func bytes(_ column: String, _ schema: TableSchema) -> [UInt8] {
    if case .bytes(let bytes)? = value(column, schema) { bytes } else { [] }
  }

  fileprivate func text(_ column: String, _ schema: TableSchema) -> String {
    if case .text(let text)? = value(column, schema) { text } else { "" }
  }

  /// The compared part of an answer: its value, or else its content.
  fileprivate func answerText(_ schema: TableSchema) -> String {
    let value = text("value", schema)
    return value.isEmpty ? String(text("content", schema).trimmed) : value
  }
}
