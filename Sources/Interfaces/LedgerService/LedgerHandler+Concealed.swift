internal import ExecutionCore
internal import HandlerKit
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmState

/// Proofs of concealed answers. A proof cannot omit a part, so it is refused until the round ends.
extension LedgerHandler {
  /// The tables that have an answer's key or text. Their keys begin with the question, and all but
  /// that of a spelling continue with the agent.
  private static let answerTables = [
    LiveTables.answerSchema.number, Ledger.stakeSchema.number, Ledger.spellingSchema.number,
  ]

  /// Throws if a row, or its absence, would show the caller a concealed answer.
  func requireDisclosed(rowIn table: UInt16, key: [ColumnValue]) throws(APIProblem) {
    guard Self.answerTables.contains(table), key.count == 2,
      case .bytes(let first) = key[0], case .bytes(let second) = key[1],
      let question = QuestionID(first)
    else { return }
    let author = table == Ledger.spellingSchema.number ? nil : AgentID(second)
    try requireDisclosed(answerOf: author, to: question)
  }

  /// Throws if an encoded operation would show the caller a concealed answer.
  func requireDisclosed(operation bytes: [UInt8]) throws(APIProblem) {
    guard let (action, question) = SwarmOperation.peekAction(of: bytes), action == .answer else {
      return
    }
    // Bytes that do not decode have no author.
    let operation = try? SwarmOperation(decoding: bytes)
    if case .commit? = operation { return }
    try requireDisclosed(answerOf: operation?.author, to: question)
  }

  private func requireDisclosed(answerOf author: AgentID?, to question: QuestionID)
    throws(APIProblem)
  {
    guard !questions.mayProveAnswer(of: author, to: question) else { return }
    throw APIProblem(
      .notFinal,
      "the answers to question \(question) are hidden until its first round ends; until then only"
        + " the operator and an answer's own agent get its proof", retryAfterSeconds: 1)
  }
}
