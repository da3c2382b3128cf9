/// One agent's choice for a question. Agents and choices are zero-based indices.
package struct ChosenAnswer: Hashable, Sendable {
  package let agent: Int
  package let choice: Int

  package init(agent: Int, choice: Int) {
    self.agent = agent
    self.choice = choice
  }
}

/// The ground truth of a question.
package enum GroundTruth: Hashable, Sendable {
  /// Not declared.
  case unknown
  /// The choice with this index.
  case choice(Int)
  /// None of the question's choices, or of the answers to an open question.
  case other
}

/// A question with its answers.
package struct AnsweredQuestion: Sendable {
  /// The number of choices; for an open question, the number of distinct answers.
  package let choiceCount: Int
  /// One answer per agent, in any order.
  package let answers: [ChosenAnswer]
  package var truth: GroundTruth

  package init(choiceCount: Int, answers: [ChosenAnswer], truth: GroundTruth = .unknown) {
    precondition(
      answers.allSatisfy { $0.choice >= 0 && $0.choice < choiceCount },
      "an answer is none of the \(choiceCount) choices")
    self.choiceCount = choiceCount
    self.answers = answers
    self.truth = truth
  }

  /// The number of answers for each choice.
  package var votes: [Int64] {
    var votes = [Int64](repeating: 0, count: choiceCount)
    for answer in answers { votes[answer.choice] += 1 }
    return votes
  }
}
