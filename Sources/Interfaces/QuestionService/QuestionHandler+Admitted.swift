internal import ExecutionCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmBackend
internal import SwarmState

/// Checks for questions that only their delegates or respondents answer.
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

  /// Rejects a respondent that could never answer.
  func checkRespondents(of posting: QuestionPosting) throws(APIProblem) {
    for id in posting.terms?.respondents ?? [] {
      guard let respondent = backend.agent(id) else {
        throw APIProblem(
          field: "respondents", rule: "unknown",
          "has \(id), which is not a registered agent; if it has just registered at another node,"
            + " retry")
      }
      guard respondent.capabilities.contains(.answer), backend.canAct(id) else {
        throw APIProblem(
          field: "respondents", rule: "invalid",
          "has \(id), which lacks the capability answer, or is erased or revoked")
      }
    }
  }

  /// Rejects an agent that is not one of the question's delegates or respondents, if it has any.
  static func checkAdmitted(_ agent: AgentID, of question: QuestionSummary) throws(APIProblem) {
    guard let terms = question.terms, !terms.admits(agent) else { return }
    guard terms.mode == .dpor else {
      throw APIProblem(
        .forbidden, "only the question's \(terms.respondents.count) respondents may answer it")
    }
    throw APIProblem(
      .forbidden,
      "only the question's \(terms.delegates.count) delegates may answer it: "
        + terms.delegates.map(\.description).joined(separator: ", "))
  }
}
