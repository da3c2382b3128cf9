internal import Primitives

/// An answer with its agent's track record: the input of a weighted plurality vote.
package struct WeighedAnswer: Hashable, Sendable {
  package var key: AnswerKey
  /// The number of *other* resolved questions that the agent answered.
  package var resolved: UInt32
  /// The number of resolved questions that the agent answered correctly.
  package var correct: UInt32
  /// The spelling variant, see `AnswerSpelling`.
  package var spelling: UInt16

  package init(key: AnswerKey, resolved: UInt32, correct: UInt32, spelling: UInt16 = 0) {
    self.key = key
    self.spelling = spelling
    self.resolved = resolved
    self.correct = correct
  }
}

/// The decision rule of questions without a form, which protocol versions 1 to 3 asked.
extension TentativeOutcome {
  /// Decides by weighted plurality; `answers` must be in stamp order. `AnswerWeight` derives each
  /// weight from the agent's *other* questions; if all weights are zero, each answer has weight
  /// one. O(n log n).
  package static func decide(answers: [WeighedAnswer], minimumAnswers: Int) -> TentativeOutcome {
    decide(
      answers: answers.map { WrittenAnswer(key: $0.key, spelling: $0.spelling) },
      initialCount: answers.count, minimumAnswers: minimumAnswers
    ) { keys, _ in
      AnswerWeighing(
        weights: answers.map {
          AnswerWeight.weight(
            correct: $0.correct, resolved: $0.resolved, distinctAnswers: keys.count)
        })
    }
  }
}
