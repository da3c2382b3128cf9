internal import AnswerCore
internal import Operations
internal import Primitives
internal import Records
internal import SwarmState

/// Commit-reveal, delegation and debates: the question transitions that operations trigger, as
/// opposed to timers.
extension Ledger {
  // MARK: Admission

  func admit(_ answer: AnswerCommitment, at stamp: OperationStamp) -> ResultCode {
    let question = tables.question(answer.question)
    guard question == nil || question?.terms?.mode == .bft else { return .notAllowed }
    return admit(
      answer.question, answer.agent, stakeMillionths: answer.stakeMillionths, at: stamp)
  }

  func admit(_ answer: AnswerReveal, at stamp: OperationStamp) -> ResultCode {
    let posting = answer.posting
    guard let index = questionIndexes[posting.question] else { return .unknownQuestion }
    guard questions[index].lifecycle.accepts(openingAt: stamp.time.milliseconds) else {
      return .closed
    }
    guard tables.hasCommitment(answer, in: stamp.lane) else { return .exists }
    if let commitStamp = answer.commitStamp, commitStamp.time >= stamp.time { return .exists }
    return posting.isPassOrFailure || tables.allowsAnswer(posting.question, posting.key)
      ? .accepted : .notAChoice
  }

  func admit(_ message: DebateMessage, at stamp: OperationStamp) -> ResultCode {
    guard let index = questionIndexes[message.question] else { return .unknownQuestion }
    guard questions[index].lifecycle.accepts(messageAt: stamp.time.milliseconds, in: message.round)
    else {
      return .closed
    }
    let authorization = authorize(message.agent, .answer)
    guard authorization == .accepted else { return authorization }
    let hasFailed = tables.answerKey(message.question, message.agent) == .failure
    guard tables.mayAnswer(message.agent, message.question), !hasFailed else { return .notAllowed }
    if tables.contains(message) { return .exists }
    let isKnown =
      switch message.kind {
      case .critique: tables.hasAnswered(message.question, message.answerOf, upTo: message.round)
      case .revision: tables.allowsAnswer(message.question, message.key)
      case .vote:
        tables.hasAnswered(
          message.question, message.answerOf, matching: message.key, upTo: message.round)
      }
    return isKnown ? .accepted : .notAChoice
  }

  func admit(_ closing: QuestionClosing) -> ResultCode {
    guard let asker = tables.question(closing.question)?.asker else { return .unknownQuestion }
    // Accepted even if the question has ended, so that a repeated or last-moment close succeeds.
    return closing.closer == nil || closing.closer == asker ? .accepted : .notAllowed
  }

  // MARK: Effects

  /// Makes the stamp of a closing the question's deadline, so that answers which were acknowledged
  /// before it have the usual time to become final.
  mutating func close(_ closing: QuestionClosing, at stamp: OperationStamp) {
    guard let index = questionIndexes[closing.question], !questions[index].lifecycle.isOver else {
      return
    }
    deadlines[QuestionDeadline(time: questions[index].lifecycle.ends, question: closing.question)] =
      nil
    questions[index].lifecycle.close(at: stamp.time.milliseconds)
    settle(index)
  }

  /// Applies the reveal of a committed answer.
  mutating func reveal(_ answer: AnswerReveal) {
    guard let index = questionIndexes[answer.posting.question],
      let slot = indexOfAnswer(by: answer.posting.agent, to: index)
    else { return }
    questions[index].answers[slot].key = answer.posting.key
    putStake(at: slot, of: index)
    scheduleEarlyCheck(to: index)
  }

  /// Returns the index of an agent's accepted answer. Cached, because one block looks up many.
  private mutating func indexOfAnswer(by agent: AgentID, to index: Int) -> Int? {
    if revealIndexes[index] == nil {
      var indexes: [AgentID: Int] = [:]
      for (indexOfAnswer, answer) in questions[index].answers.enumerated() {
        indexes[answer.agent] = indexOfAnswer
      }
      revealIndexes[index] = indexes
    }
    return revealIndexes[index]?[agent]
  }

  /// Queues a question for `settleAnswered` if a new answer may decide it.
  mutating func scheduleEarlyCheck(to index: Int) {
    guard questions[index].endsByAnswers, let question = tables.question(questions[index].question),
      let terms = question.terms
    else {
      return
    }
    let mayEndBeforeLastAnswer = terms.mode != .hybrid || terms.votesRequired != nil
    if mayEndBeforeLastAnswer || hasAllAnswers(question), earlyEndCandidates.last != index {
      earlyEndCandidates.append(index)
    }
  }

  /// Ends questions early once all agents, or as many as the asker requested, have answered and all
  /// answers are revealed, or once the remaining delegates or respondents cannot change the
  /// outcome. Ends debate rounds that are complete.
  mutating func settleAnswered() {
    // Each question once, in the order of its first answer in the block.
    var seen: Set<Int> = []
    for index in earlyEndCandidates
    where seen.insert(index).inserted && !questions[index].lifecycle.isOver {
      let state = questions[index]
      guard let question = tables.question(state.question), let terms = question.terms else {
        continue
      }
      if state.lifecycle.phase == .debating {
        guard isRoundComplete(index) else { continue }
        deadlines[QuestionDeadline(time: state.lifecycle.ends, question: state.question)] = nil
        end(index, with: tables.outcomeInput(of: state.question)?.explain())
        continue
      }
      let isFull = hasAllAnswers(question)
      if !isFull, let outcome = certainOutcome(of: question, state.lifecycle) {
        deadlines[QuestionDeadline(time: state.lifecycle.ends, question: state.question)] = nil
        end(index, with: outcome)
        continue
      }
      guard terms.requiresQuorum || isFull else { continue }
      let isOpen = state.lifecycle.phase == .open
      // Until then, an unknown set of agents may still answer.
      if terms.mode == .bft, isOpen, !isFull {
        guard terms.respondents.isEmpty, haveAllAnswered(state, question.asker) else { continue }
      }
      if question.answersUnrevealed > 0 {
        // Every timely reveal counts, so the decision waits for the reveal phase.
        guard isOpen else { continue }
        deadlines[QuestionDeadline(time: state.lifecycle.ends, question: state.question)] = nil
        questions[index].lifecycle.beginOpening(at: timestamp)
        settle(index)
      } else if let decision = tables.outcomeInput(of: state.question)?.decideEarly(),
        decision.isSettled || terms.mode == .bft || isFull
      {
        deadlines[QuestionDeadline(time: state.lifecycle.ends, question: state.question)] = nil
        end(index, with: decision.outcome)
      }
    }
    earlyEndCandidates.removeAll(keepingCapacity: true)
    revealIndexes = [:]
  }

  /// Whether every eligible agent other than the asker has answered.
  private func haveAllAnswered(_ state: QuestionState, _ asker: AgentID) -> Bool {
    let canAskerAnswer =
      summary.signers[asker]?.isElector ?? tables.capabilities(of: asker)?.contains(.answer)
      ?? false
    let isAskerSilent = canAskerAnswer && tables.answerKey(state.question, asker) == nil
    let expected =
      (isSigned ? summary.electorate : tables.registeredAnswerers)
      - (isAskerSilent && !isGone(asker) ? 1 : 0)
    guard isSigned else {
      let missingCount = expected - state.answers.count
      guard missingCount <= summary.erasures.agentCount else { return false }
      return missingCount <= erasedAbsenteeCount(for: state.question)
    }
    guard state.answers.count >= expected else { return false }
    let electorCount = state.answers.count { summary.signers[$0.agent]?.isElector ?? false }
    return electorCount >= expected
  }
}
