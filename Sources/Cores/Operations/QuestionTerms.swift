package import AnswerCore
package import Records

/// Who answers a question, and how it is decided. The numbers stand in operations: none is given to
/// another meaning.
package enum QuestionMode: UInt8, CaseIterable, Sendable {
  /// Everybody answers openly until the deadline.
  case hybrid = 1
  /// Everybody answers, and nobody sees the others' answers before.
  case bft = 2
  /// Some delegates answer openly.
  case dpor = 3

  /// The mode as clients read it.
  package var name: String {
    switch self {
    case .hybrid: "hybrid"
    case .bft: "bft"
    case .dpor: "dpor"
    }
  }
}

/// The asker's settings since protocol version 7. A question that has a policy is decided by
/// `WeightedVote`, and its reward goes to right answers alone.
package struct QuestionPolicy: Hashable, Sendable {
  /// The first rules under which questions have a policy, can be closed, and have their decision
  /// stored.
  package static let rules = AnswerFormat.lenientVersion

  /// After how many answers it takes no more; 0 when only its deadline ends it.
  package var closeAfterAnswers: UInt32
  /// The part of a wrong answer's stake that goes to the treasury, in millionths.
  package var forfeitMillionths: UInt32

  package init(closeAfterAnswers: UInt32 = 0, forfeitMillionths: UInt32 = 0) {
    self.closeAfterAnswers = closeAfterAnswers
    self.forfeitMillionths = forfeitMillionths
  }
}

/// What a question asks for and how it is decided; questions of earlier rules have no such terms.
package struct QuestionTerms: Hashable, Sendable {
  /// What it asks for.
  package var form: AnswerFormat
  /// Who answers, and how it is decided.
  package var mode = QuestionMode.hybrid
  /// Rounds of debate that may follow when the answers disagree.
  package var rounds: UInt8 = 0
  /// What right answers share, in millionths of a unit.
  package var rewardMillionths: UInt64 = 0
  /// Whether its choices recur: whoever took the question knew another one of its category with the
  /// same list. Only such questions teach what agents confuse, see `ChoiceTable`.
  package var isRecurring = false
  /// Who answers in the mode `dpor`, ascending; nobody while too few agents have a record, and then
  /// everybody may.
  package var delegates: [AgentID] = []
  /// `nil` for a question of rules before `QuestionPolicy.rules`.
  package var policy: QuestionPolicy?

  /// Asks for something, in the way in which every question is decided.
  package init(_ form: AnswerFormat, isRecurring: Bool = false, policy: QuestionPolicy? = nil) {
    self.form = form
    self.policy = policy
    self.isRecurring = isRecurring
  }

  /// Visits the fields in the order of the wire.
  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&form)
    try visitor.visit(&mode)
    try visitor.visit(&rounds, "rounds", OperationLimits.rounds)
    try visitor.visit(&rewardMillionths, "reward", OperationLimits.rewardMillionths)
    try visitor.visit(&isRecurring)
    try visitor.visit(&delegates)
    // The tag of the operation says whether there is one.
    if var given = policy {
      try visitor.visit(
        &given.closeAfterAnswers, "closeAfterAnswers", OperationLimits.closeAfterAnswers)
      try visitor.visit(&given.forfeitMillionths, "forfeit", OperationLimits.forfeitMillionths)
      policy = given
    }
    try visitor.expectFit(self)
  }

  /// Whether the answers are weighed against a quorum and held to what their owners may weigh.
  package var isByQuorum: Bool {
    switch mode {
    case .hybrid: false
    case .bft: true
    case .dpor: !delegates.isEmpty
    }
  }
}
