internal import AnswerCore
internal import ServiceKit
internal import SwarmState

/// The choices of a question, to show an answer that is one of them as it was asked, whoever typed
/// it: `canberra.` as `Canberra`.
package struct OfferedChoices {
  private let choices: [String]
  private let form: AnswerFormat?

  /// Takes the choices of a question with what it asks for; none for free text.
  init(_ choices: [String], _ form: AnswerFormat?) {
    self.choices = choices.map(\.trimmed)
    self.form = form
  }

  /// The choice that an answer says, or the answer itself when it says none of them.
  package func shown(_ answer: String) -> String {
    if choices.isEmpty || choices.contains(answer) { return answer }
    let key = key(of: answer)
    return choices.first { self.key(of: $0) == key } ?? answer
  }

  /// The same for an answer that is given now, in any words that name the choice.
  func named(_ answer: String) -> String {
    guard let form, !choices.isEmpty else { return answer }
    return form.choice(named: answer, among: choices).map { choices[$0] } ?? answer
  }

  /// The choice that an answer with a key says; `nil` when it says none of them.
  func choice(_ wanted: AnswerKey) -> String? { choices.first { key(of: $0) == wanted } }

  /// Whether an answer with a key is one of the choices, or there are none.
  func offer(_ wanted: AnswerKey) -> Bool {
    choices.isEmpty || choices.contains { key(of: $0) == wanted }
  }

  private func key(of answer: String) -> AnswerKey {
    form?.key(of: answer) ?? CanonicalAnswer.key(of: answer)
  }
}

extension QuestionSummary {
  /// Its choices.
  package var offered: OfferedChoices { OfferedChoices(choices, form) }
}
