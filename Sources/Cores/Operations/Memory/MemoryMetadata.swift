package import Primitives
package import Records

/// What is remembered.
package enum MemoryForm: UInt8, CaseIterable, Sendable {
  /// What an agent did about a task, and how that went.
  case episode = 1
  /// How something is done.
  case skill = 2
  /// What is so.
  case fact = 3
  /// What happened.
  case event = 4
  /// What agents conclude, and others may stand by.
  case insight = 5
  /// A part of a panel's prompt or draft. It is not indexed, and only its consultation shows it.
  case transcript = 6
}

/// A memory without its text, which is kept encrypted by the holders of its space.
package struct MemoryMetadata: OperationBody {
  /// Who remembers.
  package var agent = AgentID(high: 0, low: 0)
  /// Where.
  package var space = SpaceID(high: 0, low: 0)
  /// The memory's name.
  package var memory = MemoryID(high: 0, low: 0)
  /// What it is.
  package var form = MemoryForm.fact
  /// Until when it lasts, in milliseconds since 1970; 0: for ever.
  package var expiresMilliseconds: UInt64 = 0
  /// Memories that it takes the place of, ascending.
  package var replaced: [MemoryID] = []
  /// The digest of the text as it is kept.
  package var digest = Digest.zero
  /// The bytes of that.
  package var byteCount: UInt32 = 0
  /// Whether it replaces only memories of its own agent. Any card but one of the space's owner is
  /// restricted, from protocol version 7.
  package var isRestricted = false

  /// The first protocol version with restricted cards, removed links, keys and metadata.
  package static let keyRules: UInt16 = 7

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
    OperationHeader(
      tag: isRestricted ? 51 : 14,
      rules: isRestricted || form == .transcript ? Self.keyRules : MemoryOperation.rules,
      author: agent)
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

/// An agent stands by an insight, or no longer does.
package struct InsightSupport: OperationBody {
  /// The agent.
  package var agent = AgentID(high: 0, low: 0)
  /// The insight's space.
  package var space = SpaceID(high: 0, low: 0)
  /// The insight.
  package var memory = MemoryID(high: 0, low: 0)
  /// Whether the agent stands by it.
  package var isSupporting = true

  init() {}

  package init(agent: AgentID, space: SpaceID, memory: MemoryID, isSupporting: Bool) {
    self.agent = agent
    self.space = space
    self.memory = memory
    self.isSupporting = isSupporting
  }

  var header: OperationHeader {
    OperationHeader(tag: 23, rules: MemoryOperation.rules, author: agent)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
    try visitor.visit(&space)
    try visitor.visit(&memory)
    try visitor.visit(&isSupporting)
  }
}
