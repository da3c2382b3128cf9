internal import Primitives
package import Records

/// What part a node plays in its cluster.
package enum MemberRole: UInt8, CaseIterable, Sendable {
  /// Its acknowledgements count toward quorums.
  case voter = 1
  /// It holds everything and serves agents; its acknowledgements do not count.
  case learner = 2
}

/// A node that others accept, and where to find it.
package struct MemberAnnouncement: OperationBody {
  /// The node.
  package var node = NodeID(key: .zero)
  /// The part it plays.
  package var role = MemberRole.learner
  /// Where it takes QUIC connections: `address:port`, IPv6 in brackets.
  package var transportAddress = ""
  /// Where it serves agents: `http://address:port`.
  package var apiAddress = ""

  package init() {}

  package init(node: NodeID, role: MemberRole, transportAddress: String, apiAddress: String) {
    self.node = node
    self.role = role
    self.transportAddress = transportAddress
    self.apiAddress = apiAddress
  }

  var header: OperationHeader { OperationHeader(tag: 5, author: nil) }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    var key = node.key
    try visitor.visit(&key)
    node = NodeID(key: key)
    try visitor.visit(&role)
    let address = OperationLimits.address
    try visitor.visit(&transportAddress, "transportAddress", TextRule(address, .hostAndPort))
    try visitor.visit(&apiAddress, "apiAddress", TextRule(address, .url))
  }
}
