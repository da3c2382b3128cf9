package import AnswerCore
internal import DecisionCore
package import Records

/// A second opinion on many questions at once, in which agreement teaches too: see `JointDecision`.
///
/// No node decides by it. Where no truth is declared, agents who collude look like experts to it.
package struct BatchEstimate: Sendable {
  /// An answer, and how likely it is right.
  package struct Group: Sendable {
    /// Its text.
    package let key: AnswerKey
    /// The number of agents who gave it.
    package let count: Int
    /// The agent whose words are shown; `nil` for a choice that nobody gave.
    package let representative: AgentID?
    /// The probability, in 1/65,536.
    package fileprivate(set) var probability: Int64 = 0
  }

  /// Of each question its likeliest answers, the best first. For lookup alone.
  package private(set) var groups: [QuestionID: [Group]] = [:]
  /// The number of answers that it was fitted to.
  package private(set) var answerCount = 0
  /// The number of questions with ground truth.
  package private(set) var truthCount = 0

  /// Estimates questions from their first answers. O(answers × choices²).
  ///
  /// - Parameters:
  ///   - questions: the answers, each with the key of the true answer if that is declared.
  ///   - list: the keys of the choices that all of them offer, if they do.
  ///   - source: where answers at rest are read.
  /// - Throws: what reading them throws.
  package init(
    _ questions: [(reading: OutcomeInput, truth: AnswerKey?)], list: [AnswerKey]?,
    reading source: some RowSource
  ) throws {
    // For lookup alone.
    var agents: [UInt32: Int] = [:]
    var (answered, options): ([AnsweredQuestion], [[Group]]) = ([], [])
    for (reading, truth) in questions {
      var read: [CountedAnswers] = []
      let counted = try reading.counted(reading: source, into: &read)
      let explained = reading.explain(counted)
      let groups = BatchEstimate.groups(of: explained, list: list)
      // order: these groups are an array.
      let choices = Dictionary(zip(groups.map(\.key), groups.indices)) { $1 }
      var right = truth.flatMap { choices[$0] }
      // order: an array beside that of the answers, no hash table.
      let answers = zip(counted.list, explained.keys).compactMap { answer, key in
        let agent = agents[answer.agent] ?? agents.count
        agents[answer.agent] = agent
        if right == nil, answer.standing.contains(.correct) { right = choices[key] }
        return choices[key].map { ChosenAnswer(agent: agent, choice: $0) }
      }
      answered.append(
        AnsweredQuestion(
          choiceCount: groups.count, answers: answers,
          truth: truth == nil ? .unknown : right.map { .choice($0) } ?? .other))
      options.append(groups)
      answerCount += answers.count
      truthCount += truth == nil ? 0 : 1
    }
    let found = JointDecision.decide(answered, agentCount: agents.count, choiceCount: list?.count)
    for index in questions.indices {
      for choice in found[index].indices {
        options[index][choice].probability = found[index][choice]
      }
      let ranked = options[index].filter { $0.probability > 0 || $0.count > 0 }.sorted {
        ($1.probability, $1.count, $0.key) < ($0.probability, $0.count, $1.key)
      }
      groups[questions[index].reading.question] = Array(ranked.prefix(OutcomeFigures.groupsMax))
    }
  }

  /// The choices of a list in its order, or else the groups of first answers.
  private static func groups(of explained: ExplainedOutcome, list: [AnswerKey]?) -> [Group] {
    let given = explained.outcome.outcome.groups.filter { $0.count > 0 }.map {
      Group(key: $0.key, count: $0.count, representative: explained.representative(of: $0))
    }
    return list?.map { key in
      given.first { $0.key == key } ?? Group(key: key, count: 0, representative: nil)
    } ?? given
  }
}
