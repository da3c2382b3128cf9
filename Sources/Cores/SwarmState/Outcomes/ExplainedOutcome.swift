package import AnswerCore
package import Primitives
package import Records

/// An outcome with its inputs, so that a client can audit and recompute it.
package struct ExplainedOutcome: Hashable, Sendable {
  package let outcome: QuestionOutcome
  /// The answer of each agent of the outcome, in the same order.
  package let keys: [AnswerKey]
  /// The basis of each answer's weight, in the same order.
  package let reasons: [AnswerReasons]
  /// The positions after a debate, of all agents that answered or took part. Empty without a
  /// debate.
  package let finalVotes: [ExplainedVote]
  /// The blend of track records and confusion matrices; `nil` without matrices or after a debate.
  package let blend: OutcomeBlend?
  /// The similarity of each answer's text to its group's representative, in the same order; empty
  /// unless the question asks for text.
  package let similarityMillionths: [UInt32]
  /// Whether another answer would lead without the owner cap; `nil` when there is no cap, or the
  /// question has no policy.
  package internal(set) var capChangedWinner: Bool?
  /// The estimate for a numeric question.
  package internal(set) var estimate: NumericEstimate?
  /// Whether the leading group has answers that were matched rather than equal.
  package internal(set) var isInferred = false
  /// Whether each answer is in its group only by a guess; empty unless the question has a policy.
  var isGuessed: [Bool] = []
  /// The final votes for the leading answer, without guesses, or for the least agreed field.
  package internal(set) var supporters = 0
  /// The vote on each field, if the question is decided field by field.
  package internal(set) var fields: FieldOutcome?
  /// See `QuestionResult.value`; `nil` if that is empty.
  package internal(set) var storedValue: String?
}

extension ExplainedOutcome {
  /// Whether the answers meet the question's rule.
  package var isDecided: Bool { outcome.outcome.winner != nil && outcome.outcome.hasSupermajority }

  /// Returns the agent whose wording represents a group: the earliest to answer with it or, for a
  /// group that arose in a debate, the first whose final vote it is.
  package func representative(of group: AnswerGroup) -> AgentID {
    let index = group.representative
    return index < outcome.agents.count
      ? outcome.agents[index] : finalVotes[index - outcome.agents.count].agent
  }
}

/// An agent's final position after a debate.
package struct ExplainedVote: Hashable, Sendable {
  package let agent: AgentID
  /// The answer that the agent supports.
  package let key: AnswerKey
  /// The basis of the vote's weight.
  package let reasons: AnswerReasons
}

/// The basis of an answer's weight.
package struct AnswerReasons: Hashable, Sendable {
  /// The agent's answers to other questions with ground truth: in this question's category, or in
  /// all if the question is of an earlier protocol version.
  package let resolvedAnswers: UInt32
  /// The resolved answers that were correct.
  package let correct: UInt32
  /// The fraction of a full vote, in 1/256. It shrinks with the number of answering agents whose
  /// errors are correlated.
  package let independence: UInt32
  /// The weight of evidence, in bits; 1 if the rule counts heads.
  package let weight: FixedPoint
  /// Its share of the total weight after the owner cap, in 1/65,536; `nil` without a cap.
  package internal(set) var share: Int64?
}

/// The two estimates that an outcome blends, in 1/65,536 for each of its groups.
package struct OutcomeBlend: Hashable, Sendable {
  /// The estimate from the agents' track records.
  package let byRecords: [Int64]
  /// The estimate from their confusion matrices.
  package let byTables: [Int64]
  /// The weight of the second estimate, where the first weighs 65,536.
  package let weightOfTables: Int64
}

/// The estimate from a question's numeric answers, each weighted by its agent's past error.
package struct NumericEstimate: Hashable, Sendable {
  /// The weighted median.
  package let median: RoundedNumber
  /// The lower weighted quartile: half of the weight lies between it and `high`.
  package let low: RoundedNumber
  /// The upper weighted quartile.
  package let high: RoundedNumber
  /// The mean without the lowest and the highest fifth of the weight, if the form reads whole
  /// answers.
  package let trimmedMean: RoundedNumber?
}
