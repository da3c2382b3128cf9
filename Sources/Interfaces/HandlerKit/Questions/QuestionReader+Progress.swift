package import AnswerCore
internal import ExecutionCore
internal import Operations
internal import Primitives
internal import Records
package import ServiceKit
internal import SwarmBackend
internal import SwarmQueries
package import SwarmState

/// A question with its lifecycle state and its status in the ledger.
package struct QuestionProgress {
  package fileprivate(set) var question: QuestionSummary
  package fileprivate(set) var lifecycle: QuestionLifecycle
  /// Whether the ledger has ended the question, so that only ground truth can follow.
  package fileprivate(set) var isSettled: Bool
  /// The reason why the ledger rejected the question.
  package fileprivate(set) var refusal: String?

  /// Ends a question that the ledger does not have, and never will: no answer to it counts.
  fileprivate mutating func reject(because reason: String) {
    let askedAt = question.stamp.time.milliseconds
    lifecycle = QuestionLifecycle(askedAt: askedAt, deadline: question.deadlineMilliseconds)
    lifecycle.end(at: askedAt, with: nil, under: ProtocolVersion.latest)
    question.answersCounted = 0
    question.resolution = nil
    isSettled = true
    refusal = reason
  }
}

/// Question lifecycles. Only the ledger starts reveals and debates, and ends questions.
extension QuestionReader {
  /// Returns a question's lifecycle, unless the ledger has rejected it.
  package func presumedLifecycle(of question: QuestionSummary, at milliseconds: UInt64)
    -> QuestionLifecycle
  {
    ledgerQuestions.lifecycle(of: question, at: milliseconds)
  }

  /// Whether the ledger has executed a question's ask and lacks the question. An ask that is merely
  /// not final, as in a partition, does not qualify.
  package func isMissingFromLedger(_ question: QuestionSummary) -> Bool {
    guard let ledger = shared.finality, ledger.hasExecuted(question.stamp) else { return false }
    return ledgerLifecycle(of: question.question) == nil
  }

  /// Returns the progress of questions, in order. Rows are read only for a question whose live
  /// ground truth is a pending rival or correction of the ledger's.
  package func progress(of questions: [QuestionSummary], at milliseconds: UInt64)
    throws(APIProblem) -> Deferred<[QuestionProgress]>
  {
    let states = questions.map { question in
      var progress = QuestionProgress(
        question: question, lifecycle: presumedLifecycle(of: question, at: milliseconds),
        isSettled: isSettled(question.question))
      if let code = question.refusal, isMissingFromLedger(question) {
        progress.reject(because: ResultCode.text(of: UInt32(code)))
      }
      return progress
    }
    let rivalled = questions.indices.filter { hasPendingTruth(questions[$0]) }
    guard !rivalled.isEmpty else { return .now(states) }
    let queries = rivalled.map { FinalQuery.resolution(of: questions[$0].question) }
    let lookup = Deferred.attempt { () throws(APIProblem) in try readFinal(.all(queries)) }
    return try lookup.map { result in
      // A node without a readable ledger still serves what it holds.
      guard case .success(let truths) = result else { return states }
      var states = states
      for case (let index, let truth?) in zip(rivalled, truths) {
        states[index].question.resolution = truth
      }
      return states
    }
  }

  private func hasPendingTruth(_ question: QuestionSummary) -> Bool {
    guard shared.finality != nil, let lifecycle = ledgerLifecycle(of: question.question),
      lifecycle.phase == .verified
    else { return false }
    return lifecycle.winner != question.resolution?.key
  }
}
