internal import AnswerCore
internal import ServiceKit
internal import SwarmState

/// A question's choices, for displaying an answer in the question's spelling: `canberra.` as
/// `Canberra`.
package struct OfferedChoices {
  private let choices: [String]
  private let form: AnswerFormat?

  /// The choices are empty for a free-text question.
  init(_ choices: [String], _ form: AnswerFormat?) {
    self.choices = choices.map(\.trimmed)
    self.form = form
  }

  /// Returns the choice that is equivalent to an answer, or else the answer itself.
  package func displayText(_ answer: String) -> String {
    if choices.isEmpty || choices.contains(answer) { return answer }
    let key = key(of: answer)
    return choices.first { self.key(of: $0) == key } ?? answer
  }

  /// Returns the choice with a canonical key, if any.
  func choice(_ answerKey: AnswerKey) -> String? { choices.first { key(of: $0) == answerKey } }

  /// Whether a canonical key is that of a choice, or the question has no choices.
  func allows(_ answerKey: AnswerKey) -> Bool {
    choices.isEmpty || choices.contains { key(of: $0) == answerKey }
  }

  private func key(of answer: String) -> AnswerKey {
    form?.key(of: answer) ?? CanonicalAnswer.key(of: answer)
  }
}

extension QuestionSummary {
  package var offeredChoices: OfferedChoices { OfferedChoices(choices, form) }
}
