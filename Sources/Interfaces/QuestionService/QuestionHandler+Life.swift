internal import HandlerKit
internal import SwarmBackend
internal import AnswerCore
internal import ExecutionCore
internal import Primitives
internal import Records
package import ServiceKit
internal import SwarmQueries
internal import SwarmState

/// Where a question stands, with what the ledger has made of it.
package struct QuestionStanding {
  var question: QuestionSummary
  var life: QuestionLifecycle
  /// Whether the ledger has ended the question, so that only a true answer can follow.
  var isSettled = false
  /// Why the ledger refused the question.
  var refusal: String?

  package static let status = Property<QuestionStanding>(
    "status", note: "Deprecated: use phase. Here CONSENSUS means only that enough answers count."
  ) { $0.life.status(hasEnoughAnswers: $0.question.hasEnoughAnswers) }

  static let properties: [Property<QuestionStanding>] = [
    Property(all: QuestionLifecycle.properties) { $0.life },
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

/// Where questions stand: what follows from the answers that this node holds, and what only the
/// final state says, which opens answers, begins debates, and ends some questions early.
extension QuestionHandler {
  /// Where a question stands, if that does not follow from its answers.
  func finalLife(of question: QuestionSummary, at milliseconds: UInt64) -> QuestionLifecycle? {
    // Where nothing ever becomes final nobody need wait for it.
    finality == nil
      ? nil : backend.finalSummary.questions.lifecycle(of: question, at: milliseconds)
  }

  /// Whether the phase of a question takes weighing its answers.
  func needsOutcome(_ question: QuestionSummary, at milliseconds: UInt64) -> Bool {
    question.needsOutcome(at: milliseconds) && finalLife(of: question, at: milliseconds) == nil
  }

  /// Where a question stands at present; `outcome` matters only if it `needsOutcome`.
  func standing(
    of question: QuestionSummary, at milliseconds: UInt64, outcome: TentativeOutcome? = nil
  ) -> QuestionStanding {
    QuestionStanding(
      question: question,
      life: finalLife(of: question, at: milliseconds)
        ?? question.lifecycle(at: milliseconds, outcome: outcome),
      isSettled: backend.finalSummary.questions.isSettled(question.question))
  }

  /// Gives where several questions stand, in their order.
  func decide(_ questions: [QuestionSummary]) throws(APIProblem) -> Deferred<[QuestionStanding]> {
    let now = backend.wallMilliseconds
    let open = questions.filter { needsOutcome($0, at: now) }
    return try outcomes(of: open).then { decided throws(APIProblem) in
      let outcomes = Dictionary(zip(open.map(\.question), decided.map(\.explained))) { $1 }
      return try corrected(
        questions.map { asked in
          // The ledger may have settled it meanwhile.
          let isSettled = backend.finalSummary.questions.isSettled(asked.question)
          return standing(
            of: (isSettled ? backend.summary(of: asked.question) : nil) ?? asked, at: now,
            outcome: outcomes[asked.question]?.outcome.outcome)
        })
    }
  }

  /// Whether a list may show a question, as far as is known without weighing its answers.
  func lists(_ question: QuestionSummary, _ filter: QuestionConditions, at milliseconds: UInt64)
    -> Bool
  {
    if let phase = filter.phase {
      let now = backend.wallMilliseconds
      let isPossible =
        needsOutcome(question, at: now)
        ? phase == .consensus || phase == .closed
        : standing(of: question, at: now).life.phase == phase
      // The ledger may have refused its true answer, or the question, which is closed then.
      let final = backend.finalSummary.questions[question.question]?.phase ?? .closed
      guard isPossible || phase == final else { return false }
    }
    guard let status = filter.status else { return true }
    let life = finalLife(of: question, at: milliseconds)
    // Who looks for what is left to answer cannot answer what is opened or debated.
    if status == .open, filter.unansweredBy != nil, life?.phase ?? .open != .open { return false }
    let present =
      life?.status(hasEnoughAnswers: question.hasEnoughAnswers) ?? question.status(at: milliseconds)
    return present == status
  }

  /// Refuses first answers to a question that the final state has go on without more of them, or
  /// has ended.
  func checkFirstAnswers(
    to question: QuestionSummary, at milliseconds: UInt64
  ) throws(APIProblem) {
    if let final = backend.finalSummary.questions[question.question], final.isClosedEarly,
      final.phase != .verified
    {
      throw APIProblem(.questionClosed, "the asker or the operator closed the question")
    }
    guard let life = finalLife(of: question, at: milliseconds) else { return }
    let end = CalendarTime.text(milliseconds: life.ends)
    let reason: String
    switch life.phase {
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
