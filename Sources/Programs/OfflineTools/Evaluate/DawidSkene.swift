internal import DecisionCore

/// The Dawid-Skene (1979) EM algorithm, which alternates between estimating each agent's confusion
/// matrix and each question's posterior until they converge.
///
/// It uses only addition, multiplication and division, whose results are bit-identical on every
/// CPU.
struct DawidSkene {
  private static let roundsMax = 100
  /// The convergence threshold for the change in a probability.
  private static let tolerance = 1e-5
  /// A floor, so that no answer has probability zero.
  private static let probabilityMin = 1e-10

  private let questions: [AnsweredQuestion]
  private let count: Int
  /// The confusion matrices: for each agent and true choice, the probability of each answer.
  private var confusion: [Double]
  private var posteriors: [[Double]]

  /// Returns the probability of each choice. All questions must have the same `choiceCount`
  /// choices.
  static func decide(
    _ questions: [AnsweredQuestion], agentCount: Int, choiceCount: Int
  ) -> [[Double]] {
    var method = DawidSkene(questions, agentCount: agentCount, choiceCount: choiceCount)
    var rounds = 0
    while method.step() > tolerance, rounds < roundsMax { rounds += 1 }
    return method.posteriors
  }

  private init(_ questions: [AnsweredQuestion], agentCount: Int, choiceCount: Int) {
    (self.questions, count) = (questions, choiceCount)
    confusion = [Double](repeating: 0, count: agentCount * choiceCount * choiceCount)
    posteriors = zip(questions, VotingRules.equalVotes(questions)).map(DawidSkene.clamped)
  }

  /// Replaces the distribution with the ground truth, if that is known.
  private static func clamped(_ question: AnsweredQuestion, _ distribution: [Double]) -> [Double] {
    guard case .choice(let truth) = question.truth else { return distribution }
    return distribution.indices.map { $0 == truth ? 1 : 0 }
  }

  /// Runs one iteration, and returns the largest change in a probability.
  private mutating func step() -> Double {
    estimateConfusion()
    var priors = [Double](repeating: 0, count: count)
    for posterior in posteriors {
      for choice in 0..<count { priors[choice] += posterior[choice] / Double(posteriors.count) }
    }
    var change = 0.0
    for (index, question) in questions.enumerated() {
      let posterior = DawidSkene.clamped(question, distribution(question, priors))
      for choice in 0..<count {
        change = max(change, abs(posterior[choice] - posteriors[index][choice]))
      }
      posteriors[index] = posterior
    }
    return change
  }

  /// The M-step: estimates the confusion matrices from the posteriors.
  private mutating func estimateConfusion() {
    for index in confusion.indices { confusion[index] = 0 }
    for (question, posterior) in zip(questions, posteriors) {
      for answer in question.answers {
        for truth in 0..<count {
          confusion[(answer.agent * count + truth) * count + answer.choice] += posterior[truth]
        }
      }
    }
    for row in stride(from: 0, to: confusion.count, by: count) {
      var sum = 0.0
      for index in row..<row + count {
        confusion[index] = max(confusion[index], DawidSkene.probabilityMin)
        sum += confusion[index]
      }
      for index in row..<row + count { confusion[index] /= sum }
    }
  }

  private func distribution(_ question: AnsweredQuestion, _ priors: [Double]) -> [Double] {
    var result = priors
    for answer in question.answers {
      for truth in 0..<count {
        result[truth] *= confusion[(answer.agent * count + truth) * count + answer.choice]
      }
      // Rescale the maximum to 1, so that products over many answers do not underflow.
      let largest = result.max() ?? 0
      if largest > 0 { for truth in 0..<count { result[truth] /= largest } }
    }
    let sum = result.reduce(0, +)
    return sum > 0 ? result.map { $0 / sum } : priors
  }
}
