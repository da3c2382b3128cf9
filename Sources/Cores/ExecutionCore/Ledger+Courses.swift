internal import AnswerCore
internal import Operations
internal import Primitives
internal import Records
internal import SwarmState

/// Sealed answers, delegates and debates: what becomes of a question by what is said, and not by
/// time alone.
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
    guard questions[index].life.accepts(openingAt: stamp.time.milliseconds) else { return .closed }
    guard tables.isSealed(answer, in: stamp.lane),
      answer.sealStamp.map({ $0.time < stamp.time }) != false
    else { return .exists }
    return tables.offers(posting.question, posting.key) ? .accepted : .notAChoice
  }

  func admit(_ word: DebateMessage, at stamp: OperationStamp) -> ResultCode {
    guard let index = questionIndexes[word.question] else { return .unknownQuestion }
    guard questions[index].life.accepts(messageAt: stamp.time.milliseconds, in: word.round) else {
      return .closed
    }
    let allowed = may(word.agent, .answer)
    guard allowed == .accepted else { return allowed }
    guard tables.asks(word.agent, word.question) else { return .notAllowed }
    if tables.has(word) { return .exists }
    let isKnown =
      switch word.kind {
      case .critique: tables.hasAnswered(word.question, word.answerOf, upTo: word.round)
      case .revision: tables.offers(word.question, word.key)
      case .vote:
        tables.hasAnswered(word.question, word.answerOf, saying: word.key, upTo: word.round)
      }
    return isKnown ? .accepted : .notAChoice
  }

  func admit(_ closing: QuestionClosing) -> ResultCode {
    guard let asker = tables.question(closing.question)?.asker else { return .unknownQuestion }
    // Also when the question is over: who closes twice, or in the last moment, has what it wants.
    return closing.closer == nil || closing.closer == asker ? .accepted : .notAllowed
  }

  // MARK: Consequences

  /// Makes the stamp of a closing the question's deadline, so that answers which were acknowledged
  /// before it have the usual time to become final.
  mutating func close(_ closing: QuestionClosing, at stamp: OperationStamp) {
    guard let index = questionIndexes[closing.question], !questions[index].life.isOver else {
      return
    }
    due[Due(time: questions[index].life.ends, question: closing.question)] = nil
    questions[index].life.close(at: stamp.time.milliseconds)
    settle(index)
  }

  /// Takes what a sealed answer says.
  mutating func open(_ answer: AnswerReveal) {
    guard let index = questionIndexes[answer.posting.question],
      let place = place(ofAnswerBy: answer.posting.agent, to: index)
    else { return }
    questions[index].answers[place].key = answer.posting.key
    putStake(at: place, of: index)
    noteAnswer(to: index)
  }

  /// Where an accepted answer stands. Many are asked for in one block.
  private mutating func place(ofAnswerBy agent: AgentID, to index: Int) -> Int? {
    if openedPlaces[index] == nil {
      var places: [AgentID: Int] = [:]
      for (place, answer) in questions[index].answers.enumerated() { places[answer.agent] = place }
      openedPlaces[index] = places
    }
    return openedPlaces[index]?[agent]
  }

  /// Leaves to look whether an answer decides its question.
  mutating func noteAnswer(to index: Int) {
    guard questions[index].endsByAnswers, let known = tables.question(questions[index].question),
      let terms = known.terms
    else {
      return
    }
    if terms.mode != .hybrid || known.isFull(), answered.last != index { answered.append(index) }
  }

  /// Ends questions of which everybody has answered, or as many as the asker wanted, and all
  /// answers are known; and those whose outcome no delegate can change who is still to answer.
  mutating func settleAnswered() {
    // In the order of the first answers that the block brought; once each.
    var seen: Set<Int> = []
    for index in answered where seen.insert(index).inserted && !questions[index].life.isOver {
      let state = questions[index]
      guard let known = tables.question(state.question), let terms = known.terms else { continue }
      let isFull = known.isFull()
      guard terms.isByQuorum || isFull else { continue }
      let isOpen = state.life.phase == .open
      // Until then others may answer, and nobody knows who.
      if terms.mode == .bft, isOpen, !isFull, !haveAllAnswered(state, known.asker) { continue }
      if known.answersSealed > 0 {
        // Whatever is opened in time counts, so nothing is decided before.
        guard isOpen else { continue }
        due[Due(time: state.life.ends, question: state.question)] = nil
        questions[index].life.beginOpening(at: timestamp)
        settle(index)
      } else if let found = tables.reading(of: state.question)?.decideEarly(),
        found.isSettled || terms.mode == .bft || isFull
      {
        due[Due(time: state.life.ends, question: state.question)] = nil
        end(index, with: found.outcome)
      }
    }
    answered.removeAll(keepingCapacity: true)
    openedPlaces = [:]
  }

  /// Whether all have answered who may; the asker need not.
  private func haveAllAnswered(_ state: QuestionState, _ asker: AgentID) -> Bool {
    let mayAsker = tables.capabilities(of: asker)?.contains(.answer) ?? false
    let isAskerSilent = mayAsker && tables.answerKey(state.question, asker) == nil
    return state.answers.count >= tables.registeredAnswerers - (isAskerSilent ? 1 : 0)
  }
}
