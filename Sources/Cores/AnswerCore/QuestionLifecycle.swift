/// The lifecycle of a question: its answer deadlines and phases.
///
/// ```
///        deadline                       supermajority     ground truth
///   open ───┬─────────────────────────┬────────────► consensus ────► verified
///           └► opening: any committed ┤◄──────┐
///              answers are revealed   ├► debating, in questions with further rounds
///                                     └────────────► closed ───────►
/// ```
///
/// Only this type implements these rules. The answer API, the live tables and the ledger all use it
/// and differ only in their inputs: the first two use their node's operations and cluster time, the
/// ledger uses the operations of final blocks and block time. Only the ledger ends a question.
///
/// Invariants, except in blocks that `debatesAutomatically(under:)`:
/// - **L1** An answer counts if it is stamped before the ground truth and not after the deadline; a
///   committed answer must also be revealed in time.
/// - **L2** The result of an ended question changes only when ground truth is declared.
///
/// `QuestionLifecycleTests` checks L1.
package struct QuestionLifecycle: Hashable, Sendable {
  /// The maximum duration of a debate round, in milliseconds.
  private static let windowMax: UInt64 = 86_400_000
  /// The time allowed for revealing committed answers, in milliseconds.
  package static let revealTimeout: UInt64 = 10_000
  /// The delay in milliseconds between a question's deadline and the block that ends it, which lets
  /// timely answers become final.
  package static let gracePeriod: UInt64 = 500

  package private(set) var phase: QuestionPhase
  /// The number of debate rounds started.
  package private(set) var round: UInt8
  /// The deadline of the current phase, in Unix milliseconds.
  package private(set) var ends: UInt64
  /// The duration of a debate round in milliseconds; 0 once the question was closed early.
  package private(set) var window: UInt64
  /// The consensus answer, or the ground truth.
  package private(set) var winner: AnswerKey?
  /// The final lead of the top answer, in millionths of the total weight.
  package private(set) var marginMillionths: UInt32

  package init(
    phase: QuestionPhase, round: UInt8, ends: UInt64, window: UInt64, winner: AnswerKey?,
    marginMillionths: UInt32
  ) {
    self.phase = phase
    self.round = round
    self.ends = ends
    self.window = window
    self.winner = winner
    self.marginMillionths = marginMillionths
  }

  /// Creates the lifecycle of a newly asked question.
  package init(askedAt milliseconds: UInt64, deadline: UInt64) {
    let length = deadline > milliseconds ? deadline - milliseconds : 1
    self.init(
      phase: .open, round: 0, ends: deadline, window: min(length, QuestionLifecycle.windowMax),
      winner: nil, marginMillionths: 0)
  }

  /// Whether the question has permanently stopped accepting answers.
  package var isOver: Bool {
    switch phase {
    case .open, .opening, .debating: false
    case .consensus, .closed, .verified: true
    }
  }

  // MARK: Admission

  /// Checks an answer against the state of its question.
  ///
  /// - Parameters:
  ///   - milliseconds: the answer's Unix time.
  ///   - deadline: the question's deadline.
  ///   - isVerified: whether ground truth was declared before the answer.
  ///   - askerMayAsk: whether the asker has the `ask` capability.
  /// - Returns: the reason that the answer does not count; `nil` if it counts.
  package static func refusal(
    ofAnswerAt milliseconds: UInt64, deadline: UInt64, isVerified: Bool, askerMayAsk: Bool
  ) -> AnswerRefusal? {
    if isVerified { return .verified }
    if milliseconds > deadline { return .late }
    return askerMayAsk ? nil : .notAsked
  }

  /// Whether a block accepts an answer with this timestamp.
  package func accepts(answerAt milliseconds: UInt64, under version: UInt16) -> Bool {
    QuestionLifecycle.debatesAutomatically(under: version)
      ? !isOver : phase == .open && milliseconds <= ends
  }

  /// Whether a block accepts a reveal with this timestamp.
  package func accepts(openingAt milliseconds: UInt64) -> Bool {
    phase == .open || phase == .opening && milliseconds <= ends
  }

  /// Whether a block accepts a debate message with this timestamp and round.
  package func accepts(messageAt milliseconds: UInt64, in round: UInt8) -> Bool {
    phase == .debating && round == self.round && milliseconds <= ends
  }

  // MARK: Transitions

  /// Whether the asker or the operator has closed the question.
  package var isClosedEarly: Bool { window == 0 }

  /// Ends the answer phase or debate round early. No further round follows.
  package mutating func close(at milliseconds: UInt64) {
    precondition(!isOver, "L2: a question that is \(phase) is closed")
    window = 0
    // Committed answers keep their full reveal window.
    if phase != .opening { ends = min(ends, milliseconds) }
  }

  /// Ends the answer phase and starts the reveal phase.
  package mutating func beginOpening(at milliseconds: UInt64) {
    precondition(phase == .open, "L2: sealed answers of a question that is \(phase) are opened")
    phase = .opening
    ends = milliseconds + QuestionLifecycle.revealTimeout
  }

  /// Extends the reveal phase or debate round.
  package mutating func extend(byMilliseconds extra: UInt64) {
    precondition(
      phase == .opening || phase == .debating, "L2: a question that is \(phase) is extended")
    ends += extra
  }

  /// Whether another round follows if no answer has a supermajority.
  private func continues(
    with outcome: TentativeOutcome?, rounds: UInt8, under version: UInt16
  ) -> Bool {
    if QuestionLifecycle.debatesAutomatically(under: version) { return hasAutomaticRoundLeft }
    // There is nothing to debate if the answers are unanimous or too few.
    return round < rounds && !isClosedEarly
      && outcome.map { $0.state == .decided && ($0.groups.count > 1 || $0.guessedCount > 0) }
        ?? false
  }

  /// Ends the answer phase or a debate round. `outcome` is `nil` if there are too few answers;
  /// `rounds` is the maximum number of debate rounds.
  package mutating func end(
    at milliseconds: UInt64, with outcome: TentativeOutcome?, rounds: UInt8 = 0,
    under version: UInt16
  ) {
    precondition(!isOver, "L2: a question that is \(phase) ended again")
    marginMillionths = outcome?.marginMillionths ?? 0
    // A question ends early when no remaining agent could change the outcome.
    ends = min(ends, milliseconds)
    if let outcome, let topAnswer = outcome.winner, outcome.hasSupermajority {
      phase = .consensus
      winner = topAnswer
    } else if continues(with: outcome, rounds: rounds, under: version) {
      phase = .debating
      round += 1
      ends = milliseconds + window
    } else {
      phase = .closed
    }
  }

  /// Records the ground truth.
  package mutating func verify(_ answer: AnswerKey) {
    phase = .verified
    winner = answer
  }
}

/// The phase of a question. Raw values are persisted and never reused.
package enum QuestionPhase: UInt8, CaseIterable, Sendable {
  /// Accepting answers.
  case open = 1
  /// The answers disagreed, and their agents are exchanging arguments.
  case debating = 2
  /// One answer has met the question's rule.
  case consensus = 3
  /// No answer has met the question's rule.
  case closed = 4
  /// Ground truth was declared.
  case verified = 5
  /// No longer accepting answers; committed answers are being revealed.
  case opening = 6

  /// The phase's name in the API.
  package var name: String {
    switch self {
    case .open: "OPEN"
    case .debating: "DEBATING"
    case .consensus: "CONSENSUS"
    case .closed: "CLOSED"
    case .verified: "VERIFIED"
    case .opening: "OPENING"
    }
  }
}

/// The reason that a question rejects an answer.
package enum AnswerRefusal: Hashable, Sendable {
  /// Ground truth was already declared.
  case verified
  /// The deadline has passed.
  case late
  /// The asker lacks the `ask` capability.
  case notAsked
}
