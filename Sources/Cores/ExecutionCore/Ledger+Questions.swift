package import AnswerCore
internal import Operations
internal import Primitives
package import Records
internal import SwarmState

/// Questions: lifecycle transitions by block time, stakes and track records.
extension Ledger {
  /// Returns the lifecycle of an executed question.
  package func question(_ question: QuestionID) -> QuestionLifecycle? {
    questionIndexes[question].map { questions[$0].lifecycle }
  }

  mutating func open(_ posting: QuestionPosting, at stamp: OperationStamp) {
    // A question that became final late keeps the length of its debate rounds.
    let askTime = usesWatermark ? min(stamp.time.milliseconds, timestamp) : timestamp
    let lifecycle = QuestionLifecycle(askedAt: askTime, deadline: posting.deadlineMilliseconds)
    var state = QuestionState(question: posting.question, lifecycle: lifecycle)
    state.adopt(posting.terms)
    questionIndexes[posting.question] = questions.count
    questions.append(state)
    deadlines[QuestionDeadline(time: lifecycle.ends, question: state.question)] = ()
    put(Ledger.row(of: state))
    publishLifecycle(of: questions.count - 1)
    lockReward(of: posting)
  }

  mutating func accept(_ posting: AnswerPosting) {
    accept(posting.question, posting.agent, stakeMillionths: posting.stakeMillionths)
  }

  /// Accepts an answer or commitment that is already in the tables, and locks its stake.
  mutating func accept(_ question: QuestionID, _ agent: AgentID, stakeMillionths: UInt64) {
    guard let index = questionIndexes[question], let account = accountIndexes[agent],
      let key = tables.answerKey(question, agent)
    else { return }
    let stake = Int64(stakeMillionths)
    accounts[account].available -= stake
    accounts[account].locked += stake
    let answer = AcceptedAnswer(agent: agent, key: key, stake: stake)
    questions[index].answers.append(answer)
    openAnswerRowCount += questions[index].hasStakeRow(answer) ? 2 : 1
    putStake(at: questions[index].answers.count - 1, of: index)
    withdrawRefusal(of: agent, to: question)
    scheduleEarlyCheck(to: index)
  }

  /// Writes the stake row of an answer, if it has one.
  mutating func putStake(at slot: Int, of index: Int) {
    let answer = questions[index].answers[slot]
    guard questions[index].hasStakeRow(answer) else { return }
    put(Ledger.row(of: answer, questions[index], at: questions[index].hasPolicy ? 0 : slot))
  }

  /// Returns the answers in the order of `orderedAnswers`, each judged against the ground truth.
  func judgedAnswers(to index: Int) -> [JudgedAnswer] {
    let answers = tables.answersByStamp(to: questions[index].question)
    if questions[index].hasPolicy { return answers }
    let byAgent = Dictionary(uniqueKeysWithValues: answers.map { ($0.agent, $0) })
    return questions[index].answers.compactMap { byAgent[$0.agent] }
  }

  /// The answers to a question in an order that is the same at every node.
  func orderedAnswers(to index: Int) -> [(agent: AgentID, key: AnswerKey)] {
    questions[index].hasPolicy
      ? tables.answersByStamp(to: questions[index].question).map { ($0.agent, $0.key) }
      : questions[index].answers.map { ($0.agent, $0.key) }
  }

  /// Ends the windows that have expired at block time, earliest first. The work per block is
  /// limited, and the rest wait for the next block.
  mutating func closeDueQuestions() {
    let budget = boundsClosing ? ExecutionLimits.closingMax : .max
    let gracePeriod = QuestionLifecycle.gracePeriod(under: protocolVersion)
    let cutoff = questionCutoff
    var dueIndexes: [Int] = []
    var load = 0
    var next: QuestionDeadline?
    for (item, _) in deadlines {
      guard item.time + gracePeriod < cutoff, load < budget else {
        next = item
        break
      }
      guard let index = questionIndexes[item.question] else { continue }
      dueIndexes.append(index)
      load += 1 + questions[index].answers.count + tables.messageCount(in: item.question)
    }
    guard !dueIndexes.isEmpty else { return }
    // Removed in bulk: each single removal would shift the remaining entries.
    if let next { deadlines.removeAll(below: next) } else { deadlines = ChunkedMap() }
    for index in dueIndexes { close(index) }
  }

  private mutating func close(_ index: Int) {
    guard countsAsLiveTables else { return closeByEvidence(index) }
    let question = questions[index].question
    if questions[index].lifecycle.phase == .open,
      (tables.question(question)?.answersUnrevealed ?? 0) > 0
    {
      questions[index].lifecycle.beginOpening(at: timestamp)
      return settle(index)
    }
    end(index, with: tables.outcomeInput(of: question)?.explain())
  }

