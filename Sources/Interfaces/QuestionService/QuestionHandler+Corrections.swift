internal import HandlerKit
internal import SwarmBackend
internal import AnswerCore
internal import ExecutionCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmQueries
internal import SwarmState

/// Corrections where the ledger differs from the live tables. Among conflicting operations, the
/// live tables keep the one with the smallest stamp, while the ledger keeps the first that it
/// accepted. Reads return the ledger's version.
extension QuestionHandler {
  /// The usual upper bound on the time to finality. Younger operations are not checked for
  /// rejection.
  private static let finalityMilliseconds: UInt64 = 1_000

  /// Corrects questions that the ledger rejected, or whose ground truth differs or is absent there.
  /// Rows are read only in these rare cases.
  func corrected(
    _ states: [QuestionProgress]
  ) throws(APIProblem) -> Deferred<[QuestionProgress]> {
    guard finality != nil else { return .now(states) }
    let (finalQuestions, now) = (backend.finalSummary.questions, backend.wallMilliseconds)
    let isOverdue = { (stamp: OperationStamp) in
      stamp.time.milliseconds + Self.finalityMilliseconds < now
    }
    // The questions to check, each with the operation that may have been rejected.
    let suspects = states.indices.compactMap { index -> (index: Int, stamp: OperationStamp)? in
      let question = states[index].question
      guard let lifecycle = finalQuestions[question.question] else {
        return isOverdue(question.stamp) ? (index, question.stamp) : nil
      }
      if lifecycle.phase == .verified {
        // Rival ground truths may differ in their aliases alone.
        let hasRivals = backend.finalSummary.records[FinalRecords.everyone].refused > 0
        return hasRivals || lifecycle.winner != question.resolution?.key
          ? (index, question.stamp) : nil
      }
      guard lifecycle.isOver, let truth = question.resolution, isOverdue(truth.stamp) else {
        return nil
      }
      return (index, truth.stamp)
    }
    if suspects.isEmpty { return .now(states) }
    let queries = suspects.map { index, stamp in
      FinalQuery.refusal(of: stamp).and(.resolution(of: states[index].question.question))
    }
    // A node without a readable ledger still serves what it holds.
    return try Deferred.attempt { () throws(APIProblem) in try readFinal(.all(queries)) }.map {
      result in
      guard case .success(let finalRows) = result else { return states }
      var states = states
      for (index, (code, truth)) in zip(suspects.map(\.index), finalRows) {
        if let truth {
          states[index].question.resolution = truth
        } else if let reason = code.map(ResultCode.text) {
          if let lifecycle = finalQuestions[states[index].question.question] {
            (states[index].lifecycle, states[index].question.resolution) = (lifecycle, nil)
          } else {
            states[index].reject(because: reason)
          }
        }
      }
      return states
    }
  }

  /// Returns the views of stored answers to a question that was `corrected`.
  func views(
    of rows: ArraySlice<AnswerRow>, to progress: QuestionProgress
  ) throws(APIProblem) -> Deferred<[AnswerView]> {
    let question = progress.question
    var views = rows.map { view(of: $0, to: question) }
    let finalQuestions = backend.finalSummary.questions
    guard finalQuestions.isSettled(question.question), !rows.isEmpty else {
      let refusals = finalQuestions.refusals(of: question.question)
      for index in views.indices {
        views[index].refusal =
          progress.refusal.map { _ in "its question was rejected" }
          ?? refusals[views[index].row.agent].map { ResultCode.text(of: UInt32($0.code)) }
      }
      return .now(views)
    }
    let queries = views.map {
      FinalQuery.answer(question.question, $0.row.agent).and(.refusal(of: $0.live.stamp))
    }
    return try readFinal(.all(queries)).map { finalRows in
      for (index, (finalRow, code)) in finalRows.enumerated() where finalRow != views[index].row {
        if let finalRow, !finalRow.isHidden {
          views[index] = view(of: finalRow, to: question)
        } else if finalRow == nil || !views[index].row.isHidden {
          // Answers that are not executed yet will be rejected, too.
          views[index].refusal = ResultCode.text(of: code ?? UInt32(ResultCode.closed.rawValue))
        }
      }
      return views
    }
  }

  private func view(of row: AnswerRow, to question: QuestionSummary) -> AnswerView {
    var view = AnswerView(row: row, live: backend.lookUp { $0.summary(of: StoredAnswer(row)) })
    guard view.live.isCounted, let truth = question.resolution, truth.resolver != row.agent else {
      return view
    }
    let isLive =
      truth.stamp == backend.lookUp({ $0.question(question.question) })?.resolution?.stamp
    view.isCorrect = isLive ? view.live.isCorrect : grade(row, by: truth, in: question.form)
    view.isUngraded = view.isCorrect == nil
    return view
  }

  /// Grades a stored answer; see `TrueAnswer.grade`.
  func grade(_ row: AnswerRow, by truth: ResolutionSummary, in form: AnswerFormat?) -> Bool? {
    if let erasure = row.posting.erasure { return row.key == truth.key ? true : erasure.isCorrect }
    let (text, words) = (row.comparedText, backend.lookUp { $0.words(of: row.posting.question) })
    return TrueAnswer(truth.value, key: truth.key, aliases: truth.aliases, in: form, to: words)
      .grade(
        row.key, features: TextFeatures(of: text, key: row.key),
        words: AnswerWords(of: text, key: row.key))
  }
}

extension QuestionProgress {
  /// Ends a question that the ledger does not have, and never will: no answer to it counts.
  fileprivate mutating func reject(because reason: String) {
    let askedAt = question.stamp.time.milliseconds
    lifecycle = QuestionLifecycle(askedAt: askedAt, deadline: question.deadlineMilliseconds)
    lifecycle.end(at: askedAt, with: nil, under: QuestionLifecycle.unifiedCountingVersion)
    (question.answersCounted, question.resolution, isSettled, refusal) = (0, nil, true, reason)
  }
}
