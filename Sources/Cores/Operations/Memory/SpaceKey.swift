package import Primitives
package import Records

/// An additional key of a space, made by a writer that found no replica with an earlier one.
package struct SpaceKey: OperationBody {
  /// The agent whose write needed the key.
  package var agent = AgentID(high: 0, low: 0)
  package var space = SpaceID(high: 0, low: 0)
  /// The public key.
  package var key = Digest.zero

  init() {}

  package init(agent: AgentID, space: SpaceID, key: Digest) {
    self.agent = agent
    self.space = space
    self.key = key
  }

  var header: OperationHeader {
    OperationHeader(tag: 21, author: agent)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
    try visitor.visit(&space)
    try visitor.visit(&key)
  }
}
