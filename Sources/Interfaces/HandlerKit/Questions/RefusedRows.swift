internal import AnswerCore
internal import ExecutionCore
internal import Operations
internal import Primitives
internal import Records
internal import SwarmQueries
internal import SwarmState

/// The live rows of one question that the ledger has refused.
///
/// A refused row does not belong here if the ledger accepted an equal one in its place, as after a
/// retry at another node. After such a retry of the ask, the ledger may have a later deadline,
/// which the live tables may not have adopted (`DisplacedAsk`). The answers that it accepted past
/// the live one count as replaced, so that they are judged again.
package struct RefusedRows: Sendable {
  private(set) var answers: [StoredAnswer] = []
  private(set) var messages: Set<DebateSlot> = []
  /// The different rows that the ledger has accepted in place of some of these.
  private(set) var acceptedAnswers: [AnswerRow] = []
  private(set) var acceptedMessages: [StoredDebateMessage] = []

  /// The authors of `acceptedAnswers`.
  var replacedAgents: Set<AgentID> { Set(acceptedAnswers.map(\.agent)) }

  /// The answers in whose place the ledger has no other.
  var lostAnswers: [StoredAnswer] {
    let replaced = replacedAgents
    return answers.filter { !replaced.contains($0.agent) }
  }

  /// Adds the answers to the refusals that an outcome leaves out.
  func add(to refusals: inout RefusedAnswers) {
    for answer in answers {
      refusals[answer.agent] = RefusedAnswer(
        time: answer.stamp.time, code: ResultCode.closed.rawValue)
    }
  }

  /// Compares the live rows with the ledger's. O(rows), so it runs on a worker thread.
  init(of posted: QuestionSummary, in live: any RowSource, ledger: ExecutedRows, isSettled: Bool)
    throws
  {
    let question = posted.question
    let refusedPositions = ledger.refusedPositions
    let hasOtherAsk = refusedPositions.contains(posted.stamp.positionColumns)
    let acceptsNoOther = isSettled && ledger.isComplete
    func isRefused(_ stamp: OperationStamp) -> Bool {
      acceptsNoOther || refusedPositions.contains(stamp.positionColumns)
    }

    var ledgerAnswers: [AgentID: (key: AnswerKey, row: Row)] = [:]
    for row in ledger.answers {
      let answer = try AnswerRow(columns: row.values)
      ledgerAnswers[answer.agent] = (answer.key, row)
    }
    try live.forEachRow(of: LiveTables.answerSchema, where: .bytes(question.bytes)) { row in
      let answer = try AnswerRow(columns: row.values)
      let rival = ledgerAnswers[answer.agent]
      let isLate = answer.stamp.time.milliseconds > posted.deadlineMilliseconds
      let isMisjudged = hasOtherAsk && isLate && rival != nil
      let isRefusedVersion = rival?.key != answer.key && isRefused(answer.stamp)
      guard isMisjudged || isRefusedVersion else { return }
      answers.append(StoredAnswer(answer))
      guard let rival else { return }
      let accepted = try AnswerRow(columns: rival.row.values)
      if !accepted.isHidden { acceptedAnswers.append(accepted) }
    }

    var ledgerMessages: [DebateSlot: (key: AnswerKey, row: Row)] = [:]
    for row in ledger.messages {
      let message = try DebateRow(columns: row.values)
      ledgerMessages[DebateSlot(message)] = (message.key, row)
    }
    try live.forEachRow(of: LiveTables.debateSchema, where: .bytes(question.bytes)) { row in
      let message = try DebateRow(columns: row.values)
      let slot = DebateSlot(message)
      let rival = ledgerMessages[slot]
      guard rival?.key != message.key, isRefused(message.stamp) else { return }
      messages.insert(slot)
      if let rival { acceptedMessages.append(try StoredDebateMessage(rival.row)) }
    }
  }
}
