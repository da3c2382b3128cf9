package import AnswerCore
internal import Operations
package import Primitives
package import Records

/// An answer that the ledger refused.
package struct RefusedAnswer: Hashable, Sendable {
  /// The time of its stamp.
  package let time: HybridTime
  /// The result code of its execution.
  package let code: UInt8

  package init(time: HybridTime, code: UInt8) {
    self.time = time
    self.code = code
  }
}

/// The refused answers to one question, by their agents.
package typealias RefusedAnswers = ChunkedMap<AgentID, RefusedAnswer>

/// What a question with a form came to when it was decided on last: at its end, after a debate, or
/// when its true answer was declared before.
package struct KeptOutcome: Hashable, Sendable {
  /// The height of the block.
  package let height: UInt64
  /// The first answer, whether it carried the question or not.
  package let answer: AnswerKey
  /// How likely it was right, in millionths.
  package let certaintyMillionths: UInt32

  package init(height: UInt64, answer: AnswerKey, certaintyMillionths: UInt32) {
    self.height = height
    self.answer = answer
    self.certaintyMillionths = certaintyMillionths
  }
}

/// The end of a question according to the ledger's rows.
package struct QuestionSettlement: Sendable {
  let life: QuestionLifecycle
  let answersCounted: UInt32?
  /// Its outcome, if it has one.
  package let outcome: KeptOutcome?
  /// Its tombstone, if it has expired.
  package private(set) var tombstone: Tombstone?

  package init(_ tombstone: Tombstone) {
    self.init(
      life: QuestionLifecycle(
        phase: tombstone.phase, round: 0, ends: 0, window: 0, winner: nil, marginMillionths: 0),
      answersCounted: nil, outcome: nil)
    self.tombstone = tombstone
  }

  package init(life: QuestionLifecycle, answersCounted: UInt32?, outcome: KeptOutcome?) {
    self.life = life
    self.answersCounted = answersCounted
    self.outcome = outcome
  }
}

/// The committed rows of a ledger, for the questions that it has unloaded.
package protocol SettlementStore: AnyObject, Sendable {
  /// Returns how a question ended; `nil` if it has not.
  func settlement(of question: QuestionID) -> QuestionSettlement?
}

