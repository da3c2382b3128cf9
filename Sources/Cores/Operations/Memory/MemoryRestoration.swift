internal import Primitives
package import Records

/// The statement that the lost text of a memory is now stored under another card (metadata record),
/// called its copy.
///
/// The copy is an ordinary card, so the digest of a card never changes and replication and backups
/// treat the text like any other.
package struct MemoryRestoration: OperationBody {
  /// The agent that restores the text; only the memory's author counts.
  package var agent = AgentID(high: 0, low: 0)
  /// The memory's space.
  package var space = SpaceID(high: 0, low: 0)
  /// The memory whose text was lost.
  package var memory = MemoryID(high: 0, low: 0)
  /// The card that names the new text.
  package var copy = MemoryID(high: 0, low: 0)

  init() {}

  package init(agent: AgentID, space: SpaceID, memory: MemoryID, copy: MemoryID) {
    self.agent = agent
    self.space = space
    self.memory = memory
    self.copy = copy
  }

  var header: OperationHeader {
    OperationHeader(tag: 50, author: agent)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
    try visitor.visit(&space)
    try visitor.visit(&memory)
    try visitor.visit(&copy)
  }
}
