package import AnswerCore
internal import Operations
internal import Records

/// A question's lifecycle as derived from the live tables, see `QuestionLifecycle`.
extension QuestionSummary {
  /// Returns the lifecycle at a time, in Unix milliseconds.
  ///
  /// `outcome` is the outcome of the counted answers; it is used only when `needsOutcome` is true.
  package func lifecycle(at milliseconds: UInt64, outcome: TentativeOutcome?) -> QuestionLifecycle {
    var lifecycle = QuestionLifecycle(
      askedAt: stamp.time.milliseconds, deadline: deadlineMilliseconds)
    if let resolution {
      lifecycle.verify(resolution.key)
    } else if milliseconds > lifecycle.ends {
      lifecycle.end(
        at: milliseconds, with: hasEnoughAnswers ? outcome : nil,
        under: ProtocolVersion.latest)
    }
    return lifecycle
  }

  /// Whether the lifecycle at a time depends on the outcome, whose cost grows with the answer
  /// count.
  package func needsOutcome(at milliseconds: UInt64) -> Bool {
    resolution == nil && milliseconds > deadlineMilliseconds && hasEnoughAnswers
  }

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

  /// Whether it has as many answers and passes as its asker wanted, excluding `refusedCount`
  /// commitments. Abstentions count only while they are unrevealed.
  package func isFull(excludingCommitments refusedCount: Int = 0) -> Bool {
    let answerLimit = Int(terms?.policy?.closeAfterAnswers ?? 0)
    return answerLimit > 0
      && Int(answersCounted + passes) + max(Int(answersUnrevealed) - refusedCount, 0) >= answerLimit
  }
}
