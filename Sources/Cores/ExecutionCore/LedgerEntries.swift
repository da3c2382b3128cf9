internal import AnswerCore
internal import Operations
package import Merkle
internal import Primitives
package import Records

/// The ledger's amounts, in millionths of a unit, and its limits.
package enum ExecutionLimits {
  /// The initial balance of a registered agent.
  package static let grantMillionths: Int64 = 1_000_000_000
  /// The bond that each validator posts.
  package static let bondMillionths: Int64 = 10_000_000_000
  /// The number of questions and their answers after which a block closes no more questions.
  package static let closingMax = 16_384
  /// The validator count at or below which no validator may leave.
  package static let validatorsMin = 4
}

/// An agent's balance and track record.
package struct Account: Hashable, Sendable {
  package let agent: AgentID
  /// The balance available for staking, in millionths.
  package internal(set) var available: Int64 = 0
  /// The staked balance, in millionths.
  package internal(set) var locked: Int64 = 0
  /// Correct answers to verified questions, in 65,536ths; decayed evidence unless
  /// `Ledger.countsAsLiveTables`.
  package internal(set) var right: Int64 = 0
  /// Wrong answers to verified questions, in the same unit.
  package internal(set) var wrong: Int64 = 0
  /// The agent's accepted operations.
  package internal(set) var stream = MountainRange()
  /// Whether the row must be written at the end of the block.
  var isDirty = false
}

/// An answer that was executed.
struct AcceptedAnswer: Hashable, Sendable {
  let agent: AgentID
  /// The canonical key, or the commitment until the answer is revealed.
  var key: AnswerKey
  let stake: Int64
}

/// A question's state in the ledger.
struct QuestionState: Hashable, Sendable {
  let question: QuestionID
  var lifecycle: QuestionLifecycle
  /// The accepted answers in execution order, or in any order if `hasPolicy`. Empty if evicted.
  var answers: [AcceptedAnswer] = []
  /// Whether the answers are only in storage.
  var isEvicted = false
  /// Whether the question has a policy. Its answers then have no index in execution order, and no
  /// stake row unless they stake something.
  var hasPolicy = false
  /// Whether answers can end it before its deadline.
  var endsByAnswers = false

  mutating func adopt(_ terms: QuestionTerms?) {
    hasPolicy = terms?.policy != nil
    endsByAnswers = terms?.endsByAnswers ?? false
  }

  func hasStakeRow(_ answer: AcceptedAnswer) -> Bool { !hasPolicy || answer.stake > 0 }

  /// The number of answer rows and stake rows.
  var answerRowCount: Int { answers.count + answers.count(where: hasStakeRow) }
}

/// A question and its deadline, ordered by time.
struct QuestionDeadline: Hashable, Comparable, Sendable {
  let time: UInt64
  let question: QuestionID

  static func < (left: QuestionDeadline, right: QuestionDeadline) -> Bool {
    left.time != right.time ? left.time < right.time : left.question < right.question
  }
}

/// A validator's membership status in the chain.
package enum ValidatorStatus: UInt8, CaseIterable, Sendable {
  /// Votes on blocks.
  case active = 1
  /// Equivocated, and is removed as soon as possible.
  case jailed = 2
  /// No longer votes.
  case left = 3
  /// Becomes a validator at the end of an epoch.
  case joining = 4
  /// Leaves at the end of an epoch.
  case leaving = 5
}

/// The first height of an epoch whose block changes the validators or the protocol version.
package struct ChangeHeight: Hashable, Sendable {
  package let epoch: UInt64
  package let height: UInt64

  package init(epoch: UInt64, height: UInt64) {
    self.epoch = epoch
    self.height = height
  }
}

struct ValidatorEntry: Hashable, Sendable {
  var status: ValidatorStatus
  var bond: Int64
}
