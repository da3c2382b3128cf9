package import Primitives
package import Records
package import SwarmState

/// A question, and what its answers amounted to at one moment.
package struct DecidedQuestion: Sendable {
  /// The question as it was.
  package var question: QuestionSummary
  /// The outcome, and why.
  package let explained: ExplainedOutcome
  /// The root over all lanes at that moment.
  package var lanesRoot: Digest
  /// The moment, in milliseconds since 1970.
  package var milliseconds: UInt64

  package init(
    question: QuestionSummary, explained: ExplainedOutcome, lanesRoot: Digest, milliseconds: UInt64
  ) {
    self.question = question
    self.explained = explained
    self.lanesRoot = lanesRoot
    self.milliseconds = milliseconds
  }
}

/// What answers amounted to, for who asks again before anything has changed that it follows from.
package struct KnownOutcomes {
  /// Answers of the outcomes that are kept, of some 60 bytes each; with more, it begins anew.
  private static let answersMax = 1 << 18
  /// What a question counts for beside its answers.
  private static let questionCost = 16

  private struct Known {
    let decided: DecidedQuestion
    let version: OutcomeVersion

    var cost: Int {
      decided.explained.keys.count + decided.explained.finalVotes.count
        + KnownOutcomes.questionCost
    }
  }

  private var known: [QuestionID: Known] = [:]
  private var cost = 0
  /// The last one that would leave no room for others.
  private var large: Known?
  /// Outcomes that were let go of for want of room.
  package private(set) var forgottenCount: UInt64 = 0

  package init() {}

  private func find(_ question: QuestionID) -> Known? {
    known[question] ?? (large?.decided.question.question == question ? large : nil)
  }

  /// The outcome of a question, if it was kept and has this version still.
  package func outcome(of question: QuestionID, _ version: OutcomeVersion) -> ExplainedOutcome? {
    guard let found = find(question), found.version == version else { return nil }
    return found.decided.explained
  }

  /// What a question came to when it was last decided on, whatever has changed since.
  package subscript(question: QuestionID) -> DecidedQuestion? { find(question)?.decided }

  /// Keeps an outcome in place of an earlier one.
  package mutating func keep(_ decided: DecidedQuestion, _ version: OutcomeVersion) {
    let question = decided.question.question
    let new = Known(decided: decided, version: version)
    if let old = known.removeValue(forKey: question) { cost -= old.cost }
    guard new.cost <= KnownOutcomes.answersMax / 4 else {
      if let large, large.decided.question.question != question { forgottenCount += 1 }
      large = new
      return
    }
    if large?.decided.question.question == question { large = nil }
    if cost + new.cost > KnownOutcomes.answersMax {
      forgottenCount += UInt64(known.count)
      known.removeAll()
      cost = 0
    }
    known[question] = new
    cost += new.cost
  }
}
