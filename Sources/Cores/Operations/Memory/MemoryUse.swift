package import Primitives
package import Records

/// The kind of identifier that names a client's request to count something.
package enum CountRequestKind: Sendable {}

/// A client's request to count something, the same in every repetition of it.
package typealias CountRequestID = Identifier<CountRequestKind>

/// A number between -1 and 1 in millionths, as operations have it: moved up, so that it has no
/// sign.
package struct SignedShare: Hashable, Sendable {
  static let range: ClosedRange<UInt64> = 0...2_000_000

  var shifted: UInt64

  /// Takes millionths between -1,000,000 and 1,000,000.
  package init(_ millionths: Int64) {
    precondition((-1_000_000...1_000_000).contains(millionths), "\(millionths) millionths")
    shifted = UInt64(millionths + 1_000_000)
  }

  /// The number in millionths; of one that was checked.
  package var millionths: Int64 { Int64(shifted) - 1_000_000 }
}

/// A memory was used, and this came of it. Uses add up; one that was repeated counts once.
package struct MemoryUse: OperationBody {
  /// Who used it.
  package var agent = AgentID(high: 0, low: 0)
  /// The memory's space.
  package var space = SpaceID(high: 0, low: 0)
  /// The memory.
  package var memory = MemoryID(high: 0, low: 0)
  /// The request to count it.
  package var request = CountRequestID(high: 0, low: 0)
  /// Whether it helped.
  package var isSuccess = false
  /// What came of it.
  package var reward = SignedShare(0)
  /// How long it took, in milliseconds.
  package var milliseconds: UInt64 = 0
  /// How many tokens of a model it took.
  package var tokens: UInt64 = 0

  init() {}

  package init(
    agent: AgentID, space: SpaceID, memory: MemoryID, request: CountRequestID, isSuccess: Bool,
    reward: SignedShare, milliseconds: UInt64, tokens: UInt64
  ) {
    self.agent = agent
    self.space = space
    self.memory = memory
    self.request = request
    self.isSuccess = isSuccess
    self.reward = reward
    self.milliseconds = milliseconds
    self.tokens = tokens
  }

  var header: OperationHeader {
    OperationHeader(tag: 15, rules: MemoryOperation.rules, author: agent)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
    try visitor.visit(&space)
    try visitor.visit(&memory)
    try visitor.visit(&request)
    try visitor.visit(&isSuccess)
    try visitor.visit(&reward.shifted, "reward", SignedShare.range)
    try visitor.visit(&milliseconds, "latency", OperationLimits.countedMax)
    try visitor.visit(&tokens, "tokens", OperationLimits.countedMax)
  }
}

/// A memory is said to lead to another one.
package struct MemoryLink: OperationBody {
  /// Who says so.
  package var agent = AgentID(high: 0, low: 0)
  /// The space of both.
  package var space = SpaceID(high: 0, low: 0)
  /// Where it begins.
  package var source = MemoryID(high: 0, low: 0)
  /// Where it leads.
  package var target = MemoryID(high: 0, low: 0)
  /// How: a word such as `causes`.
  package var relation = ""
  /// How much better it is said to go with the first than without it.
  package var uplift = SignedShare(0)
  /// How sure the agent is, in millionths.
  package var confidenceMillionths: UInt32 = 0
  /// The memory that says why, if there is one.
  package var reason: MemoryID?
  /// Whether the agent withdraws its claim; only the ends and the relation count then.
  package private(set) var isRemoved = false

  init(isRemoved: Bool = false) { self.isRemoved = isRemoved }

  /// Withdraws an agent's claim of a link.
  package init(
    removing relation: String, agent: AgentID, space: SpaceID, source: MemoryID, target: MemoryID
  ) {
    self.init(
      agent: agent, space: space, source: source, target: target, relation: relation,
      uplift: SignedShare(0), confidenceMillionths: 0, reason: nil)
    isRemoved = true
  }

  package init(
    agent: AgentID, space: SpaceID, source: MemoryID, target: MemoryID, relation: String,
    uplift: SignedShare, confidenceMillionths: UInt32, reason: MemoryID?
  ) {
    self.agent = agent
    self.space = space
    self.source = source
    self.target = target
    self.relation = relation
    self.uplift = uplift
    self.confidenceMillionths = confidenceMillionths
    self.reason = reason
  }

  var header: OperationHeader {
    OperationHeader(
      tag: isRemoved ? 52 : 16, rules: isRemoved ? MemoryMetadata.keyRules : MemoryOperation.rules,
      author: agent)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
    try visitor.visit(&space)
    try visitor.visit(&source)
    try visitor.visit(&target)
    try visitor.visit(&relation, "relation", TextRule(OperationLimits.relation, .word))
    guard !isRemoved else { return }
    try visitor.visit(&uplift.shifted, "uplift", SignedShare.range)
    try visitor.visit(&confidenceMillionths, "confidence", OperationLimits.confidenceMillionths)
    try visitor.visit(&reason)
  }
}

/// What came of something with one memory at hand, or without it: from many of these it is computed
/// how much a memory helps.
package struct MemoryObservation: OperationBody {
  /// Who observed it.
  package var agent = AgentID(high: 0, low: 0)
  /// The space of both memories.
  package var space = SpaceID(high: 0, low: 0)
  /// What was there, or was not.
  package var source = MemoryID(high: 0, low: 0)
  /// What it was to lead to.
  package var target = MemoryID(high: 0, low: 0)
  /// The request to count it.
  package var request = CountRequestID(high: 0, low: 0)
  /// Whether it was there.
  package var isWith = false
  /// What came of it.
  package var outcome = SignedShare(0)

  init() {}

  package init(
    agent: AgentID, space: SpaceID, source: MemoryID, target: MemoryID, request: CountRequestID,
    isWith: Bool, outcome: SignedShare
  ) {
    self.agent = agent
    self.space = space
    self.source = source
    self.target = target
    self.request = request
    self.isWith = isWith
    self.outcome = outcome
  }

  var header: OperationHeader {
    OperationHeader(tag: 17, rules: MemoryOperation.rules, author: agent)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
    try visitor.visit(&space)
    try visitor.visit(&source)
    try visitor.visit(&target)
    try visitor.visit(&request)
    try visitor.visit(&isWith)
    try visitor.visit(&outcome.shifted, "outcome", SignedShare.range)
  }
}
