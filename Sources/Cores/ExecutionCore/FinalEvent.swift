package import AnswerCore
package import Operations
package import Primitives
package import Records

/// An event that executing a block emits to ledger subscribers. The same blocks produce the same
/// events in the same order on every node.
package struct FinalEvent: Hashable, Sendable {
  /// The event's type, with a self-contained payload.
  package enum Kind: Hashable, Sendable {
    /// The first event of every block: its execution root and number of operations.
    case block(root: Digest, operations: UInt32)
    /// A question ended with enough answers.
    case reached(QuestionID, ReachedOutcome)
    /// A round of a debate begins, which ends at a time in milliseconds since 1970.
    case debate(QuestionID, round: UInt8, ends: UInt64)
    /// A question accepts no more answers and has no further rounds, or its ground truth was
    /// declared.
    case closed(QuestionID, QuestionPhase, truth: String?)
    /// Ground truth changed an agent's track record.
    case record(AgentID, ChangedRecord)
  }

  /// The height of the block.
  package let height: UInt64
  /// The zero-based index among the block's events.
  package let index: UInt32
  /// The block's time in milliseconds since 1970.
  package let milliseconds: UInt64
  package private(set) var kind: Kind

  package init(height: UInt64, index: UInt32, milliseconds: UInt64, kind: Kind) {
    self.height = height
    self.index = index
    self.milliseconds = milliseconds
    self.kind = kind
  }

  /// The owner of its text; `nil` if it has none.
  package var textOwner: TextOwner? {
    switch kind {
    case .reached(let question, let outcome): TextOwner(question: question, author: outcome.author)
    case .closed(let question, _, let truth): truth.map { _ in TextOwner(question: question) }
    case .block, .debate, .record: nil
    }
  }

  /// Fills in the winning answer's text after it was read from a row; see `TextLookup`.
  /// With a `valueForm`, the text is the value too.
  package mutating func setWinner(
    _ text: String, by author: TextOwner.Author, valueForm: AnswerFormat? = nil
  ) {
    guard case .reached(let question, var outcome) = kind else {
      preconditionFailure("event \(height)-\(index) has no author")
    }
    outcome.winner = text
    outcome.author = author
    if let value = valueForm?.typedText(of: text) { outcome.value = value }
    kind = .reached(question, outcome)
  }
}

/// A question's outcome when it ended.
package struct ReachedOutcome: Hashable, Sendable {
  /// The winning answer, worded as in the question's choices, or else as first submitted.
  package fileprivate(set) var winner: String
  /// The agent whose wording that is.
  package internal(set) var author = TextOwner.Author.nobody
  /// The winner's probability or share of the weight, in millionths.
  package let shareMillionths: UInt32
  /// The lead over the runner-up, in millionths.
  package let marginMillionths: UInt32
  package let answersCounted: UInt32
  /// Whether the winner has met the question's rule.
  package let hasSupermajority: Bool
  /// The decided value as typed JSON, without the free text of fields; empty if there is none.
  package internal(set) var value: String

  package init(
    winner: String, shareMillionths: UInt32, marginMillionths: UInt32, answersCounted: UInt32,
    hasSupermajority: Bool, value: String = ""
  ) {
    self.winner = winner
    self.shareMillionths = shareMillionths
    self.marginMillionths = marginMillionths
    self.answersCounted = answersCounted
    self.hasSupermajority = hasSupermajority
    self.value = value
  }
}

/// An agent's track record after a question was resolved.
package struct ChangedRecord: Hashable, Sendable {
  /// The resolved question.
  package let question: QuestionID
  package let isCorrect: Bool
  /// The agent's total of correct answers to resolved questions.
  package let correct: UInt32
  /// The agent's total of answers to resolved questions.
  package let resolvedAnswers: UInt32

  package init(question: QuestionID, isCorrect: Bool, correct: UInt32, resolvedAnswers: UInt32) {
    self.question = question
    self.isCorrect = isCorrect
    self.correct = correct
    self.resolvedAnswers = resolvedAnswers
  }
}

/// A reference to the row that holds a text which an event still needs.
package struct TextLookup: Hashable, Sendable {
  /// The index of the event in its block.
  package let index: Int
  /// The table of the row.
  package let table: UInt16
  /// Its key columns.
  package let key: [ColumnValue]
  /// The form by which the text yields the event's value; `nil` if the event needs none.
  package let valueForm: AnswerFormat?
}
