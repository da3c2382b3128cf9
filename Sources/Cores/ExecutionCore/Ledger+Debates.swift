internal import AnswerCore
internal import Operations
internal import Primitives
internal import Records
internal import SwarmState

/// The votes that a debate round waits for. A vote is an agent's last word in a round, whereas a
/// revision may still be followed by one.
extension Ledger {
  /// Tells readers which agents have answered and have not voted in the current round, if any.
  mutating func publishAwaitedVotes(of index: Int) {
    guard questions[index].lifecycle.phase == .debating else { return }
    let question = questions[index].question
    let agents = missingVoters(in: index).sorted().map { (key: $0, value: ()) }
    summary.update { $0.awaitVotes(of: ChunkedMap(sorted: agents), on: question) }
  }

  private func missingVoters(in index: Int) -> [AgentID] {
    let question = questions[index].question
    let round = questions[index].lifecycle.round
    return tables.answersByStamp(to: question).filter(\.isCounted).map(\.agent).filter {
      let vote = DebateSlot(ofVoteBy: $0, to: question, round: round)
      return tables.stamp(ofMessageAt: vote) == nil && !isGone($0)
    }
  }

  /// Applies an accepted debate message.
  mutating func accept(_ message: DebateMessage) {
    openMessageCount += 1
    guard message.kind == .vote, let index = questionIndexes[message.question] else { return }
    summary.update { $0.recordVote(of: message.agent, on: message.question) }
    if endsWithLastVote(index), earlyEndCandidates.last != index {
      earlyEndCandidates.append(index)
    }
  }

  /// Whether the current round of a question is complete, and need not wait for its deadline.
  func isRoundComplete(_ index: Int) -> Bool {
    let question = questions[index].question
    if isCarriedByVotes(index) { return true }
    guard endsWithLastVote(index), let counted = tables.question(question)?.answersCounted,
      tables.messageCount(in: question) >= counted || summary.hasGoneAgents
    else { return false }
    // Not from the summary, which a restored ledger builds later than one that has been running.
    return missingVoters(in: index).isEmpty
  }

  /// Whether the votes of the current round have met a rule that counts heads.
  private func isCarriedByVotes(_ index: Int) -> Bool {
    let state = questions[index]
    guard tables.question(state.question)?.terms?.votesRequired != nil else { return false }
    let input = tables.outcomeInput(of: state.question)
    return input?.isCarried(inRound: state.lifecycle.round) ?? false
  }

  private func endsWithLastVote(_ index: Int) -> Bool {
    guard endsRoundsEarly else { return false }
    return tables.question(questions[index].question)?.terms?.hasAnswerLimit ?? false
  }
}
