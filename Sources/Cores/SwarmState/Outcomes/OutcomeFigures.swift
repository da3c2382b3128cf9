package import AnswerCore
package import Primitives
package import Records

/// An outcome as it is shown, whether it was just computed or stored by the ledger. Its size does
/// not grow with the answers.
package struct OutcomeFigures: Hashable, Sendable {
  /// The maximum number of groups shown; the rest are counted.
  package static let groupsMax = 20

  /// The outcome of no answers.
  package static let empty = OutcomeFigures(
    groups: [], groupCount: 0, answersCounted: 0, winner: nil, plurality: nil, marginMillionths: 0,
    usedEqualVotes: false, weightOfTables: nil, capChangedWinner: nil, estimate: nil)

  /// All answers that say the same.
  package struct Group: Hashable, Sendable {
    /// Their text.
    package let key: AnswerKey
    /// The number of first-round answers; 0 when the answer came up in a debate.
    package let count: Int
    /// The sum of their weights.
    package let weight: FixedPoint
    /// Their share, in millionths.
    package let shareMillionths: UInt32
    /// The agent whose words are shown.
    package let representative: AgentID
    /// The share by records alone in 1/65,536; `nil` without tables.
    package let byRecords: Int64?
    /// The same by tables alone.
    package let byTables: Int64?
  }

  /// The best groups, best first; the last may stand out of order for the plurality.
  package var groups: [Group]
  /// The number of groups.
  package let groupCount: Int
  /// The number of counted answers.
  package let answersCounted: Int
  /// The leading answer; `nil` while there are not enough.
  package var winner: AnswerKey?
  /// The answer with the most votes when all count alike, likewise.
  package let plurality: AnswerKey?
  /// The first group's lead over the second, in millionths.
  package let marginMillionths: UInt32
  /// Whether nobody's record carried weight.
  package let usedEqualVotes: Bool
  /// The weight of confusion matrices, where records weigh 65,536; `nil` without matrices.
  package let weightOfTables: Int64?
  /// See `ExplainedOutcome.capChangedWinner`.
  package let capChangedWinner: Bool?
  /// The estimate of a question for numbers.
  package let estimate: NumericEstimate?
}

/// One agent's contribution to an outcome.
package struct AgentWeight: Hashable, Sendable {
  /// Something that it said.
  package struct Said: Hashable, Sendable {
    /// The rank of its group, from 0.
    package let group: Int
    /// Why it weighs what it does.
    package let reasons: AnswerReasons
    /// The similarity of its text to its group's representative; `nil` when no texts are compared.
    package let nearnessMillionths: UInt32?
  }

  /// The agent.
  package let agent: AgentID
  /// Its first answer, if that counts.
  package var answer: Said?
  /// Its position after a debate.
  package var lastWord: Said?
}

extension AgentID {
  /// Whether it is in a range of names, of which either end may be open.
  package func isIn(after first: AgentID?, through last: AgentID?) -> Bool {
    first.map { $0 < self } ?? true && last.map { self <= $0 } ?? true
  }
}

extension ExplainedOutcome {
  /// Its summary; `also` names a group that is shown whatever its rank.
  package func figures(
    groupsMax: Int = OutcomeFigures.groupsMax, also wanted: AnswerKey? = nil
  ) -> OutcomeFigures {
    let decision = outcome.outcome
    let shown = decision.groups.enumerated().filter { rank, group in
      rank < groupsMax || group.key == decision.plurality || group.key == wanted
    }
    return OutcomeFigures(
      groups: shown.map { rank, group in
        OutcomeFigures.Group(
          key: group.key, count: group.count, weight: group.weight,
          shareMillionths: group.shareMillionths, representative: representative(of: group),
          byRecords: blend?.byRecords[rank], byTables: blend?.byTables[rank])
      }, groupCount: decision.groups.count, answersCounted: outcome.agents.count,
      winner: decision.winner, plurality: decision.plurality,
      marginMillionths: decision.marginMillionths, usedEqualVotes: decision.usedEqualVotes,
      weightOfTables: blend?.weightOfTables, capChangedWinner: capChangedWinner, estimate: estimate)
  }

  /// The contributions of the agents in a range, in the order of their names. O(n) for n answers,
  /// and O(m log m) for the m in the range.
  package func weights(after first: AgentID? = nil, through last: AgentID? = nil) -> [AgentWeight] {
    let isWanted = { (agent: AgentID) in agent.isIn(after: first, through: last) }
    let answers = outcome.agents.indices.filter { isWanted(outcome.agents[$0]) }
    let words = lastWords.filter { isWanted($0.agent) }
    // For lookup alone.
    var ranks = Dictionary(answers.map { (keys[$0], 0) } + words.map { ($0.key, 0) }) { $1 }
    for (rank, group) in outcome.outcome.groups.enumerated() where ranks[group.key] != nil {
      ranks[group.key] = rank
    }
    var found = ChunkedMap<AgentID, AgentWeight>()
    for index in answers {
      let said = AgentWeight.Said(
        group: ranks[keys[index]] ?? 0, reasons: reasons[index],
        nearnessMillionths: nearnessMillionths.dropFirst(index).first)
      found[outcome.agents[index]] = AgentWeight(agent: outcome.agents[index], answer: said)
    }
    for word in words {
      var weight = found[word.agent] ?? AgentWeight(agent: word.agent)
      weight.lastWord = AgentWeight.Said(
        group: ranks[word.key] ?? 0, reasons: word.reasons, nearnessMillionths: nil)
      found[word.agent] = weight
    }
    return found.map(\.value)
  }
}
