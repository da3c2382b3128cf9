internal import HandlerKit
internal import SwarmBackend
internal import AnswerCore
internal import ExecutionCore
internal import Primitives
internal import Records
package import ServiceKit
internal import SwarmQueries
internal import SwarmState

/// A question with its lifecycle state and its status in the ledger.
package struct QuestionProgress {
  var question: QuestionSummary
  var lifecycle: QuestionLifecycle
  /// Whether the ledger has ended the question, so that only ground truth can follow.
  var isSettled = false
  /// The reason why the ledger rejected the question.
  var refusal: String?

  package static let status = Property<QuestionProgress>(
    "status", note: "Deprecated: use phase. Here CONSENSUS means only that enough answers count."
  ) { $0.lifecycle.status(hasEnoughAnswers: $0.question.hasEnoughAnswers) }

  static let properties: [Property<QuestionProgress>] = [
    Property(all: QuestionLifecycle.properties) { $0.lifecycle },
    Property(
      "settled",
      note: "Whether the ledger has settled the question, so that its outcome cannot change."
    ) {
      $0.isSettled
    },
    Property(optional: "refusedBecause", note: "The reason why the ledger rejected the question.") {
      $0.refusal
    },
  ]
}

/// Question lifecycles, derived from this node's answers and from the final state. Only the ledger
/// starts reveals and debates, and ends questions early.
extension QuestionHandler {
  /// Returns a question's lifecycle if the ledger, rather than the answers, determines it.
  func finalLifecycle(of question: QuestionSummary, at milliseconds: UInt64) -> QuestionLifecycle? {
    // Without finality there is no ledger to wait for.
    finality == nil
      ? nil : backend.finalSummary.questions.lifecycle(of: question, at: milliseconds)
  }

  /// Whether determining a question's phase requires computing its outcome.
  func needsOutcome(_ question: QuestionSummary, at milliseconds: UInt64) -> Bool {
    question.needsOutcome(at: milliseconds) && finalLifecycle(of: question, at: milliseconds) == nil
  }

  /// Returns a question's current progress; `outcome` matters only if it `needsOutcome`.
  func progress(
    of question: QuestionSummary, at milliseconds: UInt64, outcome: TentativeOutcome? = nil
  ) -> QuestionProgress {
    QuestionProgress(
      question: question,
      lifecycle: finalLifecycle(of: question, at: milliseconds)
        ?? question.lifecycle(at: milliseconds, outcome: outcome),
      isSettled: backend.finalSummary.questions.isSettled(question.question))
  }

  /// Returns the progress of several questions, in order, computing outcomes where needed.
  func computeProgress(_ questions: [QuestionSummary]) throws(APIProblem) -> Deferred<
    [QuestionProgress]
  > {
    let now = backend.wallMilliseconds
    let pendingQuestions = questions.filter { needsOutcome($0, at: now) }
    return try outcomes(of: pendingQuestions).then { snapshots throws(APIProblem) in
      let outcomes = Dictionary(zip(pendingQuestions.map(\.question), snapshots.map(\.explained))) {
        $1
      }
      return try corrected(
        questions.map { summary in
          // The ledger may have settled it meanwhile.
          let isSettled = backend.finalSummary.questions.isSettled(summary.question)
          return progress(
            of: (isSettled ? backend.summary(of: summary.question) : nil) ?? summary, at: now,
            outcome: outcomes[summary.question]?.outcome.outcome)
        })
    }
  }

  /// Whether a question may match a list's filter, as far as is known without computing its
  /// outcome.
  func mayList(_ question: QuestionSummary, _ filter: QuestionConditions, at milliseconds: UInt64)
    -> Bool
  {
    if let phase = filter.phase {
      let now = backend.wallMilliseconds
      let isPossible =
        needsOutcome(question, at: now)
        ? phase == .consensus || phase == .closed
        : progress(of: question, at: now).lifecycle.phase == phase
      // The ledger may have rejected the ground truth, or the question, which then counts as
      // closed.
      let finalPhase = backend.finalSummary.questions[question.question]?.phase ?? .closed
      guard isPossible || phase == finalPhase else { return false }
    }
    guard let status = filter.status else { return true }
    let lifecycle = finalLifecycle(of: question, at: milliseconds)
    // A caller looking for unanswered questions cannot answer one in its reveal or debate phase.
    if status == .open, filter.unansweredBy != nil, lifecycle?.phase ?? .open != .open {
      return false
    }
    let current =
      lifecycle?.status(hasEnoughAnswers: question.hasEnoughAnswers)
      ?? question.status(at: milliseconds)
    return current == status
  }

  /// Rejects initial answers to a question that the ledger has moved to a later phase or ended.
  func checkInitialAnswers(
    to question: QuestionSummary, at milliseconds: UInt64
  ) throws(APIProblem) {
    if let ledgerState = backend.finalSummary.questions[question.question],
      ledgerState.isClosedEarly,
      ledgerState.phase != .verified
    {
      throw APIProblem(.questionClosed, "the asker or the operator closed the question")
    }
    guard let lifecycle = finalLifecycle(of: question, at: milliseconds) else { return }
    let end = CalendarTime.text(milliseconds: lifecycle.ends)
    let reason: String
    switch lifecycle.phase {
    case .open, .verified: return
    case .opening:
      reason = "the question no longer accepts answers; they are being revealed until \(end)"
    case .debating:
      reason =
        "the question is being debated; revise your answer by \(end) with POST"
        + " /v1/questions/\(question.question)/revisions"
    case .consensus, .closed:
      if milliseconds > question.deadlineMilliseconds { return }
      reason =
        "the question ended before its deadline: it reached its answer limit, or further answers"
        + " could not change the outcome"
    }
    throw APIProblem(.questionClosed, reason)
  }
}
