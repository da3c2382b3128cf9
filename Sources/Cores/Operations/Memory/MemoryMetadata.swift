package import Primitives
package import Records

/// The kind of a memory.
package enum MemoryForm: UInt8, CaseIterable, Sendable {
  /// An agent's attempt at a task, with its result.
  case episode = 1
  /// A reusable procedure.
  case skill = 2
  /// A statement of fact.
  case fact = 3
  /// A record of an occurrence.
  case event = 4
  /// A conclusion that other agents can endorse.
  case insight = 5
  /// A part of a panel's prompt or draft. It is not indexed, and only its consultation shows it.
  case transcript = 6
}

/// A card: a memory without its content, which the replicas of its space store encrypted.
package struct MemoryMetadata: OperationBody {
  /// The author.
  package var agent = AgentID(high: 0, low: 0)
  package var space = SpaceID(high: 0, low: 0)
  package var memory = MemoryID(high: 0, low: 0)
  package var form = MemoryForm.fact
  /// The expiry time in Unix milliseconds; 0 means never.
  package var expiresMilliseconds: UInt64 = 0
  /// The memories that it replaces, ascending.
  package var replaced: [MemoryID] = []
  /// The digest of the stored content.
  package var digest = Digest.zero
  /// The size of the stored content.
  package var byteCount: UInt32 = 0
  /// Whether the card can replace only its author's memories. A new card is restricted unless its
  /// author owns the space.
  package var isRestricted = false

  init(isRestricted: Bool = false) { self.isRestricted = isRestricted }

  package init(
    agent: AgentID, space: SpaceID, memory: MemoryID, form: MemoryForm,
    expiresMilliseconds: UInt64 = 0, replaced: [MemoryID] = [], digest: Digest, byteCount: UInt32
  ) {
    self.agent = agent
    self.space = space
    self.memory = memory
    self.form = form
    self.expiresMilliseconds = expiresMilliseconds
    self.replaced = replaced
    self.digest = digest
    self.byteCount = byteCount
  }

  var header: OperationHeader {
    OperationHeader(tag: isRestricted ? 51 : 14, author: agent)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
    try visitor.visit(&space)
    try visitor.visit(&memory)
    try visitor.visit(&form)
    try visitor.visit(&expiresMilliseconds, "expires", OperationLimits.expiresMilliseconds)
    try visitor.visit(replaced: &replaced)
    try visitor.visit(&digest)
    try visitor.visit(&byteCount, "byteCount", OperationLimits.memoryBytes)
  }
}

/// An agent's endorsement of an insight, or its withdrawal.
package struct InsightSupport: OperationBody {
  package var agent = AgentID(high: 0, low: 0)
  /// The insight's space.
  package var space = SpaceID(high: 0, low: 0)
  /// The insight.
  package var memory = MemoryID(high: 0, low: 0)
  /// False to withdraw the endorsement.
  package var isSupporting = true

  init() {}

  package init(agent: AgentID, space: SpaceID, memory: MemoryID, isSupporting: Bool) {
    self.agent = agent
    self.space = space
    self.memory = memory
    self.isSupporting = isSupporting
  }

  var header: OperationHeader {
    OperationHeader(tag: 23, author: agent)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
    try visitor.visit(&space)
    try visitor.visit(&memory)
    try visitor.visit(&isSupporting)
  }
}
