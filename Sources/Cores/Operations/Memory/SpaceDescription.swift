package import Primitives
package import Records

/// The agents that may read a space.
package enum SpaceReaders: UInt8, CaseIterable, Sendable {
  /// Its owner alone.
  case owner = 1
  /// Its owner and the agents that the owner admits.
  case admitted = 2
  /// Every registered agent, who may also write to it.
  case swarm = 3
}

/// An agent's access to another agent's space.
package enum SpaceRight: UInt8, CaseIterable, Comparable, Sendable {
  /// No access.
  case nothing = 0
  /// Read.
  case read = 1
  /// Read and write.
  case write = 2

  package static func < (left: SpaceRight, right: SpaceRight) -> Bool {
    left.rawValue < right.rawValue
  }
}

/// The creation or update of a space.
package struct SpaceDescription: OperationBody {
  /// The author; the first agent to describe a space owns it.
  package var agent = AgentID(high: 0, low: 0)
  package var space = SpaceID(high: 0, low: 0)
  /// The display name: 1 to 64 characters.
  package var name = ""
  package var readers = SpaceReaders.owner
  /// The label that its replicas must have; empty for any node.
  package var label = ""
  /// The replication factor; 0 uses the cluster's default.
  package var replicas: UInt8 = 0
  /// The default TTL of its memories; 0 means no expiry.
  package var lifetimeSeconds: UInt64 = 0
  /// The public key to which content is encrypted for the replicas.
  package var key = Digest.zero

  init() {}

  package init(
    agent: AgentID, space: SpaceID, name: String, readers: SpaceReaders, label: String = "",
    replicas: UInt8 = 0, lifetimeSeconds: UInt64 = 0, key: Digest
  ) {
    self.agent = agent
    self.space = space
    self.name = name
    self.readers = readers
    self.label = label
    self.replicas = replicas
    self.lifetimeSeconds = lifetimeSeconds
    self.key = key
  }

  var header: OperationHeader {
    OperationHeader(tag: 12, author: agent)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
    try visitor.visit(&space)
    try visitor.visit(&name, "name", TextRule(OperationLimits.spaceName))
    try visitor.visit(&readers)
    try visitor.visit(&label, "label", TextRule(OperationLimits.label, .word))
    try visitor.visit(&replicas, "holders", OperationLimits.replicas)
    try visitor.visit(&lifetimeSeconds, "lifetime", OperationLimits.lifetimeSeconds)
    try visitor.visit(&key)
  }
}

/// A change to a space's access list, valid only from its owner.
package struct SpaceAdmission: OperationBody {
  /// The author, which must own the space.
  package var agent = AgentID(high: 0, low: 0)
  package var space = SpaceID(high: 0, low: 0)
  /// The agent whose access changes.
  package var reader = AgentID(high: 0, low: 0)
  package var right = SpaceRight.nothing

  init() {}

  /// Grants or revokes access.
  package init(agent: AgentID, space: SpaceID, reader: AgentID, right: SpaceRight) {
    self.agent = agent
    self.space = space
    self.reader = reader
    self.right = right
  }

  var header: OperationHeader {
    OperationHeader(tag: 13, author: agent)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
    try visitor.visit(&space)
    try visitor.visit(&reader)
    try visitor.visit(&right)
  }
}

/// The deletion of a memory or a whole space.
package struct MemoryDeletion: OperationBody {
  /// The requesting agent.
  package var agent = AgentID(high: 0, low: 0)
  package var space = SpaceID(high: 0, low: 0)
  /// The memory; `nil` for the space and all its memories.
  package var memory: MemoryID?

  init() {}

  /// Deletes a memory or a whole space.
  package init(agent: AgentID, space: SpaceID, memory: MemoryID?) {
    self.agent = agent
    self.space = space
    self.memory = memory
  }

  var header: OperationHeader {
    OperationHeader(tag: 18, author: agent)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
    try visitor.visit(&space)
    try visitor.visit(&memory)
  }
}

/// A confirmation that the writing node has destroyed its keys and content for a space, or never
/// had any.
package struct SpaceErasure: OperationBody {
  package var space = SpaceID(high: 0, low: 0)

  init() {}

  package init(space: SpaceID) {
    self.space = space
  }

  var header: OperationHeader {
    OperationHeader(tag: 20, author: nil)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&space)
  }
}

/// The writing node's placement labels. A space with a label is replicated on the nodes that have
/// it.
package struct NodeLabels: OperationBody {
  /// The space-separated labels; may be empty.
  package var labels = ""

  init() {}

  package init(_ labels: [String]) {
    self.labels = labels.joined(separator: " ")
  }

  package var list: [String] { labels.split(separator: " ").map(String.init) }

  var header: OperationHeader {
    OperationHeader(tag: 19, author: nil)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&labels, "labels", TextRule(OperationLimits.labels))
  }
}
