internal import ExecutionCore
internal import LedgerStorage
internal import Operations
internal import Primitives
internal import Records
internal import SwarmState

extension LedgerReads {
  /// An event from before release 0.10 does not name its winner's author. If no answer to its
  /// question is erased, that author is not erased either.
  func attributed(_ event: FinalEvent) throws(LedgerError) -> FinalEvent {
    guard case .reached(let question, let outcome) = event.kind, outcome.author == .unknown else {
      return event
    }
    let key = [ColumnValue.bytes(question.bytes)]
    let erased = try rows(
      table: ExpiryPage.erasedAnswerSchema.number, within: key, after: [], limit: 1)
    let hasExpired = try row(table: Ledger.questionStateSchema.number, key: key) == nil
    guard erased.isEmpty, !hasExpired else { return event }
    var attributed = event
    attributed.setWinner(outcome.winner, by: .nobody)
    return attributed
  }
}
