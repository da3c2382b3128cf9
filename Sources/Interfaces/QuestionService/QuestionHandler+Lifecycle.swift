internal import AnswerCore
internal import ExecutionCore
internal import HandlerKit
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmBackend
internal import SwarmQueries
internal import SwarmState

extension QuestionProgress {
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

/// The phases of questions, as lists and writes need them.
extension QuestionHandler {
  /// Whether a question may match a list's filter, before its progress is known.
  func mayList(_ question: QuestionSummary, _ filter: QuestionConditions) -> Bool {
    if let agent = filter.unansweredBy, let terms = question.terms, !terms.admits(agent) {
      return false
    }
    if let tag = filter.tag, !(question.terms?.labels?.has(tag) ?? false) { return false }
    guard let phase = filter.phase else { return true }
    let now = backend.wallMilliseconds
    // An open question is only waiting for the ledger once its deadline has passed.
    if phase == .open, filter.unansweredBy != nil, now > question.deadlineMilliseconds {
      return false
    }
    // A question that the ledger has rejected counts as closed.
    if phase == .closed, question.refusal != nil { return true }
    return phase == questions.presumedLifecycle(of: question, at: now).phase
  }

  /// Rejects initial answers to a question that the ledger has moved to a later phase or ended.
  func checkInitialAnswers(
    to question: QuestionSummary, at milliseconds: UInt64
  ) throws(APIProblem) {
    if let ledgerState = questions.ledgerLifecycle(of: question.question),
      ledgerState.isClosedEarly,
      ledgerState.phase != .verified
    {
      throw APIProblem(.questionClosed, "the asker or the operator closed the question")
    }
    let lifecycle = questions.presumedLifecycle(of: question, at: milliseconds)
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
