internal import AnswerCore
internal import Operations
internal import Primitives
internal import Records
internal import SwarmQueries
internal import SwarmState

/// The live rows of one question that the ledger has refused.
///
/// A refused row does not belong here if the ledger accepted an equal one in its place, as after a
/// retry at another node.
package struct RefusedRows: Sendable {
  private(set) var answers: [StoredAnswer] = []
  /// The authors of `answers` from whom the ledger has accepted a different answer.
  private(set) var replacedAgents: Set<AgentID> = []
  private(set) var messages: Set<DebateSlot> = []

  /// Compares the live rows with the ledger's. O(rows), so it runs on a worker thread.
  init(of question: QuestionID, in live: any RowSource, ledger: ExecutedRows, isSettled: Bool)
    throws
  {
    let refusedPositions = ledger.refusedPositions
    let acceptsNoOther = isSettled && ledger.isComplete
    func isRefused(_ stamp: OperationStamp) -> Bool {
      acceptsNoOther || refusedPositions.contains(ExecutedRows.position(of: stamp))
    }

    var acceptedAnswers: [AgentID: (key: AnswerKey, isHidden: Bool)] = [:]
    for row in ledger.answers {
      let answer = try AnswerRow(columns: row.values)
      acceptedAnswers[answer.agent] = (answer.key, answer.isHidden)
    }
    try live.forEachRow(of: LiveTables.answerSchema, where: .bytes(question.bytes)) { row in
      let answer = try AnswerRow(columns: row.values)
      let accepted = acceptedAnswers[answer.agent]
      guard accepted?.key != answer.key, isRefused(answer.stamp) else { return }
      answers.append(StoredAnswer(answer))
      if let accepted, !accepted.isHidden { replacedAgents.insert(answer.agent) }
    }

    var acceptedKeys: [DebateSlot: AnswerKey] = [:]
    for row in ledger.messages {
      let message = try DebateRow(columns: row.values)
      acceptedKeys[DebateSlot(message)] = message.key
    }
    try live.forEachRow(of: LiveTables.debateSchema, where: .bytes(question.bytes)) { row in
      let message = try DebateRow(columns: row.values)
      let slot = DebateSlot(message)
      if acceptedKeys[slot] != message.key, isRefused(message.stamp) { messages.insert(slot) }
    }
  }
}
