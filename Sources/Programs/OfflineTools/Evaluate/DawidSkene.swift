internal import DecisionCore

/// What is known as Dawid and Skene's method (1979): what is believed of the questions says what
/// each agent answers when something is true, and that says what to believe, until it stays so.
///
/// Only sums, products and quotients are taken, whose bits are the same on every processor.
struct DawidSkene {
  private static let roundsMax = 100
  /// Changes of a probability that matter.
  private static let tolerance = 1e-5
  /// No answer is impossible.
  private static let leastProbability = 1e-10

  private let questions: [AnsweredQuestion]
  private let count: Int
  /// For each agent and truth, the probability of each choice.
  private var habits: [Double]
  private var beliefs: [[Double]]

  /// The probability of each choice; all questions have the same `choiceCount` choices.
  static func decide(
    _ questions: [AnsweredQuestion], agentCount: Int, choiceCount: Int
  ) -> [[Double]] {
    var method = DawidSkene(questions, agentCount: agentCount, choiceCount: choiceCount)
    var rounds = 0
    while method.step() > tolerance, rounds < roundsMax { rounds += 1 }
    return method.beliefs
  }

  private init(_ questions: [AnsweredQuestion], agentCount: Int, choiceCount: Int) {
    (self.questions, count) = (questions, choiceCount)
    habits = [Double](repeating: 0, count: agentCount * choiceCount * choiceCount)
    beliefs = zip(questions, VotingRules.equalVotes(questions)).map(DawidSkene.believed)
  }

  /// The truth where it is known.
  private static func believed(_ question: AnsweredQuestion, _ outcome: [Double]) -> [Double] {
    guard case .choice(let truth) = question.truth else { return outcome }
    return outcome.indices.map { $0 == truth ? 1 : 0 }
  }

  /// Goes one round; returns the largest change of a probability.
  private mutating func step() -> Double {
    learn()
    var truths = [Double](repeating: 0, count: count)
    for belief in beliefs {
      for choice in 0..<count { truths[choice] += belief[choice] / Double(beliefs.count) }
    }
    var change = 0.0
    for (place, question) in questions.enumerated() {
      let belief = DawidSkene.believed(question, outcome(question, truths))
      for choice in 0..<count { change = max(change, abs(belief[choice] - beliefs[place][choice])) }
      beliefs[place] = belief
    }
    return change
  }

  /// Counts what agents answer when something is true.
  private mutating func learn() {
    for index in habits.indices { habits[index] = 0 }
    for (question, belief) in zip(questions, beliefs) {
      for answer in question.answers {
        for truth in 0..<count {
          habits[(answer.agent * count + truth) * count + answer.choice] += belief[truth]
        }
      }
    }
    for row in stride(from: 0, to: habits.count, by: count) {
      var sum = 0.0
      for index in row..<row + count {
        habits[index] = max(habits[index], DawidSkene.leastProbability)
        sum += habits[index]
      }
      for index in row..<row + count { habits[index] /= sum }
    }
  }

  private func outcome(_ question: AnsweredQuestion, _ truths: [Double]) -> [Double] {
    var result = truths
    for answer in question.answers {
      for truth in 0..<count {
        result[truth] *= habits[(answer.agent * count + truth) * count + answer.choice]
      }
      // The largest stays 1, so that products of many answers do not vanish.
      let most = result.max() ?? 0
      if most > 0 { for truth in 0..<count { result[truth] /= most } }
    }
    let sum = result.reduce(0, +)
    return sum > 0 ? result.map { $0 / sum } : truths
  }
}
