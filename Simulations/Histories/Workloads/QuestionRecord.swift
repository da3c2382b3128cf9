/// The history of one question of a scenario, as its clients saw it. Instants are in nanoseconds.
package struct QuestionRecord: Sendable {
  /// The status of one answer.
  package struct Answer: Sendable {
    /// Whether a node has stored it.
    package var isWritten = false
    /// Whether it was acknowledged at `quorum` before the deadline.
    package var isTimely = false
    /// Whether it is part of the settled outcome.
    package var isCounted = false
  }

  /// The outcome of a question without consensus.
  package static let noWinner = "no consensus"

  package let deadline: UInt64
  package var answers: [Answer]
  /// The outcomes that nodes reported just after the deadline.
  package var tentativeOutcomes: [String] = []
  /// The final outcome, and when the first node had it.
  package var settlement: (outcome: String, at: UInt64)?

  package init(deadline: UInt64, answerCount: Int) {
    self.deadline = deadline
    answers = Array(repeating: Answer(), count: answerCount)
  }

  /// The stored answers that the settled outcome leaves out.
  package var refused: [Answer] {
    answers.filter { settlement != nil && $0.isWritten && !$0.isCounted }
  }

  /// Whether any tentative outcome differs from the final one.
  package var hasChanged: Bool {
    settlement.map { final in tentativeOutcomes.contains { $0 != final.outcome } } ?? false
  }

  /// The time from the deadline to the settlement.
  package var delay: UInt64? { settlement.map { $0.at - min($0.at, deadline) } }
}
