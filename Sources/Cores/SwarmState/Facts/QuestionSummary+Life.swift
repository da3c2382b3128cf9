package import AnswerCore
internal import Operations
internal import Records

/// Where a question stands by what the tables hold, see `QuestionLifecycle`.
extension QuestionSummary {
  /// The question's life at a time, in milliseconds since 1970.
  ///
  /// `outcome` is what the counted answers amount to, and matters only when `needsOutcome` says so.
  package func life(at milliseconds: UInt64, outcome: TentativeOutcome?) -> QuestionLifecycle {
    var life = QuestionLifecycle(askedAt: stamp.time.milliseconds, deadline: deadlineMilliseconds)
    if let resolution {
      life.verify(resolution.key)
    } else if milliseconds > life.ends {
      life.end(
        at: milliseconds, with: hasEnoughAnswers ? outcome : nil,
        under: QuestionLifecycle.unifiedCountingVersion)
    }
    return life
  }

  /// Whether the question's life at a time depends on what its answers amount to, which costs as
  /// much to find out as they are many.
  package func needsOutcome(at milliseconds: UInt64) -> Bool {
    resolution == nil && milliseconds > deadlineMilliseconds && hasEnoughAnswers
  }

  /// Whether the question takes answers at a time, and whether it got enough.
  package func status(at milliseconds: UInt64) -> QuestionStatus {
    life(at: milliseconds, outcome: nil).status(hasEnoughAnswers: hasEnoughAnswers)
  }

  /// Why an answer that is given at a time would not count, as far as the question decides that.
  package func refusal(ofAnswerAt milliseconds: UInt64) -> AnswerRefusal? {
    QuestionLifecycle.refusal(
      ofAnswerAt: milliseconds, deadline: deadlineMilliseconds, isVerified: resolution != nil,
      askerMayAsk: askerMayAsk)
  }

  /// Whether as many answers count as an outcome needs.
  package var hasEnoughAnswers: Bool { answersCounted >= minimumAnswers }

  /// Whether it has as many answers as its asker wanted, when some of the sealed ones are left out.
  /// Abstentions do not count, unless they are sealed.
  package func isFull(withoutSealed refused: Int = 0) -> Bool {
    let wanted = Int(terms?.policy?.closeAfterAnswers ?? 0)
    return wanted > 0 && Int(answersCounted) + max(Int(answersSealed) - refused, 0) >= wanted
  }
}
