internal import AnswerCore
internal import Operations
internal import Primitives
package import Records
internal import SwarmState

/// The subject of an erasure.
package enum ErasureKind: String, Sendable { case question, agent }

/// A redaction that matches the ledger.
struct PlannedRedaction {
  /// Whether the ledger has the row. Otherwise only refused operations have the text.
  let isFinal: Bool
  /// The index rows of those operations.
  var refusals: [Row] = []
}

/// Erasure by the operator. An erased question expires at once, and an agent's rows are replaced by
/// their `Redaction`s. Each leaves a notice for the change feed.
extension Ledger {
  /// The notices, with the time of the last erasure. Its number is the highest of the exported
  /// tables that it affects, so that a notice follows the rows of its height.
  package static let erasureSchema = TableSchema(
    number: 147, name: "erasure",
    columns: [.init("kind", .text), .init("id", .bytes), .init("time", .integer)],
    keyColumnCount: 2, residency: .resident, lifetime: .tombstone)

  /// Plans the removal of a question that is settled, or whose ask was refused. With `mayBeLost`,
  /// one that the ledger lacks gets a tombstone too.
  mutating func planErasure(
    of question: QuestionID, at time: UInt64, mayBeLost: Bool = false, _ read: RowLookup.Reader
  ) throws {
    let ageRows = try rows(of: question, in: Ledger.ageSchemas, read)
    guard try rows(of: question, in: [LiveTables.tombstoneSchema], read).isEmpty else {
      expiry.expired.insert(question)
      return
    }
    let isRemovable =
      if let state = ageRows.first {
        try Ledger.lifecycle(state).isOver
      } else {
        try mayBeLost || !read(RowLookup(Ledger.refusalIndexSchema, question)).isEmpty
      }
    if isRemovable { try planRemoval(of: question, ageRows, at: time, read) }
  }

  /// Verifies redactions against the rows before the block.
  mutating func planRedactions(
    _ proposals: [RetentionOperation], in block: BlockToExecute, _ read: RowLookup.Reader
  ) throws {
    let redactions = proposals.compactMap { Redaction(.retention($0)) }
    guard !redactions.isEmpty else { return }
    // Their answers get a grade that the redaction lacks.
    let resolved = Set(
      block.bundles.flatMap(\.payloads).compactMap(SwarmOperation.resolvedQuestion))
    for redaction in redactions {
      let key = (0..<redaction.schema.keyColumnCount).map { redaction.row[$0] }
      let original = try verifiedRow(redaction.row.table, key, read)
      var question: StoredQuestion?
      var refusals: [Row] = []
      if let id = redaction.question {
        let state = try rows(of: id, in: [Ledger.questionStateSchema], read).first
        let index = try read(RowLookup(Ledger.refusalIndexSchema, id))
        guard !resolved.contains(id), try state.map(Ledger.lifecycle)?.isOver ?? !index.isEmpty
        else { continue }
        question = try StoredQuestion(id, rows(of: id, in: StoredQuestion.schemas, read))
        refusals = try index.filter { entry in
          let row = try read(.prefix(Ledger.refusedSchema.number, [entry[1], entry[2], entry[3]]))
            .first
          let bytes = try row.map { try Ledger.refused(FinalColumns(row: $0)).operation }
          return bytes.flatMap(SwarmOperation.validated).map(redaction.supersedes) == true
        }
      } else if dismissesGoneAgents {
        refusals = try read(RowLookup(Ledger.refusalIndexSchema, redaction.agent))
      }
      let expected = try original.flatMap { try Redaction(of: $0, in: question) }
      guard expected.map({ $0.row == redaction.row }) ?? (question != nil) else { continue }
      expiry.redactions[redaction.row.digest] = PlannedRedaction(
        isFinal: expected != nil, refusals: refusals)
    }
  }

  mutating func erase(_ question: QuestionID) -> ResultCode {
    guard expiry.expired.contains(question) else {
      return expiry.rows.count < ExecutionLimits.closingMax ? .notAllowed : .limitReached
    }
    putNotice(.question, question.bytes)
    return .accepted
  }

  mutating func redact(_ operation: SwarmOperation, _ prepared: PreparedOperation) -> ResultCode {
    guard let redaction = Redaction(operation) else { return .invalid }
    if redaction.question.map(expiry.expired.contains) == true { return .accepted }
    let plan = expiry.redactions[redaction.row.digest]
    if plan?.isFinal != true {
      refuse(prepared.bytes, at: prepared.stamp, .closed)
      recordRefusal(of: operation, at: prepared.stamp, .closed)
    }
    guard let plan else { return .closed }
    putNotice(.agent, redaction.agent.bytes)
    for entry in plan.refusals { remove(entry) }
    guard let question = redaction.question else {
      tables.settle(prepared, into: &writtenRows)
      dismiss(redaction.agent)
      return .accepted
    }
    if plan.isFinal { put(redaction.row) }
    // A later ground truth must find the same texts on every node, so it has to reload them.
    if plan.isFinal, let index = questionIndexes[question] { evictAnswers(to: index) }
    let key = [question.bytes, redaction.agent.bytes].map(ColumnValue.bytes)
    put(Row(ExpiryPage.erasedAnswerSchema, key + [.integer(Int64(timestamp))]))
    record(.heights, [], [summary.retention.height, height, 0])
    return .accepted
  }

  mutating func eraseLost(_ agent: AgentID) -> ResultCode {
    // Its registration has arrived since, so the operator must erase its rows.
    guard tables.agent(agent) == nil else { return .exists }
    putNotice(.agent, agent.bytes)
    return .accepted
  }

  /// Renews a notice if a partitioned node delivers more of its texts, so that they leave the files
  /// too.
  mutating func renewNotice(of question: QuestionID) {
    guard dismissesGoneAgents, summary.erasures.contains(question: question) else { return }
    putNotice(.question, question.bytes)
  }

  /// Stores a refused registration, as from a retry at another node, where the erasure of its agent
  /// finds it. The live tables need none of an erased agent.
  mutating func refuse(
    registration prepared: PreparedOperation, of agent: AgentID, _ code: ResultCode
  ) {
    guard !tables.isErased(agent) else { return putNotice(.agent, agent.bytes) }
    refuse(prepared.bytes, at: prepared.stamp, code)
    put(Row(Ledger.refusalIndexSchema, [.bytes(agent.bytes)] + prepared.stamp.positionColumns))
  }

  mutating func restoreNotice(_ columns: FinalColumns) throws(RestoreError) {
    try columns.expect(Ledger.erasureSchema)
    guard case .text(let name) = columns.row[0], let kind = ErasureKind(rawValue: name) else {
      throw columns.badValue(0)
    }
    summary.erasures.add(kind, try columns.bytes(1), at: try columns.bitPattern(2))
    summary.markChanged()
  }

  private mutating func putNotice(_ kind: ErasureKind, _ id: [UInt8]) {
    put(Row(Ledger.erasureSchema, [.text(kind.rawValue), .bytes(id), .integer(Int64(timestamp))]))
    summary.erasures.add(kind, id, at: timestamp)
    summary.markChanged()
  }
}
