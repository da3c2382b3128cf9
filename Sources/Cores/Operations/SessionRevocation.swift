internal import Primitives
package import Records

/// An operation that revokes the sessions that an agent started before a cutoff time.
package struct SessionRevocation: OperationBody {
  package var agent = AgentID(high: 0, low: 0)
  /// The cutoff, in Unix milliseconds.
  package var beforeMilliseconds: UInt64 = 0

  init() {}

  package init(agent: AgentID, beforeMilliseconds: UInt64) {
    self.agent = agent
    self.beforeMilliseconds = beforeMilliseconds
  }

  var header: OperationHeader {
    OperationHeader(tag: 48, author: agent)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
    try visitor.visit(&beforeMilliseconds, "before", OperationLimits.sessionsEndMilliseconds)
  }
}
