package import AnswerCore
internal import Operations
internal import Records

/// The inputs of a question's lifecycle in the live tables, see `QuestionLifecycle`.
extension QuestionSummary {
  /// Returns the reason that an answer at this time would not count, considering only the question.
  package func refusal(ofAnswerAt milliseconds: UInt64) -> AnswerRefusal? {
    QuestionLifecycle.refusal(
      ofAnswerAt: milliseconds, deadline: deadlineMilliseconds, isVerified: resolution != nil,
      askerMayAsk: askerMayAsk)
  }

  /// Whether enough answers count for an outcome.
  package var hasEnoughAnswers: Bool { answersCounted >= minimumAnswers }

  /// Whether it has as many answers as respondents. Only the ledger is sure to have no others'.
  package var haveRespondentsAnswered: Bool {
    guard let respondents = terms?.respondents, !respondents.isEmpty else { return false }
    return answers >= respondents.count
  }

  /// Whether a rule that counts heads may be met or out of reach, if some respondents are gone.
  /// Neither is possible while as many are missing as the rule requires.
  package func mayEndByHeads(goneCount: Int) -> Bool {
    guard let terms, let required = terms.votesRequired, terms.mode != .bft else { return false }
    return terms.respondents.count - Int(answers) - goneCount < required
  }

  /// Whether it has as many answers and passes as its asker wanted. Abstentions count only while
  /// they are unrevealed.
  package func isFull() -> Bool {
    let answerLimit = Int(terms?.policy?.closeAfterAnswers ?? 0)
    return answerLimit > 0 && answersCounted + passes + answersUnrevealed >= answerLimit
  }
}
