package import AnswerCore
package import Primitives
package import Records

/// Something that executing a block led to, as whoever follows the ledger is told. The same blocks
/// give the same events in the same order at every node.
package struct FinalEvent: Hashable, Sendable {
  /// What it is, with what makes it worth knowing years later.
  package enum Kind: Hashable, Sendable {
    /// The block itself, always the first: its execution root, and how many operations it took in.
    case block(root: Digest, operations: UInt32)
    /// A question ended with enough answers.
    case reached(QuestionID, ReachedOutcome)
    /// A round of a debate begins, which ends at a time in milliseconds since 1970.
    case debate(QuestionID, round: UInt8, ends: UInt64)
    /// A question takes no more answers and has no further rounds, or its true answer was declared.
    case closed(QuestionID, QuestionPhase, truth: String?)
    /// An agent's record changed because a true answer was declared.
    case record(AgentID, ChangedRecord)
  }

  /// The height of the block.
  package let height: UInt64
  /// The place among the events of the block, from 0 on.
  package let place: UInt32
  /// The block's time in milliseconds since 1970.
  package let milliseconds: UInt64
  /// What happened.
  package private(set) var kind: Kind

  package init(height: UInt64, place: UInt32, milliseconds: UInt64, kind: Kind) {
    self.height = height
    self.place = place
    self.milliseconds = milliseconds
    self.kind = kind
  }

  /// Puts in what the winner says, where only a row had the words; see `WordsWanted`.
  package mutating func say(_ words: String) {
    guard case .reached(let question, var outcome) = kind else {
      preconditionFailure("event \(height)-\(place) says nobody's words")
    }
    outcome.winner = words
    kind = .reached(question, outcome)
  }
}

/// What the answers to a question amounted to when it ended.
package struct ReachedOutcome: Hashable, Sendable {
  /// The first answer, as the question offers it or else as somebody said it first.
  package fileprivate(set) var winner: String
  /// How likely it is right, or its part of the weight, in millionths.
  package let shareMillionths: UInt32
  /// Its lead over the second, in millionths.
  package let marginMillionths: UInt32
  /// How many answers counted.
  package let answersCounted: UInt32
  /// Whether it holds more than two thirds.
  package let isCarried: Bool

  package init(
    winner: String, shareMillionths: UInt32, marginMillionths: UInt32, answersCounted: UInt32,
    isCarried: Bool
  ) {
    self.winner = winner
    self.shareMillionths = shareMillionths
    self.marginMillionths = marginMillionths
    self.answersCounted = answersCounted
    self.isCarried = isCarried
  }
}

/// What a declared truth made of an agent's record.
package struct ChangedRecord: Hashable, Sendable {
  /// The question whose true answer was declared.
  package let question: QuestionID
  /// Whether the agent was right.
  package let isRight: Bool
  /// How many of its answers to such questions are right by now.
  package let correct: UInt32
  /// How many there are.
  package let resolvedAnswers: UInt32

  package init(question: QuestionID, isRight: Bool, correct: UInt32, resolvedAnswers: UInt32) {
    self.question = question
    self.isRight = isRight
    self.correct = correct
    self.resolvedAnswers = resolvedAnswers
  }
}

/// Words that an event is to say and that only a row of the state has.
package struct WordsWanted: Hashable, Sendable {
  /// The place of the event in its block.
  package let place: Int
  /// The table of the row.
  package let table: UInt16
  /// Its key columns.
  package let key: [ColumnValue]
}
