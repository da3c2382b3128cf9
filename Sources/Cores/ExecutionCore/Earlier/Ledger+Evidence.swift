internal import AnswerCore
internal import Records
internal import SwarmState

/// Reputation under protocol versions 1 and 2, used instead of the live tables' scores: decaying
/// evidence, to which consensus also contributes.
extension Ledger {
  /// Ends the answer window or a debate round of a question that is due.
  mutating func closeByEvidence(_ index: Int) {
    let outcome = outcomeByEvidence(questions[index])
    questions[index].lifecycle.end(at: timestamp, with: outcome, under: protocolVersion)
    emitEnd(of: index, with: outcome)
    if questions[index].lifecycle.isOver { learnFromConsensus(on: questions[index]) }
    settle(index)
  }

  /// Returns a question's outcome, weighted by the evidence in the agents' accounts.
  private func outcomeByEvidence(_ state: QuestionState) -> TentativeOutcome {
    let weighed = state.answers.map { answer in
      let account = account(answer.agent)
      let right = UInt32((account?.right ?? 0) >> 16)
      let wrong = UInt32((account?.wrong ?? 0) >> 16)
      return WeighedAnswer(key: answer.key, resolved: right + wrong, correct: right)
    }
    let minimum = tables.question(state.question)?.minimumAnswers ?? 1
    return TentativeOutcome.decide(answers: weighed, minimumAnswers: Int(minimum))
  }

  /// Treats a clear consensus as ground truth, at up to half strength.
  private mutating func learnFromConsensus(on state: QuestionState) {
    let margin = Int64(state.lifecycle.marginMillionths)
    guard state.lifecycle.phase == .consensus, margin >= 200_000 else { return }
    learn(from: state, strength: (margin << 15) / 1_000_000, resolver: nil)
  }

  /// Adds evidence for every agent that answered, except the resolver.
  mutating func learn(from state: QuestionState, strength: Int64, resolver: AgentID?) {
    for answer in state.answers where answer.agent != resolver {
      guard let index = accountIndexes[answer.agent] else { continue }
      accounts[index].learn(isCorrect: answer.key == state.lifecycle.winner, strength: strength)
      touch(index)
    }
  }
}

extension Account {
  /// Decays the existing evidence by 1023/1024, then adds the new.
  fileprivate mutating func learn(isCorrect: Bool, strength: Int64) {
    right = right * 1_023 / 1_024 + (isCorrect ? strength : 0)
    wrong = wrong * 1_023 / 1_024 + (isCorrect ? 0 : strength)
  }
}
