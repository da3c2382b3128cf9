internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmState

/// Checks for DPoR questions, which only delegates answer.
extension QuestionHandler {
  /// Rejects a question that needs more answers than its delegates can give.
  static func checkDelegates(of posting: QuestionPosting) throws(APIProblem) {
    guard let delegates = posting.terms?.delegates, !delegates.isEmpty,
      posting.minimumAnswers > delegates.count
    else { return }
    throw APIProblem(
      field: "minimumAnswers", rule: "range",
      "is \(posting.minimumAnswers), but must not exceed the \(delegates.count) delegates")
  }

  /// Rejects an agent that is not one of the question's delegates, if it has any.
  static func checkDelegate(
    _ agent: AgentID, of question: QuestionSummary
  ) throws(APIProblem) {
    guard let delegates = question.terms?.delegates, !delegates.isEmpty,
      !delegates.contains(agent)
    else { return }
    throw APIProblem(
      .forbidden,
      "only the question's \(delegates.count) delegates may answer it: "
        + delegates.map(\.description).joined(separator: ", "))
  }
}
