package import Primitives
package import Records

/// The identifier kind of `CountRequestID`.
package enum CountRequestKind: Sendable {}

/// The idempotency key of a use or observation, the same in every retry.
package typealias CountRequestID = Identifier<CountRequestKind>

/// A number from -1 to 1 in millionths, offset so that it is encoded unsigned.
package struct SignedFraction: Hashable, Sendable {
  static let range: ClosedRange<UInt64> = 0...2_000_000

  var shifted: UInt64

  /// Creates a value from millionths between -1,000,000 and 1,000,000.
  package init(_ millionths: Int64) {
    precondition((-1_000_000...1_000_000).contains(millionths), "\(millionths) millionths")
    shifted = UInt64(millionths + 1_000_000)
  }

  /// The number in millionths; the value must have been validated.
  package var millionths: Int64 { Int64(shifted) - 1_000_000 }
}

/// One use of a memory, with its result. Uses accumulate; a retried one counts once.
package struct MemoryUse: OperationBody {
  package var agent = AgentID(high: 0, low: 0)
  /// The memory's space.
  package var space = SpaceID(high: 0, low: 0)
  package var memory = MemoryID(high: 0, low: 0)
  /// The idempotency key.
  package var request = CountRequestID(high: 0, low: 0)
  /// Whether it helped.
  package var isSuccess = false
  package var reward = SignedFraction(0)
  /// The latency of the use.
  package var milliseconds: UInt64 = 0
  /// The LLM tokens consumed.
  package var tokens: UInt64 = 0

  init() {}

  package init(
    agent: AgentID, space: SpaceID, memory: MemoryID, request: CountRequestID, isSuccess: Bool,
    reward: SignedFraction, milliseconds: UInt64, tokens: UInt64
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
    OperationHeader(tag: 15, author: agent)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
    try visitor.visit(&space)
    try visitor.visit(&memory)
    try visitor.visit(&request)
    try visitor.visit(&isSuccess)
    try visitor.visit(&reward.shifted, "reward", SignedFraction.range)
    try visitor.visit(&milliseconds, "latency", OperationLimits.usageAmount)
    try visitor.visit(&tokens, "tokens", OperationLimits.usageAmount)
  }
}

/// An agent's claim of a directed relation between two memories.
package struct MemoryLink: OperationBody {
  /// The claiming agent.
  package var agent = AgentID(high: 0, low: 0)
  /// The space of both memories.
  package var space = SpaceID(high: 0, low: 0)
  package var source = MemoryID(high: 0, low: 0)
  package var target = MemoryID(high: 0, low: 0)
  /// The relation's name, such as `causes`.
  package var relation = ""
  /// The claimed improvement in outcome with the source, compared to without it.
  package var uplift = SignedFraction(0)
  package var confidenceMillionths: UInt32 = 0
  /// The memory that justifies the link, if any.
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
      uplift: SignedFraction(0), confidenceMillionths: 0, reason: nil)
    isRemoved = true
  }

  package init(
    agent: AgentID, space: SpaceID, source: MemoryID, target: MemoryID, relation: String,
    uplift: SignedFraction, confidenceMillionths: UInt32, reason: MemoryID?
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
    OperationHeader(tag: isRemoved ? 52 : 16, author: agent)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
    try visitor.visit(&space)
    try visitor.visit(&source)
    try visitor.visit(&target)
    try visitor.visit(&relation, "relation", TextRule(OperationLimits.relation, .word))
    guard !isRemoved else { return }
    try visitor.visit(&uplift.shifted, "uplift", SignedFraction.range)
    try visitor.visit(&confidenceMillionths, "confidence", OperationLimits.confidenceMillionths)
    try visitor.visit(&reason)
  }
}

/// An outcome observed with or without a memory. Many observations estimate the memory's uplift.
package struct MemoryObservation: OperationBody {
  package var agent = AgentID(high: 0, low: 0)
  /// The space of both memories.
  package var space = SpaceID(high: 0, low: 0)
  /// The memory that was present or absent.
  package var source = MemoryID(high: 0, low: 0)
  /// The memory that it is expected to lead to.
  package var target = MemoryID(high: 0, low: 0)
  /// The idempotency key.
  package var request = CountRequestID(high: 0, low: 0)
  package var isSourcePresent = false
  package var outcome = SignedFraction(0)

  init() {}

  package init(
    agent: AgentID, space: SpaceID, source: MemoryID, target: MemoryID, request: CountRequestID,
    isSourcePresent: Bool, outcome: SignedFraction
  ) {
    self.agent = agent
    self.space = space
    self.source = source
    self.target = target
    self.request = request
    self.isSourcePresent = isSourcePresent
    self.outcome = outcome
  }

  var header: OperationHeader {
    OperationHeader(tag: 17, author: agent)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
    try visitor.visit(&space)
    try visitor.visit(&source)
    try visitor.visit(&target)
    try visitor.visit(&request)
    try visitor.visit(&isSourcePresent)
    try visitor.visit(&outcome.shifted, "outcome", SignedFraction.range)
  }
}
