internal import JSONText
internal import Primitives
package import Records
internal import Wire

/// The procedure that selects a receipt's rows. Its order is part of the format.
extension ProvenDecision {
  /// Reads the decision on a question; `nil` unless the question is settled.
  package init?(on id: QuestionID, from source: inout some DecisionRows) throws {
    var rows = QuestionRows(question: .bytes(id.bytes), source: source)
    defer { source = rows.source }
    guard let state = try rows.row(DecisionTables.state), try state.integer("settled") == 1,
      let posting = try rows.row(DecisionTables.question)
    else { return nil }
    let terms = try rows.row(DecisionTables.form)
    let form = try StatedForm(terms)
    question = try Question(
      id, posting, terms, type: form.name, labels: rows.row(DecisionTables.labels),
      rule: rows.row(DecisionTables.rule))
    let decision = try rows.row(DecisionTables.decision)
    let result = try rows.row(QuestionResult.schema)
    verdict = try rows.row(FinalVerdict.schema).flatMap { FinalVerdict($0.values) }
    guard let phase = Phase(rawValue: try state.integer("phase")) else {
      throw state.invalid("phase")
    }
    self.phase = "\(phase)".uppercased()
    debateRounds = try state.integer("round")
    settledMilliseconds = try decision.map { UInt64(bitPattern: try $0.integer("time")) }
    answerCount = try decision?.integer("answers")
    // Without a result, a ground truth has replaced the phase that told.
    let phaseTells: Bool? = phase == .verified ? nil : phase == .consensus
    ruleMet = try result.map { try $0.integer("decided") == 1 } ?? phaseTells
    supporters = try result?.integer("supporters")
    fields = try result?.json("fields")

    var wordings = try readVotes(form, &rows)
    if let result, ruleMet == true {
      let wording = try representative(of: result, among: wordings, &rows)
      let isErased = try wording.map { try form.vote($0).isErased } ?? false
      let standIn = try isErased ? Self.unerased(wording?["answer_key"], in: wordings, form) : nil
      agentsAnswer = try Self.answer(of: result, standIn ?? wording, form)
      if let wording { wordings.append(wording) }
    } else if ruleMet == true {
      let winner = try Self.unerased(state["winner"], in: wordings, form)
      agentsAnswer = try winner.map { try form.vote($0).answer } ?? Answer()
    }
    if phase == .verified { groundTruth = try GroundTruth(form, &rows) }
    try readNames(authors: wordings.map { try form.vote($0) }, &rows)
  }

  /// The phases of a settled question.
  private enum Phase: Int64 { case consensus = 3, closed, verified }

  /// Reads the votes until the receipt is full, and returns their rows.
  private mutating func readVotes<Source>(_ form: StatedForm, _ rows: inout QuestionRows<Source>)
    throws -> [NamedRow]
  {
    var held: [NamedRow] = []
    var byteCount = 0
    let respondents = question.respondents
    let expectedCount = respondents.isEmpty ? answerCount : Int64(respondents.count)
    let limit = min(expectedCount ?? .max, Int64(Self.votesMax))
    while votes.count < limit, byteCount < Self.voteBytesMax {
      let next =
        try respondents.isEmpty
        ? rows.nextAgent(in: DecisionTables.answer, after: votes.last?.agent)
        : respondents[votes.count]
      guard let agent = next else {
        if expectedCount == nil { break }
        throw LedgerProofError.receipt("it has \(votes.count) of \(limit) votes")
      }
      guard let row = try rows.row(DecisionTables.answer, .bytes(agent.bytes)) else {
        if respondents.isEmpty { throw LedgerProofError.receipt("a vote does not exist") }
        votes.append(Vote(agent: agent))
        continue
      }
      votes.append(try form.vote(row))
      held.append(row)
      for case .text(let text) in row.values { byteCount += text.utf8.count }
    }
    return held
  }

  /// Returns the answer or revision whose wording a result refers to.
  private func representative<Source>(
    of result: NamedRow, among held: [NamedRow], _ rows: inout QuestionRows<Source>
  ) throws -> NamedRow? {
    let agent = result["agent"]
    guard agent != .null else { return nil }
    guard result["round"] == .integer(0) else {
      let revisionKind = ColumnValue.integer(2)
      return try rows.row(DecisionTables.debate, result["round"], revisionKind, agent, agent)
    }
    return try held.first { $0["agent"] == agent } ?? rows.row(DecisionTables.answer, agent)
  }

  /// Returns the first answer with a key that still has its text.
  private static func unerased(_ key: ColumnValue?, in answers: [NamedRow], _ form: StatedForm)
    throws -> NamedRow?
  {
    try answers.first { try $0["answer_key"] == key && !form.vote($0).isErased }
  }

  private static func answer(of result: NamedRow, _ wording: NamedRow?, _ form: StatedForm) throws
    -> Answer
  {
    var answer = try wording.map { try form.vote($0).answer } ?? Answer()
    if let decided = try result.json("value") {
      answer.value = overlay(decided, on: answer.value, voted: try wording?.json("value"))
    }
    return answer
  }

  /// Returns an answer with its voted and estimated fields replaced by the decided ones. `voted`
  /// has those fields of the answer; one that `decided` lacks was voted out.
  private static func overlay(_ decided: JSONValue, on answer: JSONValue?, voted: JSONValue?)
    -> JSONValue
  {
    guard let changes = decided.object, let members = answer?.object else { return decided }
    let kept = members.compactMap { member -> JSONMember? in
      let own = voted?[member.key]
      guard let value = decided[member.key] else { return own == nil ? member : nil }
      return JSONMember(key: member.key, value: overlay(value, on: member.value, voted: own))
    }
    return .object(kept + changes.filter { answer?[$0.key] == nil })
  }

