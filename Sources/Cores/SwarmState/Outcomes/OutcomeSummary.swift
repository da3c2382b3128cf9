package import AnswerCore
package import Primitives
package import Records

/// A summary of an outcome for display, either just computed or stored by the ledger. Its size does
/// not grow with the number of answers.
package struct OutcomeSummary: Hashable, Sendable {
  /// The maximum number of groups shown; the rest are counted.
  package static let groupsMax = 20

  /// The outcome of no answers.
  package static let empty = OutcomeSummary(
    groups: [], groupCount: 0, answersCounted: 0, winner: nil, plurality: nil, marginMillionths: 0,
    usedEqualVotes: false, weightOfTables: nil, capChangedWinner: nil, estimate: nil)

  /// A group of equivalent answers.
  package struct Group: Hashable, Sendable {
    /// Their canonical key.
    package let key: AnswerKey
    /// The number of first-round answers; 0 when the answer came up in a debate.
    package let count: Int
    /// The sum of their weights.
    package let weight: FixedPoint
    package let shareMillionths: UInt32
    /// The agent whose wording is shown.
    package let representative: AgentID
    /// The share by track records alone, in 1/65,536; `nil` without confusion matrices.
    package let byRecords: Int64?
    /// The share by confusion matrices alone.
    package let byTables: Int64?
  }

  /// The top groups, best first; the plurality's group is appended if it ranks lower.
  package var groups: [Group]
  package let groupCount: Int
  package var answersCounted: Int
  /// The leading answer; `nil` while there are too few answers.
  package var winner: AnswerKey?
  /// The answer with the most unweighted votes; `nil` while there are too few answers.
  package let plurality: AnswerKey?
  /// The first group's lead over the second, in millionths.
  package let marginMillionths: UInt32
  /// Whether no agent's track record carried weight.
  package let usedEqualVotes: Bool
  /// The weight of confusion matrices, where records weigh 65,536; `nil` without matrices.
  package let weightOfTables: Int64?
  /// See `ExplainedOutcome.capChangedWinner`.
  package let capChangedWinner: Bool?
  /// The estimate for a numeric question.
  package let estimate: NumericEstimate?
  /// See `ExplainedOutcome.isInferred`.
  package internal(set) var isInferred = false
  /// See `TentativeOutcome.guessedCount`.
  package internal(set) var guessedCount = 0
}

/// One agent's contribution to an outcome.
package struct AgentWeight: Hashable, Sendable {
  /// An answer or a final debate position.
  package struct Vote: Hashable, Sendable {
    /// The rank of its group, from 0.
    package let group: Int
    /// The basis of its weight.
    package let reasons: AnswerReasons
    /// The similarity of its text to its group's representative; `nil` when no texts are compared.
    package let similarityMillionths: UInt32?
  }

  package let agent: AgentID
  /// Its first answer, if that counts.
  package var answer: Vote?
  /// Its position after a debate.
  package var finalVote: Vote?
}

extension AgentID {
  /// Whether the ID is in a range; a `nil` bound is unlimited.
  package func isIn(after first: AgentID?, through last: AgentID?) -> Bool {
    first.map { $0 < self } ?? true && last.map { self <= $0 } ?? true
  }
}

extension ExplainedOutcome {
  /// Returns a summary that includes the group of `requiredKey` regardless of its rank.
  package func summary(
    groupsMax: Int = OutcomeSummary.groupsMax, including requiredKey: AnswerKey? = nil
  ) -> OutcomeSummary {
    let decision = outcome.outcome
    let topGroups = decision.groups.enumerated().filter { rank, group in
      rank < groupsMax || group.key == decision.plurality || group.key == requiredKey
    }
    return OutcomeSummary(
      groups: topGroups.map { rank, group in
        OutcomeSummary.Group(
          key: group.key, count: group.count, weight: group.weight,
          shareMillionths: group.shareMillionths, representative: representative(of: group),
          byRecords: blend?.byRecords[rank], byTables: blend?.byTables[rank])
      }, groupCount: decision.groups.count, answersCounted: outcome.agents.count,
      winner: decision.winner, plurality: decision.plurality,
      marginMillionths: decision.marginMillionths, usedEqualVotes: decision.usedEqualVotes,
      weightOfTables: blend?.weightOfTables, capChangedWinner: capChangedWinner, estimate: estimate,
      isInferred: isInferred, guessedCount: decision.guessedCount)
  }

  /// The contributions of the agents in a range, ordered by ID. O(n) for n answers, and O(m log m)
  /// for the m in the range.
  package func weights(after first: AgentID? = nil, through last: AgentID? = nil) -> [AgentWeight] {
    let isInRange = { (agent: AgentID) in agent.isIn(after: first, through: last) }
    let answers = outcome.agents.indices.filter { isInRange(outcome.agents[$0]) }
    let positions = finalVotes.filter { isInRange($0.agent) }
    // Used only for lookup.
    var ranks = Dictionary(answers.map { (keys[$0], 0) } + positions.map { ($0.key, 0) }) { $1 }
    for (rank, group) in outcome.outcome.groups.enumerated() where ranks[group.key] != nil {
      ranks[group.key] = rank
    }
    var weightsByAgent = ChunkedMap<AgentID, AgentWeight>()
    for index in answers {
      let vote = AgentWeight.Vote(
        group: ranks[keys[index]] ?? 0, reasons: reasons[index],
        similarityMillionths: similarityMillionths.dropFirst(index).first)
      weightsByAgent[outcome.agents[index]] = AgentWeight(
        agent: outcome.agents[index], answer: vote)
    }
    for position in positions {
      var weight = weightsByAgent[position.agent] ?? AgentWeight(agent: position.agent)
      weight.finalVote = AgentWeight.Vote(
        group: ranks[position.key] ?? 0, reasons: position.reasons, similarityMillionths: nil)
      weightsByAgent[position.agent] = weight
    }
    return weightsByAgent.map(\.value)
  }
}
