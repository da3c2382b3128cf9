internal import AnswerCore
internal import Operations
package import Merkle
internal import Primitives
package import Records

/// What the ledger mints and allows, in millionths of a unit.
package enum ExecutionLimits {
  /// What a registered agent is given.
  package static let grantMillionths: Int64 = 1_000_000_000
  /// What a validator puts up.
  package static let bondMillionths: Int64 = 10_000_000_000
  /// Questions and answers to them after which a block closes no more questions.
  package static let closingMax = 16_384
  /// Validators below which none leaves.
  package static let validatorsMin = 4
}

/// What an agent has, and what its answers were worth.
package struct Account: Hashable, Sendable {
  /// The agent.
  package let agent: AgentID
  /// Millionths that it may stake.
  package internal(set) var available: Int64 = 0
  /// Millionths at stake.
  package internal(set) var locked: Int64 = 0
  /// Right answers to verified questions, in 65,536ths; under rules 1 and 2 decayed evidence.
  package internal(set) var right: Int64 = 0
  /// Wrong answers to verified questions, in the same way.
  package internal(set) var wrong: Int64 = 0
  /// The agent's accepted operations.
  package internal(set) var stream = MountainRange()
  /// Whether its row is to be written at the end of the block.
  var isTouched = false
}

/// An answer that was executed.
struct AcceptedAnswer: Hashable, Sendable {
  let agent: AgentID
  /// What it says; its seal while nobody sees that.
  var key: AnswerKey
  let stake: Int64
}

/// A question as the blocks see it.
struct QuestionState: Hashable, Sendable {
  let question: QuestionID
  var life: QuestionLifecycle
  /// The accepted answers in the order of execution, or in any if it `hasPolicy`; none at rest.
  var answers: [AcceptedAnswer] = []
  /// Whether only storage has the answers.
  var isEvicted = false
  /// Whether it has a policy. Its answers then have no stake row unless they stake something, and
  /// no place in the order of execution.
  var hasPolicy = false
  /// Whether answers can end it before its deadline.
  var endsByAnswers = false

  mutating func adopt(_ terms: QuestionTerms?) {
    hasPolicy = terms?.policy != nil
    endsByAnswers =
      terms.map { $0.mode != .hybrid || $0.policy?.closeAfterAnswers ?? 0 > 0 } ?? false
  }

  func hasStakeRow(_ answer: AcceptedAnswer) -> Bool { !hasPolicy || answer.stake > 0 }

  /// The rows of its answers and their stakes.
  var answerRowCount: Int { answers.count + answers.count(where: hasStakeRow) }
}

/// When a question is due.
struct Due: Hashable, Comparable, Sendable {
  let time: UInt64
  let question: QuestionID

  static func < (left: Due, right: Due) -> Bool {
    left.time != right.time ? left.time < right.time : left.question < right.question
  }
}

/// What a validator is to the chain.
package enum ValidatorStatus: UInt8, CaseIterable, Sendable {
  /// It votes.
  case active = 1
  /// It lied and leaves as soon as it can.
  case jailed = 2
  /// It votes no more.
  case left = 3
  /// It becomes one when an epoch ends.
  case joining = 4
  /// It leaves when an epoch ends.
  case leaving = 5
}

/// The first height of an epoch whose block changes the validators or the rules.
package struct ChangeHeight: Hashable, Sendable {
  /// The epoch.
  package let epoch: UInt64
  /// The height.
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