/// Where questions stand by the final state. Reads of the live tables lay it over what they find,
/// so that a settled question has one outcome. Copies share what they hold.
package struct FinalPhases: Sendable {
  private var lives = ChunkedMap<QuestionID, QuestionLifecycle>()
  /// Questions whose sealed answers are opened, or whose answers are debated, with their lives.
  package private(set) var underWay = ChunkedMap<QuestionID, QuestionLifecycle>()
  /// Of questions whose decision is stored, how many answers counted in it.
  private var decisions = ChunkedMap<QuestionID, UInt32>()
  /// Of questions that are not over.
  private var refused = ChunkedMap<QuestionID, RefusedAnswers>()
  /// The time before which every grace period has ended, in Unix milliseconds.
  private var timestamp: UInt64 = 0
  private var filter = BloomFilter()
  /// The source of unloaded questions. Only the copies of readers have one, never that of
  /// execution.
  package var store: (any SettlementStore)?

  package init() {}

  // MARK: What the ledger tells

  /// Takes note of what became of a question in the block at work.
  package mutating func note(_ life: QuestionLifecycle, of question: QuestionID) {
    lives[question] = life
    underWay[question] = life.phase == .opening || life.phase == .debating ? life : nil
    if life.isOver { refused[question] = nil }
  }

  /// Takes note that the decision on a question is stored.
  package mutating func noteDecision(of question: QuestionID, answersCounted: UInt32) {
    decisions[question] = answersCounted
  }

  /// Takes note that the answer of an agent is refused, or with `nil` that it is not.
  package mutating func note(_ refusal: RefusedAnswer?, of agent: AgentID, to question: QuestionID)
  {
    var answers = refused.removeValue(forKey: question) ?? RefusedAnswers()
    answers[agent] = refusal
    if !answers.isEmpty { refused[question] = answers }
  }

  /// Advances the time up to which questions have ended.
  package mutating func advance(to milliseconds: UInt64) { timestamp = milliseconds }

  /// Forgets a settled question, whose rows are committed.
  package mutating func unload(_ question: QuestionID) {
    (lives[question], decisions[question]) = (nil, nil)
    filter.insert(question)
  }

  // MARK: What readers ask

  /// Whether any question was ever unloaded.
  package var hasUnloaded: Bool { !filter.isEmpty }

  /// Whether only the ledger's rows can tell of a question.
  package func mayBeUnloaded(_ question: QuestionID) -> Bool {
    filter.mayContain(question) && !lives.contains(question)
  }

  /// The end of a question that is not in memory.
  package func unloaded(_ question: QuestionID) -> QuestionSettlement? {
    mayBeUnloaded(question) ? store?.settlement(of: question) : nil
  }

  private func decision(on question: QuestionID) -> UInt32? {
    decisions[question] ?? unloaded(question)?.answersCounted
  }

  /// Where a question stands in the final state; `nil` when that does not have it.
  package subscript(question: QuestionID) -> QuestionLifecycle? {
    lives[question] ?? unloaded(question)?.life
  }

  /// Whether the final state has ended a question.
  package func isSettled(_ question: QuestionID) -> Bool { self[question]?.isOver ?? false }

  /// Whether the decision on a question is stored, see `StoredDecision`.
  package func hasDecision(on question: QuestionID) -> Bool { decision(on: question) != nil }

  /// The answers to a question that were refused; none once it is over.
  package func refusals(of question: QuestionID) -> RefusedAnswers {
    refused[question] ?? RefusedAnswers()
  }

  /// Whether a question takes nothing any more but its true answer.
  package func isOver(_ question: QuestionID, until deadline: UInt64) -> Bool {
    self[question]?.isOver ?? hasPassed(deadline)
  }

  /// Whether questions with this deadline have ended, or are opened or debated.
  private func hasPassed(_ deadline: UInt64) -> Bool {
    deadline + QuestionLifecycle.gracePeriod(under: QuestionLifecycle.unifiedCountingVersion) < timestamp
  }

  /// A question of the live tables as the final state corrects it: with the end that closing it has
  /// set, and without refused answers. `isCounted` says whether the live tables count an agent's
  /// answer. O(refused answers).
  package func corrected(
    _ question: QuestionSummary, isCounted: (AgentID) -> Bool
  ) -> QuestionSummary {
    guard let life = self[question.question] else { return question }
    var corrected = question
    if life.phase == .open { corrected.deadlineMilliseconds = life.ends }
    let refused = UInt32(refusals(of: question.question).count { isCounted($0.key) })
    corrected.answersCounted =
      decision(on: question.question) ?? question.answersCounted
      - min(refused, question.answersCounted)
    return corrected
  }

  /// Where a question that was `corrected` stands at a time, in milliseconds since 1970, if that
  /// does not follow from its answers; `nil` when it does.
  ///
  /// Only the final state opens answers and begins debates. Answers that are still sealed wait for
  /// it, whatever that takes. For a debate that may come it is waited for some time: the final
  /// state may stand still, or have refused the question.
  package func life(of question: QuestionSummary, at milliseconds: UInt64) -> QuestionLifecycle? {
    let final = self[question.question]
    if var life = final, life.isOver {
      // The true answer that this node holds is about to be final.
      if life.phase != .verified, let truth = question.resolution { life.verify(truth.key) }
      return life
    }
    // Debates of earlier rules take nothing, and a declared truth ends whatever goes on.
    guard let terms = question.terms, question.resolution == nil else { return nil }
    if let final, final.phase != .open { return final }
    let deadline = question.deadlineMilliseconds
    guard milliseconds > deadline, final != nil || !hasPassed(deadline) else { return nil }
    var life = QuestionLifecycle(askedAt: question.stamp.time.milliseconds, deadline: deadline)
    if terms.mode == .bft, question.answersSealed > 0 {
      life.beginOpening(at: deadline)
      return life
    }
    let isExpected =
      terms.rounds > 0 && final?.isClosedEarly != true && question.hasEnoughAnswers
      && milliseconds <= deadline + QuestionLifecycle.revealTimeout
    return isExpected ? life : nil
  }
}
