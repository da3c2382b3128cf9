internal import Primitives
package import Records

/// The sessions that an agent began before a moment are over.
package struct SessionsEnd: OperationBody {
  /// The first rules under which agents have sessions.
  package static let rules: UInt16 = 5

  /// The agent.
  package var agent = AgentID(high: 0, low: 0)
  /// The moment, in milliseconds since 1970.
  package var beforeMilliseconds: UInt64 = 0

  init() {}

  package init(agent: AgentID, beforeMilliseconds: UInt64) {
    self.agent = agent
    self.beforeMilliseconds = beforeMilliseconds
  }

  var header: OperationHeader { OperationHeader(tag: 48, rules: Self.rules, author: agent) }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
    try visitor.visit(&beforeMilliseconds, "before", OperationLimits.sessionsEndMilliseconds)
  }
}
