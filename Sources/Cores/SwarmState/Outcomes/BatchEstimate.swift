package import AnswerCore
internal import DecisionCore
package import Records

/// An advisory estimate over many questions that also learns from agreement, see `JointDecision`.
///
/// Nodes never decide by it: without ground truth, it mistakes colluding agents for experts.
package struct BatchEstimate: Sendable {
  /// An answer and the probability that it is correct.
  package struct Group: Sendable {
    /// The canonical key.
    package let key: AnswerKey
    /// The number of agents who gave it.
    package let count: Int
    /// The agent whose wording is shown; `nil` for a choice that no agent picked.
    package let representative: AgentID?
    /// The probability, in 1/65,536.
    package fileprivate(set) var probability: Int64 = 0
  }

  /// The likeliest answers to each question, best first. Used only for lookup.
  package private(set) var groups: [QuestionID: [Group]] = [:]
  /// The number of answers that it was fitted to.
  package private(set) var answerCount = 0
  /// The number of questions with ground truth.
  package private(set) var truthCount = 0

  /// Estimates questions from their first answers. O(answers × choices²).
  ///
  /// - Parameters:
  ///   - questions: the answers, each with the key of its ground truth, if any.
  ///   - list: the keys of the choices that all of them offer, if they do.
  ///   - source: the storage for evicted answers.
  /// - Throws: any error from `source`.
  package init(
    _ questions: [(reading: OutcomeInput, truth: AnswerKey?)], list: [AnswerKey]?,
    reading source: some RowSource
  ) throws {
    // Used only for lookup.
    var agents: [UInt32: Int] = [:]
    var answeredQuestions: [AnsweredQuestion] = []
    var candidates: [[Group]] = []
    for (reading, truth) in questions {
      var loadedAnswers: [CountedAnswers] = []
      let counted = try reading.counted(reading: source, into: &loadedAnswers)
      let explanation = reading.explain(counted)
      let groups = BatchEstimate.groups(of: explanation, list: list)
      // order: these groups are an array.
      let choices = Dictionary(zip(groups.map(\.key), groups.indices)) { $1 }
      var correct = truth.flatMap { choices[$0] }
      // order: an array parallel to the answers, not a hash table.
      let answers = zip(counted.list, explanation.keys).compactMap { answer, key in
        let agent = agents[answer.agent] ?? agents.count
        agents[answer.agent] = agent
        if correct == nil, answer.standing.contains(.correct) { correct = choices[key] }
        return choices[key].map { ChosenAnswer(agent: agent, choice: $0) }
      }
      answeredQuestions.append(
        AnsweredQuestion(
          choiceCount: groups.count, answers: answers,
          truth: truth == nil ? .unknown : correct.map { .choice($0) } ?? .other))
      candidates.append(groups)
      answerCount += answers.count
      truthCount += truth == nil ? 0 : 1
    }
    let probabilities = JointDecision.decide(
      answeredQuestions, agentCount: agents.count, choiceCount: list?.count)
    for index in questions.indices {
      for choice in probabilities[index].indices {
        candidates[index][choice].probability = probabilities[index][choice]
      }
      let ranking = candidates[index].filter { $0.probability > 0 || $0.count > 0 }.sorted {
        ($1.probability, $1.count, $0.key) < ($0.probability, $0.count, $1.key)
      }
      groups[questions[index].reading.question] = Array(ranking.prefix(OutcomeSummary.groupsMax))
    }
  }

  /// Returns a group for each choice of `list`, in order; without a list, the groups of first-round
  /// answers.
  private static func groups(of explanation: ExplainedOutcome, list: [AnswerKey]?) -> [Group] {
    let answerGroups = explanation.outcome.outcome.groups.filter { $0.count > 0 }.map {
      Group(key: $0.key, count: $0.count, representative: explanation.representative(of: $0))
    }
    return list?.map { key in
      answerGroups.first { $0.key == key } ?? Group(key: key, count: 0, representative: nil)
    } ?? answerGroups
  }
}
