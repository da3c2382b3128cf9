internal import AnswerCore
internal import Operations
internal import Replies
internal import ServiceKit
internal import SwarmState

/// The values that a node accepts in answers, revisions and ground truths.
///
/// A boolean, a choice or a number is accepted only if nothing else in the text could qualify it.
/// That also holds for a question whose own form would read more, and for signed statements.
extension QuestionSummary {
  /// Whether its values are booleans, choices or numbers.
  var needsBareValues: Bool {
    guard let form else { return false }
    return !choices.isEmpty || form.bare.isBare
  }

  /// Returns the value that a text states: without a model's tags, and in the question's spelling
  /// if it is a choice. The text of any other type of question is returned unchanged.
  func statedValue(of text: String, field: String) throws(APIProblem) -> String {
    guard let form, needsBareValues else { return text }
    let value = ReplyText.withoutEnclosingTags(text)
    guard choices.isEmpty else {
      let offered = choices.map(\.trimmed)
      let index =
        form.choice(named: text, among: offered) ?? form.choice(named: value, among: offered)
      guard let index else { throw notAChoice(field: field) }
      return offered[index]
    }
    if let fault = form.bare.fault(in: value) {
      throw APIProblem(field: field, rule: "invalid", fault.text)
    }
    return value
  }

  /// Returns a field's text, unless it is JSON and the question is not structured.
  func text(of value: TextOrJSON, field: String) throws(APIProblem) -> String {
    guard value.isJSON, form?.kind != .structured else { return value.text }
    throw APIProblem(
      field: field, rule: "type", "must be a short string, since the question has no schema")
  }

  /// Returns the problem of a value that names none of the choices.
  func notAChoice(field: String) -> APIProblem {
    let listed = choices.prefix(8).map { "\"\($0)\"" }.joined(separator: ", ")
    let more = choices.count > 8 ? " and \(choices.count - 8) more" : ""
    return APIProblem(
      field: field, rule: "choice",
      "must be one of the question's choices: \(listed)\(more); give it without other words")
  }
}
