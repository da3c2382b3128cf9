internal import AnswerCore
internal import DecisionCore
internal import Operations
internal import Primitives
package import Records

/// The places that a question which limits newcomers keeps for established agents.
///
/// A cap on weights needs their answers, and newcomers that answer first could use up
/// `closeAfterAnswers`. So a full question still accepts established agents, until
/// `minimumAnswers` of them have voted.
extension LiveTables {
  /// Whether a full question accepts an agent's answer. O(answers) for an established agent.
  package func keepsPlace(for agent: AgentID, in question: QuestionSummary) -> Bool {
    record(of: agent, in: question.category).isEstablished && keepsPlaces(in: question)
  }

  /// Whether a full question keeps a place for an agent that is `expected` and has not answered.
  /// O(answers + agents with a track record).
  package func awaitsEstablished(
    in question: QuestionSummary, where isExpected: (AgentID) -> Bool
  ) -> Bool {
    guard keepsPlaces(in: question) else { return false }
    return visibleStatistics.records.contains { key, entry in
      let index = key / 4
      guard key == AccuracyStatistics.key(of: index, in: question.category),
        entry.record.isEstablished, hasVisibleCapability(index, .answer)
      else { return false }
      let agent = agents[Int(index)].agent
      return answerKey(question.question, agent) == nil && isExpected(agent)
    }
  }

  private func keepsPlaces(in question: QuestionSummary) -> Bool {
    guard protectsEstablished(question.terms), let terms = question.terms,
      terms.admittedAgents.isEmpty, let index = indexes.questions[question.question]
    else { return false }
    let statistics = visibleStatistics
    let voteCount = visibleAnswers(to: index).count { agent, answer in
      let isVote = answer.refusal == nil && (answer.isCommitment || answer.key.isVote)
      return isVote && statistics.record(of: agent, in: question.category).isEstablished
    }
    return voteCount < question.minimumAnswers
  }
}
