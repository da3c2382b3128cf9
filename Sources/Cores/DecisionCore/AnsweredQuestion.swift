/// Which of a question's answers an agent gives. Agents and answers are numbers from 0.
package struct ChosenAnswer: Hashable, Sendable {
  /// The agent.
  package let agent: Int
  /// What it says.
  package let choice: Int

  package init(agent: Int, choice: Int) {
    self.agent = agent
    self.choice = choice
  }
}

/// What is known of the true answer of a question.
package enum DeclaredTruth: Hashable, Sendable {
  /// Nobody has declared it.
  case unknown
  /// It is this one.
  case choice(Int)
  /// It is none of the question's choices, or of the answers to an open question.
  case other
}

/// A question with what was said to it.
package struct AnsweredQuestion: Sendable {
  /// How many choices the question has; for an open one, how many different answers it got.
  package let choiceCount: Int
  /// One answer an agent, in any order.
  package let answers: [ChosenAnswer]
  /// What is known of its truth.
  package var truth: DeclaredTruth

  package init(choiceCount: Int, answers: [ChosenAnswer], truth: DeclaredTruth = .unknown) {
    precondition(
      answers.allSatisfy { $0.choice >= 0 && $0.choice < choiceCount },
      "an answer is none of the \(choiceCount) choices")
    self.choiceCount = choiceCount
    self.answers = answers
    self.truth = truth
  }

  /// How many answers say each of the choices.
  package var votes: [Int64] {
    var votes = [Int64](repeating: 0, count: choiceCount)
    for answer in answers { votes[answer.choice] += 1 }
    return votes
  }
}
