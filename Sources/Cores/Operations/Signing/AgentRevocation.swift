package import Records

/// The permanent end of an agent's rights in a signed swarm. Only the ledger acts on it.
package struct AgentRevocation: OperationBody {
  package var agent: AgentID

  package init(_ agent: AgentID) { self.agent = agent }

  var header: OperationHeader {
    OperationHeader(tag: 57, author: nil)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
  }
}
