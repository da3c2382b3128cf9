internal import Primitives
package import Records

/// Tells readers which questions have refused operations, where the ledger's index does not. It is
/// derived at each node, and affects no row.
package struct RefusalLog: Sendable {
  private static let recentMax = 4_096

  /// The number of changes since the ledger was opened.
  package private(set) var position = 0
  /// The questions with a refusal from before `Ledger.refusalIndexSchema` existed.
  private var unindexed = ChunkedMap<QuestionID, Void>()
  /// The question of each recent change, by its position.
  private var recent = ChunkedMap<Int, QuestionID>()

  /// The questions with a refusal that the index lacks. Some may have expired.
  package var unindexedQuestions: [QuestionID] { unindexed.map(\.key) }

  /// Whether a question has a refusal that the index lacks.
  package func isUnindexed(_ question: QuestionID) -> Bool { unindexed.contains(question) }

  /// Returns the questions that have gained or lost a refusal since a position; `nil` if that is
  /// too long ago.
  package func changes(since earlier: Int) -> [QuestionID]? {
    guard earlier <= position, position - earlier <= Self.recentMax else { return nil }
    return (earlier..<position).compactMap { recent[$0] }
  }

  mutating func recordRefusal(about question: QuestionID, isIndexed: Bool) {
    if !isIndexed { unindexed[question] = () }
    recordChange(of: question)
  }

  mutating func recordRemoval(of question: QuestionID) {
    unindexed[question] = nil
    recordChange(of: question)
  }

  /// Only the end of such a question shows which of its rows were refused.
  mutating func recordEnd(of question: QuestionID) {
    if isUnindexed(question) { recordChange(of: question) }
  }

  private mutating func recordChange(of question: QuestionID) {
    recent[position] = question
    recent[position - Self.recentMax] = nil
    position += 1
  }
}
