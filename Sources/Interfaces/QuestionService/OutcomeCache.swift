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
    let snapshot: DecidedQuestion
    let version: OutcomeVersion

    var cost: Int {
      snapshot.explained.keys.count + snapshot.explained.finalVotes.count
        + OutcomeCache.questionCost
    }
  }

  private var entries: [QuestionID: Entry] = [:]
  private var cost = 0
  /// The latest oversized outcome, stored separately so that it does not evict the others.
  private var oversizedEntry: Entry?
  /// The number of outcomes evicted for lack of capacity.
  package private(set) var evictedCount: UInt64 = 0

  package init() {}

  private func find(_ question: QuestionID) -> Entry? {
    entries[question]
      ?? (oversizedEntry?.snapshot.question.question == question ? oversizedEntry : nil)
  }

  /// Returns a question's cached outcome if it has the given version.
  package func outcome(of question: QuestionID, _ version: OutcomeVersion) -> ExplainedOutcome? {
    guard let entry = find(question), entry.version == version else { return nil }
    return entry.snapshot.explained
  }

  /// The last computed outcome of a question, which may be stale.
  package subscript(question: QuestionID) -> DecidedQuestion? { find(question)?.snapshot }

  /// Caches an outcome, replacing any earlier one.
  package mutating func insert(_ snapshot: DecidedQuestion, _ version: OutcomeVersion) {
    let question = snapshot.question.question
    let entry = Entry(snapshot: snapshot, version: version)
    if let old = entries.removeValue(forKey: question) { cost -= old.cost }
    guard entry.cost <= OutcomeCache.answersMax / 4 else {
      if let oversizedEntry, oversizedEntry.snapshot.question.question != question {
        evictedCount += 1
      }
      oversizedEntry = entry
      return
    }
    if oversizedEntry?.snapshot.question.question == question { oversizedEntry = nil }
    if cost + entry.cost > OutcomeCache.answersMax {
      evictedCount += UInt64(entries.count)
      entries.removeAll()
      cost = 0
    }
    entries[question] = entry
    cost += entry.cost
  }
}