  /// Ends the answer window or a debate round with an outcome.
  mutating func end(_ index: Int, with explanation: ExplainedOutcome?) {
    let question = questions[index].question
    var outcome = explanation.flatMap {
      $0.outcome.outcome.state == .decided ? $0.outcome.outcome : nil
    }
    // The verdict is the majority's, and no other answer may be the consensus beside it.
    let majority = majority(on: question)
    if let majority, let explanation, majority.isOverruled(in: explanation) {
      outcome?.withholdConsensus()
    }
    if let outcome { storeOutcome(outcome, of: question) }
    let rounds = tables.question(question)?.terms?.rounds ?? 0
    questions[index].lifecycle.end(
      at: timestamp, with: outcome, rounds: rounds, under: protocolVersion)
    let lifecycle = questions[index].lifecycle
    var leader: OutcomeSummary.Group?
    var result: QuestionResult?
    if lifecycle.isOver {
      if let explanation {
        leader = store(explanation, of: question)?.groups.first
        result = putResult(
          of: index, explanation, leader: leader, isDecided: lifecycle.phase == .consensus)
      }
      putVerdict(on: index, leader: outcome?.winner, majority: majority)
    }
    emitEnd(of: index, with: outcome, leadingGroup: leader, result: result)
    settle(index)
  }

  /// Applies the effects of a lifecycle change. The question must already be removed from
  /// `deadlines`.
  mutating func settle(_ index: Int) {
    let state = questions[index]
    if state.lifecycle.isOver {
      releaseStakes(index)
      endedIndexes.append(index)
    } else {
      deadlines[QuestionDeadline(time: state.lifecycle.ends, question: state.question)] = ()
    }
    publishLifecycle(of: index)
    put(Ledger.row(of: questions[index]))
  }

  /// Copies a question's lifecycle to the summary that readers use.
  mutating func publishLifecycle(of index: Int) {
    let state = questions[index]
    summary.update { $0.record(state.lifecycle, of: state.question) }
    if summary.questions.askTimes(of: state.question) == nil,
      let asked = tables.question(state.question)
    {
      summary.update { $0.recordAsk(of: asked) }
    }
    publishAwaitedVotes(of: index)
  }

  mutating func verify(_ resolution: Resolution) {
    guard let index = questionIndexes[resolution.question] else { return }
    precondition(!questions[index].isEvicted, "the answers to \(resolution.question) are evicted")
    let wasOver = questions[index].lifecycle.isOver
    if !wasOver, let explanation = tables.outcomeInput(of: resolution.question)?.explain() {
      let outcome = explanation.outcome.outcome
      if outcome.state == .decided { storeOutcome(outcome, of: resolution.question) }
      let leader = store(explanation, of: resolution.question)?.groups.first
      // A share of the weight decides only once the answers are complete, a count of heads at once.
      let countsHeads = tables.question(resolution.question)?.terms?.votesRequired != nil
      putResult(
        of: index, explanation, leader: leader, isDecided: countsHeads && explanation.isDecided)
    }
    putValue(of: resolution)
    updateCalibration(by: resolution)
    deadlines[
      QuestionDeadline(time: questions[index].lifecycle.ends, question: resolution.question)] =
      nil
    questions[index].lifecycle.verify(resolution.key)
    if !wasOver {
      releaseStakes(index)
      putVerdict(
        on: index, leader: summary.outcomes[resolution.question]?.answer,
        majority: majority(on: resolution.question))
    }
    if wasOver, tracksExpiry {
      put(
        Row(
          Ledger.verificationSchema,
          [.bytes(resolution.question.bytes), .integer(Int64(height)), .integer(Int64(timestamp))]))
    }
    publishLifecycle(of: index)
    let answers = judgedAnswers(to: index)
    emitResolution(resolution, judging: answers)
    recordGrades(answers, by: resolution.resolver)
    if countsAsLiveTables {
      copyScores(of: answers)
    } else {
      learn(from: questions[index], strength: 1 << 16, resolver: resolution.resolver)
    }
    appointFirst(after: questions[index])
    payReward(for: questions[index], resolver: resolution.resolver)
    endedIndexes.append(index)
    put(Ledger.row(of: questions[index]))
  }

  /// Copies the answering agents' scores into their accounts, clamped to the row's limits.
  mutating func copyScores(of answers: [JudgedAnswer]) {
    for answer in answers {
      guard let index = accountIndexes[answer.agent] else { continue }
      let score = answer.score
      accounts[index].right = Int64(min(score.correct, 1 << 24)) << 16
      accounts[index].wrong = Int64(min(score.resolvedAnswers - score.correct, 1 << 24)) << 16
      touch(index)
    }
  }

  /// Releases the stakes of an ended question, except the part that wrong answers would forfeit.
  private mutating func releaseStakes(_ index: Int) {
    let question = questions[index].question
    let forfeit = tables.policy(of: question)?.forfeitMillionths ?? 0
    openRefusalCount -= summary.questions.refusals(of: question).count
    openAnswerRowCount -= questions[index].answerRowCount
    openMessageCount -= tables.messageCount(in: question)
    for (slot, answer) in questions[index].answers.enumerated()
    where questions[index].hasStakeRow(answer) {
      guard let account = accountIndexes[answer.agent] else { continue }
      let released = answer.stake - hold(forfeit, of: answer, to: question)
      accounts[account].locked -= released
      accounts[account].available += released
      touch(account)
      putStake(at: slot, of: index)
    }
  }
}