  private mutating func readNames<Source>(authors: [Vote], _ rows: inout QuestionRows<Source>)
    throws
  {
    var agents = [question.asker] + question.respondents + authors.map(\.agent)
    if let groundTruth {
      agents += [groundTruth.resolver] + groundTruth.corrections.map(\.resolver)
    }
    let authorsOfTexts = Set(authors.filter { !$0.isErased && $0.kind != .unrevealed }.map(\.agent))
    for agent in Set(agents).sorted() {
      guard let profile = try rows.profile(of: agent) else { continue }
      names[agent] = try profile.text("name")
      let isErased = try profile.text("platform").isEmpty
      if isErased, authorsOfTexts.contains(agent) { partlyErasedAgent = agent }
    }
  }
}

/// The rows whose key starts with one question.
private struct QuestionRows<Source: DecisionRows> {
  let question: ColumnValue
  var source: Source

  mutating func row(_ table: TableSchema, _ rest: ColumnValue...) throws -> NamedRow? {
    try source.row(table.number, [question] + rest).map { NamedRow(table: table, values: $0) }
  }

  mutating func profile(of agent: AgentID) throws -> NamedRow? {
    let table = DecisionTables.agent
    let values = try source.row(table.number, [.bytes(agent.bytes)])
    return values.map { NamedRow(table: table, values: $0) }
  }

  /// Returns the next agent with a row in a table, in strictly ascending order.
  mutating func nextAgent(in table: TableSchema, after last: AgentID? = nil) throws -> AgentID? {
    let column = try source.nextAgent(
      in: table.number, of: question, after: last.map { .bytes($0.bytes) })
    guard case .bytes(let bytes)? = column, let agent = AgentID(bytes) else { return nil }
    if let last, agent <= last { return nil }
    return agent
  }
}

extension ProvenDecision.Question {
  private static let rules = ["weighted", "majority", "all", "atLeast"]
  /// The mode in which the column of the respondents lists delegates instead.
  private static let delegatedMode = ColumnValue.integer(3)

  fileprivate init(
    _ id: QuestionID, _ posting: NamedRow, _ terms: NamedRow?, type: String?, labels: NamedRow?,
    rule: NamedRow?
  ) throws {
    let code = try rule?.integer("rule") ?? 0
    if let rule, !(0..<Int64(Self.rules.count)).contains(code) { throw rule.invalid("rule") }
    let ids = try terms?["mode"] == Self.delegatedMode ? [] : terms?.bytes("delegates") ?? []
    let respondents = stride(from: 0, to: ids.count, by: 16).compactMap {
      AgentID(ids[$0...].prefix(16))
    }
    try self.init(
      id: id, asker: posting.agent("asker"), text: posting.text("text"), type: type,
      unit: terms?.text("unit") ?? "", choices: posting.lines("choices"),
      schema: rule?.json("schema"), tags: labels?.lines("tags") ?? [],
      metadata: labels?.json("metadata"), askedMilliseconds: posting.stampMilliseconds(),
      rule: Self.rules[Int(code)], votesRequired: code == 0 ? nil : rule?.integer("votes_required"),
      respondents: respondents)
  }
}

extension ProvenDecision.GroundTruth {
  /// Reads the one ground truth that the ledger has of a verified question.
  fileprivate init<Source>(_ form: StatedForm, _ rows: inout QuestionRows<Source>) throws {
    guard let resolver = try rows.nextAgent(in: DecisionTables.resolution),
      let row = try rows.row(DecisionTables.resolution, .bytes(resolver.bytes))
    else { throw LedgerProofError.receipt("the ground truth is missing") }
    let aliases = try rows.row(DecisionTables.aliases, row["resolver"])
    let corrections = try rows.row(DecisionTables.corrections, row["resolver"])
    let details = try rows.row(DecisionTables.details, row["resolver"])
    let content = try details?.text("content") ?? ""
    var answer = try form.answer(
      content.isEmpty ? row.text("value") : content, key: row.bytes("answer_key"))
    if let value = try rows.row(QuestionResult.truthSchema)?.json("value") { answer.value = value }
    let reason = try details?.text("reason") ?? ""
    try self.init(
      resolver: resolver, milliseconds: row.stampMilliseconds(), answer: answer,
      aliases: aliases?.lines("aliases") ?? [], reason: reason.isEmpty ? nil : reason,
      corrections: corrections.map { try Self.corrections(in: $0.bytes("corrections")) } ?? [])
  }

  private static func corrections(in bytes: [UInt8]) throws -> [ProvenDecision.Correction] {
    let span = bytes.span.bytes
    var cursor = WireCursor()
    var corrections: [ProvenDecision.Correction] = []
    for _ in 0..<(try cursor.readCount(span, limit: bytes.count)) {
      _ = try cursor.readVariable(span)
      corrections.append(
        ProvenDecision.Correction(
          resolver: try cursor.readIdentifier(span),
          replaced: try cursor.readText(span, limit: bytes.count),
          milliseconds: try cursor.readVariable(span) >> 16))
      // The rest of the stamp: lane, number and index.
      _ = try (cursor.readDigest(span), cursor.readVariable(span), cursor.readVariable(span))
    }
    return corrections
  }
}
