package import AnswerCore
package import Primitives
package import Records

/// An outcome with what led to it, so that anybody can see why, and compute it again.
package struct ExplainedOutcome: Hashable, Sendable {
  /// The outcome.
  package let outcome: QuestionOutcome
  /// What each agent of the outcome says, in the same order.
  package let keys: [AnswerKey]
  /// Why each answer weighs what it does, in the same order.
  package let reasons: [AnswerReasons]
  /// The agents' positions after a debate: of all who had answered, and of all others who spoke.
  /// Empty without a debate.
  package let lastWords: [ExplainedWord]
  /// How records and tables were blended; `nil` when there were no tables, or a debate.
  package let blend: OutcomeBlend?
  /// How near the text of each answer is to the one that its group is named by, in millionths and
  /// in the same order; empty when the question asks for no texts.
  package let nearnessMillionths: [UInt32]
  /// Whether another answer would lead if owners were not held to their share; `nil` when they are
  /// not, or the question has no policy.
  package internal(set) var capChangedWinner: Bool?
  /// The estimate of a question for numbers.
  package internal(set) var estimate: NumericEstimate?
}

extension ExplainedOutcome {
  /// The agent whose words are shown of a group: the earliest who answered in them, or, of a group
  /// that came up in a debate, the first who held it to be right in the end.
  package func representative(of group: AnswerGroup) -> AgentID {
    let place = group.representative
    return place < outcome.agents.count
      ? outcome.agents[place] : lastWords[place - outcome.agents.count].agent
  }
}

/// What an agent held to be right after a debate.
package struct ExplainedWord: Hashable, Sendable {
  /// The agent.
  package let agent: AgentID
  /// The answer that it held to be right.
  package let key: AnswerKey
  /// Why that weighs what it does.
  package let reasons: AnswerReasons
}

/// Why an answer weighs what it does.
package struct AnswerReasons: Hashable, Sendable {
  /// The agent's answers to other questions whose truth was declared: of all questions when this
  /// one is of earlier rules, else to those of its category.
  package let resolvedAnswers: UInt32
  /// How many of them were right.
  package let correct: UInt32
  /// How much of a vote the answer is, in 1/256: less for agents who err together, and the more
  /// answer the less.
  package let independence: UInt32
  /// How much evidence it is, in bits.
  package let weight: FixedPoint
  /// Its part of all weight in 1/65,536, held to what its agent's owner may weigh; `nil` when
  /// owners are not held to anything.
  package internal(set) var part: Int64?
}

/// The two opinions that make up an outcome, in 1/65,536 for each of its groups.
package struct OutcomeBlend: Hashable, Sendable {
  /// By the records of the agents.
  package let byRecords: [Int64]
  /// By what agents say when something else is true.
  package let byTables: [Int64]
  /// How much the second counts beside the first, which counts 65,536.
  package let weightOfTables: Int64
}

/// The estimate from a question's numeric answers, each weighted by its agent's past error.
package struct NumericEstimate: Hashable, Sendable {
  /// The weighted median.
  package let median: RoundedNumber
  /// The weighted quartiles: half of the weight lies between them.
  package let low: RoundedNumber
  /// The upper one.
  package let high: RoundedNumber
}
