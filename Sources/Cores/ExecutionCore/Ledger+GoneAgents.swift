internal import Operations
internal import PanelCore
internal import Primitives
internal import Records
internal import SwarmState

/// Agents that are *gone*: erased or revoked. Nothing waits for them, and they hold no seat. They
/// stay in the electorate of a question or panel that names them.
extension Ledger {
  /// Whether an agent is gone, and `dismissesGoneAgents` holds.
  func isGone(_ agent: AgentID) -> Bool { !summary.canAct(agent) && dismissesGoneAgents }

  /// Lets the block end what waits only for an agent that has just gone. O(open questions and
  /// consultations).
  mutating func dismiss(_ agent: AgentID) {
    guard dismissesGoneAgents else { return }
    for question in activeQuestions {
      guard let index = questionIndexes[question], questions[index].endsByAnswers else { continue }
      publishAwaitedVotes(of: index)
      earlyEndCandidates.append(index)
    }
    for (id, consultation) in summary.panels.open where consultation.awaits(agent) {
      panelWork.changed.insert(id)
    }
  }

  /// Whether a question has all the answers that it can get. The delegates of a DPoR question
  /// decide by their quorum, unless some are gone.
  func hasAllAnswers(_ question: QuestionSummary) -> Bool {
    if question.isFull() { return !awaitsEstablished(in: question) }
    if question.haveRespondentsAnswered { return true }
    guard summary.hasGoneAgents, let terms = question.terms else { return false }
    let admitted = terms.respondents + terms.delegates
    guard admitted.contains(where: isGone) else { return false }
    return admitted.allSatisfy { isGone($0) || tables.answerKey(question.question, $0) != nil }
  }

  /// Whether a full question waits for established agents. It expects neither its asker nor agents
  /// that have fallen silent.
  private func awaitsEstablished(in question: QuestionSummary) -> Bool {
    tables.awaitsEstablished(in: question) { $0 != question.asker && isActive($0, at: timestamp) }
  }

  /// Returns the number of erased agents that could have answered a question, and have not.
  /// O(erased agents).
  func erasedAbsenteeCount(for question: QuestionID) -> Int {
    summary.erasures.erasedAgents.count { agent in
      let mayAnswer = tables.capabilities(of: agent)?.contains(.answer) ?? false
      return mayAnswer && isGone(agent) && tables.answerKey(question, agent) == nil
    }
  }
}
