internal import HandlerKit
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmBackend
internal import SwarmState

/// Writes to questions that the ledger has rejected, and whose operations it would refuse as well.
extension QuestionHandler {
  /// Returns a question as the ledger has it, or throws if the ledger has rejected it.
  func requireNotRejected(_ question: QuestionSummary) throws(APIProblem) -> Deferred<
    QuestionSummary
  > {
    try questions.progress(of: [question], at: backend.wallMilliseconds).map {
      states throws(APIProblem) in
      if let problem = states[0].rejection { throw problem }
      return states[0].question
    }
  }
}

extension QuestionProgress {
  /// The error for a write to the question, if the ledger has rejected it.
  var rejection: APIProblem? {
    refusal.map { APIProblem(.questionClosed, "the ledger rejected the question because \($0)") }
  }
}
