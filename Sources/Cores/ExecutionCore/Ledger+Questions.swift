package import AnswerCore
internal import Operations
internal import Primitives
package import Records
internal import SwarmState

/// Questions: what `QuestionLifecycle` says of them by the time of blocks, stakes, and records.
extension Ledger {
  /// Where a question that was executed stands.
  package func question(_ question: QuestionID) -> QuestionLifecycle? {
    questionIndexes[question].map { questions[$0].life }
  }

  mutating func open(_ posting: QuestionPosting, at stamp: OperationStamp) {
    // A question that became final late keeps the length of its debate rounds.
    let asked = ruleNumber >= Tick.rules ? min(stamp.time.milliseconds, timestamp) : timestamp
    let life = QuestionLifecycle(askedAt: asked, deadline: posting.deadlineMilliseconds)
    var state = QuestionState(question: posting.question, life: life)
    state.adopt(posting.terms)
    questionIndexes[posting.question] = questions.count
    questions.append(state)
    due[Due(time: life.ends, question: state.question)] = ()
    put(Ledger.row(of: state))
    noteLife(of: questions.count - 1)
    lockReward(of: posting)
  }

  mutating func accept(_ posting: AnswerPosting) {
    accept(posting.question, posting.agent, stakeMillionths: posting.stakeMillionths)
  }

  /// Takes an answer that the tables have, sealed or not, and locks its stake.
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
    noteAnswer(to: index)
  }

  /// Writes the stake row of an answer, if it has one.
  mutating func putStake(at place: Int, of index: Int) {
    let answer = questions[index].answers[place]
    guard questions[index].hasStakeRow(answer) else { return }
    put(Ledger.row(of: answer, questions[index], at: questions[index].hasPolicy ? 0 : place))
  }

  /// The verdicts on `orderedAnswers`.
  private func judgedAnswers(to index: Int) -> [JudgedAnswer] {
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

  /// Ends windows that are over at the time of the block, in order of their end: all of them, or
  /// from the second rules on as many as a block has room for. The others are due at the next.
  mutating func closeDueQuestions() {
    let room = ruleNumber > ProtocolVersion.initial ? ExecutionLimits.closingMax : .max
    let patience = QuestionLifecycle.gracePeriod(under: ruleNumber)
    let horizon = questionHorizon
    var over: [Int] = []
    var load = 0
    var next: Due?
    for (item, _) in due {
      guard item.time + patience < horizon, load < room else {
        next = item
        break
      }
      guard let index = questionIndexes[item.question] else { continue }
      over.append(index)
      load += 1 + questions[index].answers.count + tables.wordCount(in: item.question)
    }
    guard !over.isEmpty else { return }
    // At once: one by one what is left would be moved for each.
    if let next { due.removeAll(below: next) } else { due = ChunkedMap() }
    for index in over { close(index) }
  }

  private mutating func close(_ index: Int) {
    guard ruleNumber >= QuestionLifecycle.unifiedCountingVersion else {
      let outcome = outcomeByEvidence(questions[index])
      questions[index].life.end(at: timestamp, with: outcome, under: ruleNumber)
      tellEnd(of: index, with: outcome)
      if questions[index].life.isOver { learnFromConsensus(on: questions[index]) }
      return settle(index)
    }
    let question = questions[index].question
    if questions[index].life.phase == .open, (tables.question(question)?.answersSealed ?? 0) > 0 {
      questions[index].life.beginOpening(at: timestamp)
      return settle(index)
    }
    end(index, with: tables.reading(of: question)?.explain())
  }

  /// Ends the time for answers, or a round of the debate, with what the answers amount to.
  mutating func end(_ index: Int, with found: ExplainedOutcome?) {
    let question = questions[index].question
    let outcome = found.flatMap { $0.outcome.outcome.state == .decided ? $0.outcome.outcome : nil }
    if let outcome { keep(outcome, of: question) }
    let rounds = tables.question(question)?.terms?.rounds ?? 0
    questions[index].life.end(at: timestamp, with: outcome, rounds: rounds, under: ruleNumber)
    let figures = questions[index].life.isOver ? found.flatMap { store($0, of: question) } : nil
    tellEnd(of: index, with: outcome, shownAs: figures?.groups.first)
    settle(index)
  }

  /// Draws the consequences of a change in the life of a question that is not due.
  mutating func settle(_ index: Int) {
    let state = questions[index]
    if state.life.isOver {
      giveBack(index)
      ended.append(index)
    } else {
      due[Due(time: state.life.ends, question: state.question)] = ()
    }
    noteLife(of: index)
    put(Ledger.row(of: questions[index]))
  }

  /// Tells readers what became of a question.
  mutating func noteLife(of index: Int) {
    let state = questions[index]
    summary.update { $0.note(state.life, of: state.question) }
  }

  mutating func verify(_ resolution: Resolution) {
    guard let index = questionIndexes[resolution.question] else { return }
    precondition(!questions[index].isEvicted, "the answers to \(resolution.question) are at rest")
    let wasOver = questions[index].life.isOver
    if !wasOver, let found = tables.reading(of: resolution.question)?.explain() {
      let outcome = found.outcome.outcome
      if outcome.state == .decided { keep(outcome, of: resolution.question) }
      store(found, of: resolution.question)
    }
    judgeOutcome(by: resolution)
    due[Due(time: questions[index].life.ends, question: resolution.question)] = nil
    questions[index].life.verify(resolution.key)
    if !wasOver { giveBack(index) }
    if wasOver, ruleNumber >= RetentionOperation.rules {
      put(
        Row(
          Ledger.verificationSchema,
          [.bytes(resolution.question.bytes), .integer(Int64(height)), .integer(Int64(timestamp))]))
    }
    noteLife(of: index)
    let answers = judgedAnswers(to: index)
    tellTruth(resolution, judging: answers)
    if ruleNumber >= QuestionLifecycle.unifiedCountingVersion {
      copyScores(of: answers)
    } else {
      learn(from: questions[index], strength: 1 << 16, judge: resolution.resolver)
    }
    appointFirst(after: questions[index])
    payReward(for: questions[index], judge: resolution.resolver)
    ended.append(index)
    put(Ledger.row(of: questions[index]))
  }

  /// Puts the scores of everybody who answered into their accounts, up to what a row may hold.
  private mutating func copyScores(of answers: [JudgedAnswer]) {
    for answer in answers {
      guard let index = accountIndexes[answer.agent] else { continue }
      let score = answer.score
      accounts[index].right = Int64(min(score.correct, 1 << 24)) << 16
      accounts[index].wrong = Int64(min(score.resolvedAnswers - score.correct, 1 << 24)) << 16
      touch(index)
    }
  }

  /// Gives the stakes back once the question is over, but for what wrong answers would forfeit.
  private mutating func giveBack(_ index: Int) {
    let question = questions[index].question
    let forfeit = tables.policy(of: question)?.forfeitMillionths ?? 0
    openRefusalCount -= summary.questions.refusals(of: question).count
    openAnswerRowCount -= questions[index].answerRowCount
    openWordCount -= tables.wordCount(in: question)
    for (place, answer) in questions[index].answers.enumerated()
    where questions[index].hasStakeRow(answer) {
      guard let account = accountIndexes[answer.agent] else { continue }
      let released = answer.stake - hold(forfeit, of: answer, to: question)
      accounts[account].locked -= released
      accounts[account].available += released
      touch(account)
      putStake(at: place, of: index)
    }
  }
}
