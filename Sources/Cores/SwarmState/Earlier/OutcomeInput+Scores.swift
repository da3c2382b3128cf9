internal import AnswerCore
internal import Primitives

extension OutcomeInput {
  /// Decides a question without an answer format, see `AnswerWeight`.
  func weighByScores(_ answers: [CountedAnswers.Answer]) -> ExplainedOutcome {
    let weighedAnswers = answers.map { answer in
      let entry = agents[Int(answer.agent)]
      let score = readSnapshot?.scores[answer.agent] ?? entry.score
      let resolved = score.resolvedAnswers.lessOne(if: answer.standing.contains(.resolved))
      let correct = score.correct.lessOne(if: answer.standing.contains(.correct))
      return WeighedAnswer(
        key: answer.key, resolved: resolved, correct: min(correct, resolved),
        spelling: answer.spelling)
    }
    let outcome = TentativeOutcome.decide(
      answers: weighedAnswers, minimumAnswers: Int(posted.minimumAnswers))
    let reasons = weighedAnswers.map { answer in
      AnswerReasons(
        resolvedAnswers: answer.resolved, correct: answer.correct, independence: 256,
        weight: AnswerWeight.weight(
          correct: answer.correct, resolved: answer.resolved,
          distinctAnswers: outcome.groups.count))
    }
    let votes = answers.map { CastVote(agent: $0.agent, key: $0.key, spelling: $0.spelling) }
    return explained(outcome, votes, reasons, answers: answers.count)
  }
}
