internal import AnswerCore
internal import Operations
internal import Primitives
package import Records
internal import SwarmState

/// Operations that execution rejected but the live tables applied.
///
/// Tables 1 to 11 of the final state hold only accepted operations; the live tables hold all, and
/// the smallest stamp wins. Both are lattice joins, so the rows and the rejected operations suffice
/// to rebuild the live tables at the cut without replaying the lanes (decision 0013).
extension Ledger {
  /// Operations rejected with a code other than `invalid`. `time` is the bit pattern of the stamp's
  /// time. Expiry finds a question's rows through `refusalIndexSchema`; purging finds the others.
  package static let refusedSchema = TableSchema(
    number: 39, name: "refused",
    columns: [
      .init("lane", .bytes), .init("number", .integer), .init("place", .integer),
      .init("time", .integer), .init("code", .integer), .init("operation", .bytes),
    ], keyColumnCount: 3, residency: .diskOnly, lifetime: .question, removal: .purge)

  mutating func refuse(_ operation: [UInt8], at stamp: OperationStamp, _ code: ResultCode) {
    put(
      Row(
        Ledger.refusedSchema,
        stamp.positionColumns + [
          .integer(Int64(bitPattern: stamp.time.raw)),
          .integer(Int64(code.rawValue)), .bytes(operation),
        ]))
  }

  /// The operation that a row of `refusedSchema` holds.
  static func refused(
    _ columns: FinalColumns
  ) throws(RestoreError) -> (stamp: OperationStamp, operation: [UInt8]) {
    try columns.expect(refusedSchema)
    guard let raw = UInt8(exactly: try columns.count(4)), let code = ResultCode(rawValue: raw),
      code != .accepted, code != .invalid
    else { throw columns.badValue(4) }
    let stamp = OperationStamp(
      time: HybridTime(raw: try columns.bitPattern(3)), lane: LaneID(digest: try columns.digest(0)),
      number: UInt64(try columns.count(1)),
      index: Int(try columns.count(2, limit: Int64(UInt32.max))))
    return (stamp, try columns.bytes(5))
  }
}

/// Rejected answers by question and agent, which are rows under the root.
extension Ledger {
  /// Each agent's earliest answer that was rejected before the question ended, unless an earlier
  /// one was accepted.
  package static let refusedAnswerSchema = TableSchema(
    number: 58, name: "refused_answer",
    columns: [
      .init("question", .bytes), .init("agent", .bytes), .init("time", .integer),
      .init("code", .integer),
    ], keyColumnCount: 2, residency: .evictable, lifetime: .question)

  mutating func recordRefusal(
    of operation: SwarmOperation, at stamp: OperationStamp, _ code: ResultCode
  ) {
    if let question = operation.question {
      if tracksExpiry {
        put(Row(Ledger.refusalIndexSchema, [.bytes(question.bytes)] + stamp.positionColumns))
      }
      summary.lastRefusalHeight = height
      summary.markChanged()
    }
    guard storesDecisions, let (question, agent) = operation.answering,
      let index = questionIndexes[question], !questions[index].lifecycle.isOver
    else { return }
    let existing = summary.questions.refusals(of: question)[agent]
    let existingTimes = [existing?.time, tables.answer(question, agent)?.stamp.time].compactMap(
      \.self)
    guard existingTimes.allSatisfy({ stamp.time < $0 }) else { return }
    if existing == nil { openRefusalCount += 1 }
    let refusal = RefusedAnswer(time: stamp.time, code: code.rawValue)
    summary.update { $0.record(refusal, of: agent, to: question) }
    put(
      Row(
        Ledger.refusedAnswerSchema,
        [
          .bytes(question.bytes), .bytes(agent.bytes), .integer(Int64(bitPattern: stamp.time.raw)),
          .integer(Int64(code.rawValue)),
        ]))
  }

  /// Removes a refusal once an earlier answer of the same agent is accepted.
  mutating func withdrawRefusal(of agent: AgentID, to question: QuestionID) {
    guard let refusal = summary.questions.refusals(of: question)[agent],
      let accepted = tables.answer(question, agent), accepted.stamp.time < refusal.time
    else { return }
    openRefusalCount -= 1
    summary.update { $0.record(nil, of: agent, to: question) }
    put(
      Row(
        removing: [.bytes(question.bytes), .bytes(agent.bytes)], from: Ledger.refusedAnswerSchema))
  }

  mutating func restoreRefusal(_ columns: FinalColumns) throws(RestoreError) {
    try columns.expect(Ledger.refusedAnswerSchema)
    let question: QuestionID = try columns.identifier(0)
    let agent: AgentID = try columns.identifier(1)
    let refusal = RefusedAnswer(
      time: HybridTime(raw: try columns.bitPattern(2)),
      code: UInt8(try columns.count(3, limit: 255)))
    summary.update { $0.record(refusal, of: agent, to: question) }
  }
}

extension SwarmOperation {
  /// The question and agent of an answer or commitment.
  fileprivate var answering: (question: QuestionID, agent: AgentID)? {
    if case .answer(let posting) = self { return (posting.question, posting.agent) }
    if case .commit(let answer) = self { return (answer.question, answer.agent) }
    return nil
  }
}
