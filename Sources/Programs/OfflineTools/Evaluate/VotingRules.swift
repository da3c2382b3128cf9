internal import DecisionCore

/// The baseline aggregation rules. An outcome is a probability for each choice.
enum VotingRules {
  /// Weights all answers equally.
  static func equalVotes(_ questions: [AnsweredQuestion]) -> [[Double]] {
    questions.map { question in
      question.votes.map { Double($0) / Double(question.answers.count) }
    }
  }

  /// Weights each answer by how often its agent agrees with the plurality, or with the ground truth
  /// where it is known.
  static func weightedVotes(_ questions: [AnsweredQuestion], agentCount: Int) -> [[Double]] {
    var agreements = [Double](repeating: 0, count: agentCount)
    var answerCounts = agreements
    for question in questions {
      let choiceCredits = credits(of: question)
      for answer in question.answers {
        agreements[answer.agent] += choiceCredits[answer.choice]
        answerCounts[answer.agent] += 1
      }
    }
    return questions.map { question in
      var weights = [Double](repeating: 0, count: question.choiceCount)
      for answer in question.answers {
        weights[answer.choice] += agreements[answer.agent] / answerCounts[answer.agent]
      }
      let total = weights.reduce(0, +)
      return total > 0 ? weights.map { $0 / total } : equalVotes([question])[0]
    }
  }

  /// Returns 1 for the choice presumed correct and 0 for the others; tied choices share the credit.
  private static func credits(of question: AnsweredQuestion) -> [Double] {
    switch question.truth {
    case .choice(let truth): return (0..<question.choiceCount).map { $0 == truth ? 1 : 0 }
    case .other: return [Double](repeating: 0, count: question.choiceCount)
    case .unknown:
      let votes = question.votes
      let largest = votes.max()
      let winners = votes.count { $0 == largest }
      return votes.map { $0 == largest ? 1 / Double(winners) : 0 }
    }
  }
}
