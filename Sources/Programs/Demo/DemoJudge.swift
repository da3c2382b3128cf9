internal import AnswerCore
internal import JSONText
internal import Platform
internal import ProgramKit

/// The swarm's outcome for one question before its ground truth was declared.
struct DemoVerdict: Sendable {
  /// The question with its ground truth.
  let question: DemoQuestion
  /// The answer of the swarm; `nil` without any.
  let winner: String?
  /// The answer with the most votes; `nil` without any.
  let plurality: String?
  /// The swarm's lead over the next answer in millionths.
  let marginMillionths: Int64

  var isWinnerRight: Bool { winner.map { DemoVerdict.agree($0, question.truth) } ?? false }
  /// Whether an unweighted vote would have been right.
  var isPluralityRight: Bool { plurality.map { DemoVerdict.agree($0, question.truth) } ?? false }

  /// Whether two answers have the same canonical key.
  static func agree(_ left: String, _ right: String) -> Bool {
    AnswerFormat(.short).key(of: left) == AnswerFormat(.short).key(of: right)
  }
}

/// The resolver, which settles questions in order: it reads the outcome, and only then declares the
/// ground truth.
struct DemoJudge: Sendable {
  let questions: [DemoQuestion]
  let questionIDs: [String]
  let endpoints: [String]
  let resolverToken: String
  let sharedState: Monitor<DemoState>

  /// Settles every question; returns fewer verdicts if the demo stops early.
  func run(progress: (Int) -> Void) throws -> [DemoVerdict] {
    let sharedState = sharedState
    let client = APIClient(
      endpoints: endpoints, token: resolverToken, retryPolicy: .faultTolerant,
      isCancelled: { sharedState.value.shouldStop })
    var verdicts: [DemoVerdict] = []
    for index in questions.indices {
      let answers = sharedState.wait { state -> Int? in
        if state.shouldStop { return -1 }
        return state.isComplete(index) ? state.answers(to: index) : nil
      }
      guard answers >= 0 else { return verdicts }
      client.preferredIndex = index % endpoints.count
      verdicts.append(try verdict(index, answers, client))
      try resolve(index, client)
      sharedState.update { $0.settledCount += 1 }
      progress(index + 1)
    }
    return verdicts
  }

  /// Reads the outcome at a node that has all acknowledged answers.
  private func verdict(
    _ index: Int, _ answers: Int, _ client: APIClient
  ) throws -> DemoVerdict {
    var backoff = Backoff(milliseconds: DemoSettings.timeoutMilliseconds)
    while true {
      let outcome = try client.get("/v1/questions/\(questionIDs[index])/consensus")
      guard let counted = outcome["answersCounted"]?.integer else {
        throw WorkFailure("a consensus", lacks: "answersCounted")
      }
      if counted >= answers {
        return DemoVerdict(
          question: questions[index], winner: outcome["winner"]?.string,
          plurality: outcome["plurality"]?.string,
          marginMillionths: outcome["margin"]?.fixedPoint(scale: 6) ?? 0)
      }
      guard backoff.wait() else {
        throw WorkFailure(
          "the consensus on question \(index + 1)",
          lacks: "\(answers - Int(counted)) of \(answers) answers")
      }
    }
  }

  private func resolve(_ index: Int, _ client: APIClient) throws {
    _ = try client.post(
      "/v1/questions/\(questionIDs[index])/resolve?consistency=final",
      ["value": .string(questions[index].truth)])
  }
}
