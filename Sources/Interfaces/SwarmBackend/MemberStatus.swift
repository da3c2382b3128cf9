package import Records
internal import ServiceKit

/// A cluster member's announced addresses, assigned role and observed liveness.
package struct MemberStatus: Sendable {
  package var node: NodeID
  /// Its name, unique among current members.
  package var name: String
  /// The assigned role: `voter`, `learner` or `edge`; `nil` if removed.
  package var role: String?
  /// Its QUIC address.
  package var transportAddress: String
  package var apiAddress: String
  /// Whether this node is connected to it, or it is this node.
  package var isReachable: Bool
  /// Its entry in the membership view; `nil` if unknown.
  package var view: ControlStatus.MemberView?
  /// Its incarnation in the Raft group; `nil` if it is not in the group.
  package var incarnation: UInt64?
  /// Whether that incarnation is a voter.
  package var votes: Bool
  package var isLeader: Bool

  package init(
    node: NodeID, name: String, role: String?, transportAddress: String, apiAddress: String,
    isReachable: Bool, view: ControlStatus.MemberView?, incarnation: UInt64?, votes: Bool,
    isLeader: Bool
  ) {
    self.node = node
    self.name = name
    self.role = role
    self.transportAddress = transportAddress
    self.apiAddress = apiAddress
    self.isReachable = isReachable
    self.view = view
    self.incarnation = incarnation
    self.votes = votes
    self.isLeader = isLeader
  }
}

extension APIProblem {
  /// Rejects a write at a read-only node, and lists the API addresses of other members. Reachable
  /// members come first; within each group edges come last, since they may also be read-only.
  package init(readOnlyAt localNode: NodeID, among members: [MemberStatus]) {
    let others = members.filter { $0.node != localNode && $0.role != nil && !$0.apiAddress.isEmpty }
    func rank(_ member: MemberStatus) -> Int {
      (member.isReachable ? 0 : 2) + (member.role == "edge" ? 1 : 0)
    }
    let nodes = others.sorted { rank($0) < rank($1) }.prefix(8).map(\.apiAddress)
    self.init(
      .readOnly,
      "this node is read-only; send writes to another node"
        + (nodes.isEmpty ? "" : ", such as \(nodes.prefix(3).joined(separator: ", "))"))
    add("nodes", nodes)
  }
}
