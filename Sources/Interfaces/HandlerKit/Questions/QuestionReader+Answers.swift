package import AnswerCore
internal import ExecutionCore
internal import Operations
internal import Primitives
package import Records
package import ServiceKit
internal import SwarmBackend
package import SwarmQueries
package import SwarmState

/// Answers.
extension QuestionReader {
  /// Reads the answers to a question in the order of their agents.
  package func answers(to progress: QuestionProgress, after: PageKey?, limit: Int)
    throws(APIProblem) -> Deferred<[ReconciledAnswer]>
  {
    try read(.answers(to: progress.question.question, after: after, limit: limit)).then {
      rows throws(APIProblem) in try reconcile(rows, to: progress)
    }
  }

  /// Reads an agent's answers to the questions of a window, newest question first. `next` is the
  /// position at which to continue, if more may follow.
  package func answers(by agent: AgentID, after: PageKey?, limit: Int) throws(APIProblem)
    -> Deferred<(answers: [ReconciledAnswer], next: QuestionPosition?)>
  {
    try read(.windowEnd(after: after)).then { ends throws(APIProblem) in
      try read(.answers(by: agent, after: after, through: ends.first, limit: limit + 1)).then {
        rows throws(APIProblem) in
        let page = rows.prefix(limit)
        let last: QuestionPosition? = page.last.map { ($0.questionTime, $0.row.posting.question) }
        let next = rows.count > limit ? last : ends.first
        return try reconcile(onePerQuestion: page.map(\.row)).map { ($0, next) }
      }
    }
  }

  /// Returns live answers to a question, each replaced by the agent's accepted one if that differs.
  package func acceptedVersions(of rows: [AnswerRow], to id: QuestionID) throws(APIProblem)
    -> Deferred<[AnswerRow]>
  {
    guard !rows.isEmpty, isSettled(id) || needsLedgerRows(id) else { return .now(rows) }
    let queries = rows.map { FinalQuery.answer(id, $0.agent) }
    return try readFinal(.all(queries)).map { finalRows in
      zip(rows, finalRows).map { row, accepted in
        guard let accepted, !accepted.isHidden, accepted.key != row.key else { return row }
        return accepted
      }
    }
  }

  /// Grades a stored answer; see `TrueAnswer.grade`.
  package func grade(_ row: AnswerRow, by truth: ResolutionSummary, in form: AnswerFormat?) -> Bool?
  {
    let words = backend.lookUp { $0.words(of: row.posting.question) }
    let matcher = TrueAnswer(
      truth.value, key: truth.key, aliases: truth.aliases, in: form, to: words)
    if let erasure = row.posting.erasure {
      guard row.key != truth.key else { return true }
      return matcher.grade(erased: row.key, as: erasure, isCorrected: !truth.corrections.isEmpty)
    }
    let text = row.comparedText
    return matcher.grade(
      row.key, features: TextFeatures(of: text, key: row.key),
      words: AnswerWords(of: text, key: row.key))
  }

  private func reconcile(onePerQuestion rows: [AnswerRow]) throws(APIProblem) -> Deferred<
    [ReconciledAnswer]
  > {
    try summaries(of: rows.map(\.posting.question)).then { summaries throws(APIProblem) in
      try progress(of: summaries, at: backend.wallMilliseconds)
    }.then { states throws(APIProblem) in
      // One read at a time, so that a page does not fill the readers' queue.
      var result = Deferred<[ReconciledAnswer]>.now([])
      for state in states {
        let own = rows.filter { $0.posting.question == state.question.question }
        result = try result.then { earlier throws(APIProblem) in
          try reconcile(own, to: state).map { earlier + $0 }
        }
      }
      return result
    }
  }

  private func reconcile(_ rows: [AnswerRow], to progress: QuestionProgress) throws(APIProblem)
    -> Deferred<[ReconciledAnswer]>
  {
    let question = progress.question
    let isSettled = isSettled(question.question)
    guard isSettled || needsLedgerRows(question.question), !rows.isEmpty else {
      return .now(rows.map { judge($0, unsettledStanding(of: $0, to: progress), question) })
    }
    // A debate starts only once no reveal is accepted any more.
    let isPastAnswers = isSettled || progress.lifecycle.phase == .debating
    let queries = rows.map {
      FinalQuery.answer(question.question, $0.agent).and(.refusal(of: $0.stamp))
    }
    let query = FinalQuery.refusal(of: question.stamp).and(.all(queries))
    return try readFinal(query).map { askRefusal, finalRows in
      zip(rows, finalRows).map { row, ledger in
        let (accepted, code) = ledger
        // The ledger keeps a commitment whose reveal came too late.
        if let accepted, !accepted.isHidden || row.isHidden {
          // Another copy of the ask may have a later deadline.
          return judge(accepted, .accepted, question, ignoresDeadline: askRefusal != nil)
        }
        let unexecutedStanding: Standing = isPastAnswers ? .late : .pending
        return judge(row, code.map(Standing.init) ?? unexecutedStanding, question)
      }
    }
  }

  /// Until a question settles, the ledger's refusals of its answers are in memory.
  private func unsettledStanding(of row: AnswerRow, to progress: QuestionProgress) -> Standing {
    if progress.refusal != nil { return .ofRejectedQuestion }
    if let refusal = ledgerQuestions.refusals(of: row.posting.question)[row.agent] {
      return Standing(refusedWith: UInt32(refusal.code))
    }
    guard let ledger = shared.finality, ledger.hasExecuted(row.stamp) else { return .pending }
    return ledgerLifecycle(of: row.posting.question) == nil ? .ofRejectedQuestion : .accepted
  }

  private func judge(
    _ row: AnswerRow, _ standing: Standing, _ question: QuestionSummary,
    ignoresDeadline: Bool = false
  ) -> ReconciledAnswer {
    let live = backend.lookUp {
      $0.summary(of: StoredAnswer(row), ignoresDeadline: ignoresDeadline)
    }
    var answer = ReconciledAnswer(row: row, live: live, standing: standing)
    guard answer.isCounted, let truth = question.resolution, !truth.authors.contains(row.agent)
    else {
      return answer
    }
    let isLiveTruth = truth.latestStamp == posted(question.question)?.resolution?.latestStamp
    answer.isCorrect = isLiveTruth ? live.isCorrect : grade(row, by: truth, in: question.form)
    answer.isUngraded = answer.isCorrect == nil
    return answer
  }
}

/// The answers that an agent has given, whatever their standing, which a write must not repeat.
extension QuestionReader {
  /// Reads an agent's answers to questions, unless `answer(by:to:among:)` finds them in memory.
  package func storedAnswers(by agent: AgentID, to ids: [QuestionID]) throws(APIProblem)
    -> Deferred<[QuestionID: StoredAnswer]>
  {
    if ids.allSatisfy(isResident) { return .now([:]) }
    // Reads all of them: a question that is resident now may be evicted during the read.
    return try readFirst(ids.map { .answer($0, agent) }).map { rows in
      var answers: [QuestionID: StoredAnswer] = [:]
      for case let row? in rows { answers[row.posting.question] = StoredAnswer(row) }
      return answers
    }
  }

  /// Returns an agent's answer from memory, or else from the result of `storedAnswers`.
  package func answer(
    by agent: AgentID, to id: QuestionID, among storedAnswers: [QuestionID: StoredAnswer] = [:]
  ) -> AnswerSummary? {
    backend.lookUp { tables in
      tables.answer(id, agent) ?? storedAnswers[id].map { tables.summary(of: $0) }
    }
  }
}
