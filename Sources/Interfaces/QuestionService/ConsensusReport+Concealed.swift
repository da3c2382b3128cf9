internal import HandlerKit
internal import ServiceKit
internal import SwarmBackend
internal import SwarmState

extension ConsensusReport {
  /// The field `hidden` of an outcome.
  static let hidden = Property<ConsensusReport>(
    optional: "hidden",
    note: "True while the caller may not read the answers. The outcome then has only their number."
  ) { report in
    if case .concealed = report.source { true } else { nil as Bool? }
  }
}

extension QuestionHandler {
  /// Returns the outcome for a caller who may not read the answers yet.
  func concealedReport(on question: QuestionSummary) throws(APIProblem) -> Deferred<ConsensusReport>
  {
    let now = backend.wallMilliseconds
    return try questions.progress(of: [question], at: now).map { states in
      var statistics = OutcomeSummary.empty
      statistics.answersCounted = Int(question.answersCounted)
      return ConsensusReport(
        progress: states[0], source: .concealed, statistics: statistics,
        lanesRoot: backend.lanesRoot, nowMilliseconds: now)
    }
  }
}
