internal import DecisionCore

/// The simplest rules that others are compared with. Outcomes are probabilities of each choice.
enum VotingRules {
  /// Every answer counts alike.
  static func equalVotes(_ questions: [AnsweredQuestion]) -> [[Double]] {
    questions.map { question in
      question.votes.map { Double($0) / Double(question.answers.count) }
    }
  }

  /// An answer counts as much as its agent agrees with equal votes, or with the truth where it is
  /// known.
  static func weightedVotes(_ questions: [AnsweredQuestion], agentCount: Int) -> [[Double]] {
    var agreed = [Double](repeating: 0, count: agentCount)
    var answered = agreed
    for question in questions {
      let expected = parts(of: question)
      for answer in question.answers {
        agreed[answer.agent] += expected[answer.choice]
        answered[answer.agent] += 1
      }
    }
    return questions.map { question in
      var sums = [Double](repeating: 0, count: question.choiceCount)
      for answer in question.answers {
        sums[answer.choice] += agreed[answer.agent] / answered[answer.agent]
      }
      let all = sums.reduce(0, +)
      return all > 0 ? sums.map { $0 / all } : equalVotes([question])[0]
    }
  }

  /// 1 for what is taken for right; choices with equally many votes share it.
  private static func parts(of question: AnsweredQuestion) -> [Double] {
    switch question.truth {
    case .choice(let truth): return (0..<question.choiceCount).map { $0 == truth ? 1 : 0 }
    case .other: return [Double](repeating: 0, count: question.choiceCount)
    case .unknown:
      let votes = question.votes
      let most = votes.max()
      let winners = votes.count { $0 == most }
      return votes.map { $0 == most ? 1 / Double(winners) : 0 }
    }
  }
}
