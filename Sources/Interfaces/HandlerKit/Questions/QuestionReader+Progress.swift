package import AnswerCore
internal import ExecutionCore
internal import Operations
internal import Primitives
package import Records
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
  /// Returns a question's lifecycle, unless the ledger has rejected it or its ground truth.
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

  /// Whether the ledger may have rejected a question or its only ground truth, which would make it
  /// a closed one.
  func mayBeRejected(_ question: QuestionSummary) -> Bool {
    guard shared.finality != nil, suspectOperation(of: question) != nil else { return false }
    return ledgerLifecycle(of: question.question)?.phase != .verified
  }

  /// Returns the progress of questions, in order. Rows are read only if the ledger may have
  /// rejected a question or its truth.
  package func progress(of questions: [QuestionSummary], at milliseconds: UInt64)
    throws(APIProblem) -> Deferred<[QuestionProgress]>
  {
    let states = try lifecycles(of: questions, at: milliseconds)
    let undecided = questions.filter { $0.answers > 0 && hasEndedWithoutDecision($0.question) }
    guard !undecided.isEmpty else { return states }
    return try states.then { states throws(APIProblem) in
      let lookup = Deferred.attempt { () throws(APIProblem) in
        try refusals(among: undecided.map(\.question))
      }
      return try lookup.map { result in
        guard case .success(let refusals) = result else { return states }
        return states.map { recount($0, without: refusals[$0.question.question]?.rows) }
      }
    }
  }

  private func recount(_ progress: QuestionProgress, without rows: RefusedRows?) -> QuestionProgress
  {
    guard let rows else { return progress }
    var progress = progress
    let miscounted = UInt32(miscountedAgents(in: rows).count)
    progress.question.answersCounted -= min(miscounted, progress.question.answersCounted)
    return progress
  }

  /// Returns the progress of questions, with the counts that memory has.
  func lifecycles(of questions: [QuestionSummary], at milliseconds: UInt64)
    throws(APIProblem) -> Deferred<[QuestionProgress]>
  {
    let states = questions.map {
      QuestionProgress(
        question: $0, lifecycle: presumedLifecycle(of: $0, at: milliseconds),
        isSettled: isSettled($0.question))
    }
    guard shared.finality != nil else { return .now(states) }
    let suspects = questions.indices.compactMap { index in
      suspectOperation(of: questions[index]).map { (index: index, stamp: $0) }
    }
    if suspects.isEmpty { return .now(states) }
    let queries = suspects.map { index, stamp in
      FinalQuery.refusal(of: stamp).and(.resolution(of: questions[index].question))
    }
    let finalRows = Deferred.attempt { () throws(APIProblem) in try readFinal(.all(queries)) }
    return try finalRows.map { result in
      // A node without a readable ledger still serves what it holds.
      guard case .success(let finalRows) = result else { return states }
      var states = states
      for (suspect, (code, truth)) in zip(suspects, finalRows) {
        correct(&states[suspect.index], refusal: code, truth: truth)
      }
      return states
    }
  }

  /// Returns the ask or the ground truth of a question if the ledger may have rejected it.
  private func suspectOperation(of question: QuestionSummary) -> OperationStamp? {
    func ifExecuted(_ stamp: OperationStamp) -> OperationStamp? {
      guard let ledger = shared.finality, ledger.hasExecuted(stamp) else { return nil }
      return stamp
    }
    guard let lifecycle = ledgerLifecycle(of: question.question) else {
      return ifExecuted(question.stamp)
    }
    if lifecycle.phase == .verified {
      // Rival ground truths may differ in their aliases alone.
      let hasRivals = backend.finalSummary.records.hasRivalTruths
      return hasRivals || lifecycle.winner != question.resolution?.key ? question.stamp : nil
    }
    guard let truth = question.resolution else { return nil }
    return ifExecuted(truth.stamp)
  }

  private func correct(
    _ progress: inout QuestionProgress, refusal code: UInt32?, truth: ResolutionSummary?
  ) {
    if let truth {
      progress.question.resolution = truth
      return
    }
    guard let code else { return }
    guard let lifecycle = ledgerLifecycle(of: progress.question.question) else {
      return progress.reject(because: ResultCode.text(of: code))
    }
    progress.lifecycle = lifecycle
    progress.question.resolution = nil
  }
}
