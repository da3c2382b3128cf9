package import Primitives
package import Records

/// Who may read a space.
package enum SpaceReaders: UInt8, CaseIterable, Sendable {
  /// Its owner alone.
  case owner = 1
  /// Its owner, and whom it admits.
  case admitted = 2
  /// Every registered agent, who may also write to it.
  case swarm = 3
}

/// What an agent may do in a space of another one.
package enum SpaceRight: UInt8, CaseIterable, Comparable, Sendable {
  /// Nothing.
  case nothing = 0
  /// Read.
  case read = 1
  /// Read and write.
  case write = 2

  package static func < (left: SpaceRight, right: SpaceRight) -> Bool {
    left.rawValue < right.rawValue
  }
}

/// A space, as its owner describes it.
package struct SpaceDescription: OperationBody {
  /// Who describes it: its owner, if nobody did so before.
  package var agent = AgentID(high: 0, low: 0)
  /// The space.
  package var space = SpaceID(high: 0, low: 0)
  /// What it is called: 1 to 64 characters.
  package var name = ""
  /// Who may read it.
  package var readers = SpaceReaders.owner
  /// What its holders are for, if only nodes with this label are to hold it; or nothing.
  package var label = ""
  /// How many nodes hold it; 0 leaves that to the cluster.
  package var holders: UInt8 = 0
  /// How long memories last that do not say it themselves, in seconds; 0: for ever.
  package var lifetimeSeconds: UInt64 = 0
  /// The public key to which texts are sealed for its holders.
  package var key = Digest.zero

  init() {}

  package init(
    agent: AgentID, space: SpaceID, name: String, readers: SpaceReaders, label: String = "",
    holders: UInt8 = 0, lifetimeSeconds: UInt64 = 0, key: Digest
  ) {
    self.agent = agent
    self.space = space
    self.name = name
    self.readers = readers
    self.label = label
    self.holders = holders
    self.lifetimeSeconds = lifetimeSeconds
    self.key = key
  }

  var header: OperationHeader {
    OperationHeader(tag: 12, rules: MemoryOperation.rules, author: agent)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
    try visitor.visit(&space)
    try visitor.visit(&name, "name", TextRule(OperationLimits.spaceName))
    try visitor.visit(&readers)
    try visitor.visit(&label, "label", TextRule(OperationLimits.label, .word))
    try visitor.visit(&holders, "holders", OperationLimits.holders)
    try visitor.visit(&lifetimeSeconds, "lifetime", OperationLimits.lifetimeSeconds)
    try visitor.visit(&key)
  }
}

/// What an agent may do in a space, as somebody says who should own it.
package struct SpaceAdmission: OperationBody {
  /// Who says so.
  package var agent = AgentID(high: 0, low: 0)
  /// The space.
  package var space = SpaceID(high: 0, low: 0)
  /// Who is let in, or out.
  package var reader = AgentID(high: 0, low: 0)
  /// What that agent may do.
  package var right = SpaceRight.nothing

  init() {}

  /// Lets an agent in, or out.
  package init(agent: AgentID, space: SpaceID, reader: AgentID, right: SpaceRight) {
    self.agent = agent
    self.space = space
    self.reader = reader
    self.right = right
  }

  var header: OperationHeader {
    OperationHeader(tag: 13, rules: MemoryOperation.rules, author: agent)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
    try visitor.visit(&space)
    try visitor.visit(&reader)
    try visitor.visit(&right)
  }
}

/// A memory, or a whole space, that nobody is to find again.
package struct Forgetting: OperationBody {
  /// Who wants that.
  package var agent = AgentID(high: 0, low: 0)
  /// The space.
  package var space = SpaceID(high: 0, low: 0)
  /// The memory; `nil`: the space and all that it holds.
  package var memory: MemoryID?

  init() {}

  /// Forgets a memory, or a whole space.
  package init(agent: AgentID, space: SpaceID, memory: MemoryID?) {
    self.agent = agent
    self.space = space
    self.memory = memory
  }

  var header: OperationHeader {
    OperationHeader(tag: 18, rules: MemoryOperation.rules, author: agent)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
    try visitor.visit(&space)
    try visitor.visit(&memory)
  }
}

/// The node whose lane says so has destroyed its keys for a space and the texts that it held of it,
/// or never had any.
package struct SpaceErasure: OperationBody {
  /// The space.
  package var space = SpaceID(high: 0, low: 0)

  init() {}

  package init(space: SpaceID) {
    self.space = space
  }

  var header: OperationHeader {
    OperationHeader(tag: 20, rules: MemoryOperation.rules, author: nil)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&space)
  }
}

/// What the node is for whose lane says so: spaces with a label are held by the nodes that have it.
package struct NodeLabels: OperationBody {
  /// The labels, with a space between two; or nothing.
  package var labels = ""

  init() {}

  /// Says what a node is for.
  package init(_ labels: [String]) {
    self.labels = labels.joined(separator: " ")
  }

  /// The labels.
  package var list: [String] { labels.split(separator: " ").map(String.init) }

  var header: OperationHeader {
    OperationHeader(tag: 19, rules: MemoryOperation.rules, author: nil)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&labels, "labels", TextRule(OperationLimits.labels))
  }
}
