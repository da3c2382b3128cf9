internal import AnswerCore
internal import Records
internal import SwarmState

/// What blocks of rules 1 and 2 go by in place of the scores of live tables: evidence that decays,
/// and to which a consensus adds.
extension Ledger {
  /// What the answers to a question amount to by the evidence on their agents.
  func outcomeByEvidence(_ state: QuestionState) -> TentativeOutcome {
    let weighed = state.answers.map { answer in
      let account = account(answer.agent)
      let right = UInt32((account?.right ?? 0) >> 16)
      let wrong = UInt32((account?.wrong ?? 0) >> 16)
      return WeighedAnswer(key: answer.key, resolved: right + wrong, correct: right)
    }
    let minimum = tables.question(state.question)?.minimumAnswers ?? 1
    return TentativeOutcome.decide(answers: weighed, minimumAnswers: Int(minimum))
  }

  /// Takes a clear consensus for the truth, up to half as much.
  mutating func learnFromConsensus(on state: QuestionState) {
    let margin = Int64(state.life.marginMillionths)
    guard state.life.phase == .consensus, margin >= 200_000 else { return }
    learn(from: state, strength: (margin << 15) / 1_000_000, judge: nil)
  }

  /// Adds evidence on everybody who answered a question but its judge.
  mutating func learn(from state: QuestionState, strength: Int64, judge: AgentID?) {
    for answer in state.answers where answer.agent != judge {
      guard let index = accountIndexes[answer.agent] else { continue }
      accounts[index].learn(isRight: answer.key == state.life.winner, strength: strength)
      touch(index)
    }
  }
}

extension Account {
  /// Adds evidence after an older one decayed by 1023/1024.
  fileprivate mutating func learn(isRight: Bool, strength: Int64) {
    right = right * 1_023 / 1_024 + (isRight ? strength : 0)
    wrong = wrong * 1_023 / 1_024 + (isRight ? 0 : strength)
  }
}
