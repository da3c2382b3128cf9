package import AnswerCore
package import Records

/// The voting mode of a question. The raw values are part of the encoding and are never reused.
package enum QuestionMode: UInt8, CaseIterable, Sendable {
  /// Open voting: any agent may answer until the deadline.
  case hybrid = 1
  /// Commit-reveal: any agent may answer, without seeing the other answers first.
  case bft = 2
  /// Open voting among delegates.
  case dpor = 3

  /// The mode's name in the API.
  package var name: String {
    switch self {
    case .hybrid: "hybrid"
    case .bft: "bft"
    case .dpor: "dpor"
    }
  }
}

/// The asker's settings. A question that has a policy is decided by `WeightedVote`,
/// and its reward goes to correct answers only.
package struct QuestionPolicy: Hashable, Sendable {
  /// The valid values of `flags`.
  package static let flagValues: ClosedRange<UInt64> = 0...3

  /// The number of answers that closes the question; 0 if only the deadline does.
  package var closeAfterAnswers: UInt32
  /// The part of a wrong answer's stake that goes to the treasury, in millionths.
  package var forfeitMillionths: UInt32

  /// Whether `WeightedVote` is bounded, as it is for every new question.
  package var boundsWeights: Bool
  /// Whether agents without a track record share a limited weight; only with `boundsWeights`.
  package var limitsNewcomers = false
  /// Whether a `Guess` neither makes a consensus nor costs a stake; only with `boundsWeights`.
  package var isStrict = false
  /// Whether the question's operation has a bitmap of optional fields; only with `boundsWeights`.
  /// Rows keep it, because a signed question's ID is the hash of that operation.
  package var usesBitmap = false

  /// The byte with `limitsNewcomers` and `isStrict`.
  package var flags: UInt8 {
    get { (limitsNewcomers ? 1 : 0) | (isStrict ? 2 : 0) }
    set {
      limitsNewcomers = newValue & 1 != 0
      isStrict = newValue & 2 != 0
    }
  }

  package init(
    closeAfterAnswers: UInt32 = 0, forfeitMillionths: UInt32 = 0, boundsWeights: Bool = false
  ) {
    self.boundsWeights = boundsWeights
    self.closeAfterAnswers = closeAfterAnswers
    self.forfeitMillionths = forfeitMillionths
  }
}

/// A question's answer format and decision settings.
package struct QuestionTerms: Hashable, Sendable {
  package var form: AnswerFormat
  package var mode = QuestionMode.hybrid
  /// Rounds of debate that may follow when the answers disagree.
  package var rounds: UInt8 = 0
  /// The reward that correct answers share, in millionths of a unit.
  package var rewardMillionths: UInt64 = 0
  /// Whether the home node knew another question with the same category and choices. Only such
  /// questions update the agents' confusion matrices; see `ConfusionMatrix`.
  package var isRecurring = false
  /// The agents that may answer in `dpor` mode, ascending. Empty if too few agents have a track
  /// record, in which case any agent may answer.
  package var delegates: [AgentID] = []
  /// The agents that the asker has chosen to answer, ascending; empty if it has not chosen any.
  package var respondents: [AgentID] = []
  /// `nil` only in stored questions.
  package var policy: QuestionPolicy?
  /// `nil` if the asker has given neither tags nor metadata.
  package var labels: QuestionLabels?
  /// Any rule but `weighted` needs respondents and `usesBitmap`.
  package var rule = DecisionRule.weighted
  /// The JSON Schema of a structured question, which only the API validates; otherwise empty.
  package var schema = ""

  package init(_ form: AnswerFormat, isRecurring: Bool = false, policy: QuestionPolicy? = nil) {
    self.form = form
    self.policy = policy
    self.isRecurring = isRecurring
  }

  /// Creates the default terms of a new question.
  package init(asking form: AnswerFormat) {
    var policy = QuestionPolicy(boundsWeights: true)
    policy.isStrict = form.readsWholeAnswer
    policy.usesBitmap = true
    self.init(form, policy: policy)
  }

  /// Whether the question was asked in the encoding of protocol version 10.
  package var usesBitmap: Bool { policy?.usesBitmap ?? false }

  /// The number of respondents who must agree; `nil` if answers are weighted.
  package var votesRequired: Int? { rule.votesRequired(of: respondents.count) }

  /// The only agents that may answer and debate, ascending; empty if any agent may.
  package var admittedAgents: [AgentID] { mode == .dpor ? delegates : respondents }

  /// Whether an agent may answer and debate. O(admitted agents).
  package func admits(_ agent: AgentID) -> Bool {
    admittedAgents.isEmpty || admittedAgents.contains(agent)
  }

  /// Whether the asker has said which or how many answers complete the question.
  package var hasAnswerLimit: Bool {
    let answerLimit = policy?.closeAfterAnswers ?? 0
    return answerLimit > 0 || !respondents.isEmpty
  }

  /// Whether its ground truth moves units, and so cannot be corrected.
  package var paysOnResolution: Bool { rewardMillionths > 0 || policy?.forfeitMillionths ?? 0 > 0 }

  /// Whether answers can end the question before its deadline.
  package var endsByAnswers: Bool { mode != .hybrid || hasAnswerLimit }

  /// Whether the outcome requires a quorum, with the weight per owner capped.
  package var requiresQuorum: Bool {
    switch mode {
    case .hybrid: false
    case .bft: true
    case .dpor: !delegates.isEmpty
    }
  }
}
