internal import Primitives
package import Records

/// A node's role in its cluster.
package enum MemberRole: UInt8, CaseIterable, Sendable {
  /// Its acknowledgements count toward quorums.
  case voter = 1
  /// It holds everything and serves agents; its acknowledgements do not count.
  case learner = 2
}

/// The announcement of a member and its addresses.
package struct MemberAnnouncement: OperationBody {
  package var node = NodeID(key: .zero)
  package var role = MemberRole.learner
  /// The QUIC address: `address:port`, IPv6 in brackets.
  package var transportAddress = ""
  /// The API's base URL: `http://address:port`.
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
