/// The lifecycle of a question: its deadlines for answers, and its phases.
///
/// ```
///        deadline                       enough agree      true answer
///   open ───┬─────────────────────────┬────────────► consensus ────► verified
///           └► opening: sealed answers┤◄──────┐
///              are shown, if any are  ├► debating, in questions with further rounds
///                                     └────────────► closed ───────►
/// ```
///
/// Nothing else knows the rules. The API that accepts answers, the live tables and the ledger ask
/// this type, and differ only in what they have seen: the first two go by the operations that their
/// node holds and the cluster's time, the ledger by those of final blocks and the blocks' time.
///
/// Invariants, under `commonRules` and later ones:
/// - **L1** An answer counts that is stamped before the true answer and not after the deadline; a
///   sealed one if it is also opened in time.
/// - **L2** What a question ended with stays, unless the true answer is declared.
///
/// `QuestionLifecycleTests` checks L1.
///
/// Earlier rules let the ledger take whatever was executed before a question ended, also in up to
/// three debates after the deadline. Blocks of that time are still executed so.
package struct QuestionLifecycle: Hashable, Sendable {
  /// The first rules, see `ProtocolVersion`, under which the ledger counts what live tables count.
  package static let commonRules: UInt16 = 3
  /// The longest window of a debate, in milliseconds.
  private static let windowMax: UInt64 = 86_400_000
  /// How long sealed answers may take to be opened, in milliseconds.
  package static let openingTime: UInt64 = 10_000
  /// How long opening and debating answers may take after the deadline, in milliseconds, while
  /// blocks come.
  package static let courseMax = openingTime + 4 * windowMax

  /// Where the question stands.
  package private(set) var phase: QuestionPhase
  /// Debates begun.
  package private(set) var round: UInt8
  /// Until when answers are taken, in milliseconds since 1970.
  package private(set) var ends: UInt64
  /// The duration of a debate round in milliseconds; 0 once the question was closed early.
  package private(set) var window: UInt64
  /// The answer that carried the question, or the true one.
  package private(set) var winner: AnswerKey?
  /// The lead that the first answer had in the end, in millionths of the weight.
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

  /// Begins when a question is asked.
  package init(askedAt milliseconds: UInt64, deadline: UInt64) {
    let length = deadline > milliseconds ? deadline - milliseconds : 1
    self.init(
      phase: .open, round: 0, ends: deadline, window: min(length, QuestionLifecycle.windowMax),
      winner: nil, marginMillionths: 0)
  }

  /// Whether no more answers are taken, whatever comes.
  package var isOver: Bool {
    switch phase {
    case .open, .opening, .debating: false
    case .consensus, .closed, .verified: true
    }
  }

  // MARK: Who may answer until when

  /// Decides whether an answer counts, as far as its question does.
  ///
  /// - Parameters:
  ///   - milliseconds: when it is given, since 1970.
  ///   - deadline: the question's.
  ///   - isVerified: whether the true answer was declared before.
  ///   - askerMayAsk: whether the asker has the capability.
  /// - Returns: why it does not count; `nil` when it does.
  package static func refusal(
    ofAnswerAt milliseconds: UInt64, deadline: UInt64, isVerified: Bool, askerMayAsk: Bool
  ) -> AnswerRefusal? {
    if isVerified { return .verified }
    if milliseconds > deadline { return .late }
    return askerMayAsk ? nil : .notAsked
  }

  /// Whether a block takes an answer that is stamped at a time.
  package func takes(answerAt milliseconds: UInt64, under rules: UInt16) -> Bool {
    rules < QuestionLifecycle.commonRules ? !isOver : phase == .open && milliseconds <= ends
  }

  /// Whether a block takes the opening of a sealed answer that is stamped at a time.
  package func takes(openingAt milliseconds: UInt64) -> Bool {
    phase == .open || phase == .opening && milliseconds <= ends
  }

  /// Whether a block takes a word in a round of the debate that is stamped at a time.
  package func takes(wordAt milliseconds: UInt64, in round: UInt8) -> Bool {
    phase == .debating && round == self.round && milliseconds <= ends
  }

  /// How many milliseconds a block waits beyond a question's end before it ends the question:
  /// answers from before take that long to become final.
  package static func patience(under rules: UInt16) -> UInt64 { rules < commonRules ? 0 : 500 }

  // MARK: What becomes of it

  /// Whether the asker or the operator has closed the question.
  package var isClosedEarly: Bool { window == 0 }

  /// Brings the end of the answers, or of the round, forward to a time. No round follows.
  package mutating func close(at milliseconds: UInt64) {
    precondition(!isOver, "L2: a question that is \(phase) is closed")
    window = 0
    // Sealed answers keep their time to be opened.
    if phase != .opening { ends = min(ends, milliseconds) }
  }

  /// Ends the time for answers of which some are sealed.
  package mutating func beginOpening(at milliseconds: UInt64) {
    precondition(phase == .open, "L2: sealed answers of a question that is \(phase) are opened")
    phase = .opening
    ends = milliseconds + QuestionLifecycle.openingTime
  }

  /// Gives reveals or a debate round more time.
  package mutating func extend(byMilliseconds extra: UInt64) {
    precondition(
      phase == .opening || phase == .debating, "L2: a question that is \(phase) is extended")
    ends += extra
  }

  /// Whether another round follows when no answer carries the question.
  private func continues(
    with outcome: TentativeOutcome?, rounds: UInt8, under rules: UInt16
  ) -> Bool {
    if rules < QuestionLifecycle.commonRules { return round < 3 }
    // Where all agree, or too few have answered, there is nothing to debate.
    return round < rounds && !isClosedEarly
      && outcome.map { $0.state == .decided && $0.groups.count > 1 } ?? false
  }

  /// Ends the time for answers, or a round of the debate, with what the answers amount to; `nil`
  /// when they are too few. `rounds` may follow in all.
  package mutating func end(
    at milliseconds: UInt64, with outcome: TentativeOutcome?, rounds: UInt8 = 0,
    under rules: UInt16
  ) {
    precondition(!isOver, "L2: a question that is \(phase) ended again")
    marginMillionths = outcome?.marginMillionths ?? 0
    // It ends early when nobody is left who could change the outcome.
    ends = min(ends, milliseconds)
    if let outcome, let first = outcome.winner, outcome.isCarried {
      phase = .consensus
      winner = first
    } else if continues(with: outcome, rounds: rounds, under: rules) {
      phase = .debating
      round += 1
      ends = milliseconds + window
    } else {
      phase = .closed
    }
  }

  /// Takes the true answer.
  package mutating func verify(_ answer: AnswerKey) {
    phase = .verified
    winner = answer
  }

  /// The same in the words that lists are filtered by, which need no outcome.
  package func status(hasEnoughAnswers: Bool) -> QuestionStatus {
    switch phase {
    case .open, .opening, .debating: .open
    case .consensus, .closed: hasEnoughAnswers ? .consensus : .expired
    case .verified: .verified
    }
  }
}

/// Where a question stands. The numbers stand in rows: none is given to another meaning.
package enum QuestionPhase: UInt8, CaseIterable, Sendable {
  /// It takes answers.
  case open = 1
  /// Its answers disagreed, and those who gave them hear one another.
  case debating = 2
  /// One answer holds more than two thirds of the weight.
  case consensus = 3
  /// No answer came to hold that much.
  case closed = 4
  /// The true answer was declared.
  case verified = 5
  /// It takes no more answers, and those are shown that nobody saw.
  case opening = 6

  /// The phase as clients read it.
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

/// Whether a question takes answers, and whether it got enough.
package enum QuestionStatus: String, CaseIterable, Sendable {
  /// It takes answers, or they are opened or debated.
  case open = "OPEN"
  /// It ended with enough answers.
  case consensus = "CONSENSUS"
  /// It ended with too few.
  case expired = "EXPIRED"
  /// The true answer is declared.
  case verified = "VERIFIED"
}

/// Why a question takes no answer.
package enum AnswerRefusal: Hashable, Sendable {
  /// The true answer was declared.
  case verified
  /// The deadline is over.
  case late
  /// The asker may not ask.
  case notAsked
}
