package import Primitives
package import Records
package import SwarmState

/// A snapshot of a question and its outcome.
package struct DecidedQuestion: Sendable {
  package var question: QuestionSummary
  package let explained: ExplainedOutcome
  /// The root over all lanes at the time of the snapshot.
  package var lanesRoot: Digest
  /// The time of the snapshot, in Unix milliseconds.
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

/// A cache of outcomes, each valid until its inputs change.
package struct OutcomeCache {
  /// The capacity in answers, of about 60 bytes each. The cache is cleared when it overflows.
  private static let answersMax = 1 << 18
  /// The fixed cost of a question, in addition to its answers.
  private static let questionCost = 16

  private struct Entry {
    let decided: DecidedQuestion
    let version: OutcomeVersion

    var cost: Int {
      decided.explained.keys.count + decided.explained.finalVotes.count
        + OutcomeCache.questionCost
    }
  }

  private var entries: [QuestionID: Entry] = [:]
  private var cost = 0
  /// The latest oversized outcome, stored separately so that it does not evict the others.
  private var large: Entry?
  /// The number of outcomes evicted for lack of capacity.
  package private(set) var evictedCount: UInt64 = 0

  package init() {}

  private func find(_ question: QuestionID) -> Entry? {
    entries[question] ?? (large?.decided.question.question == question ? large : nil)
  }

  /// Returns a question's cached outcome if it has the given version.
  package func outcome(of question: QuestionID, _ version: OutcomeVersion) -> ExplainedOutcome? {
    guard let found = find(question), found.version == version else { return nil }
    return found.decided.explained
  }

  /// The last computed outcome of a question, which may be stale.
  package subscript(question: QuestionID) -> DecidedQuestion? { find(question)?.decided }

  /// Caches an outcome, replacing any earlier one.
  package mutating func insert(_ decided: DecidedQuestion, _ version: OutcomeVersion) {
    let question = decided.question.question
    let new = Entry(decided: decided, version: version)
    if let old = entries.removeValue(forKey: question) { cost -= old.cost }
    guard new.cost <= OutcomeCache.answersMax / 4 else {
      if let large, large.decided.question.question != question { evictedCount += 1 }
      large = new
      return
    }
    if large?.decided.question.question == question { large = nil }
    if cost + new.cost > OutcomeCache.answersMax {
      evictedCount += UInt64(entries.count)
      entries.removeAll()
      cost = 0
    }
    entries[question] = new
    cost += new.cost
  }
}
