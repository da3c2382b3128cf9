package import Records
internal import ServiceKit

/// A member of the cluster, as it was announced, as it is to be, and as it is heard of.
package struct MemberStatus: Sendable {
  /// The node.
  package var node: NodeID
  /// Its name, which no other present member has.
  package var name: String
  /// What it is to be: `voter`, `learner`, `edge`; `nil` when it was removed.
  package var role: String?
  /// Where it takes QUIC connections.
  package var transportAddress: String
  /// Where it serves agents.
  package var apiAddress: String
  /// Whether this node is connected to it, or it is this node.
  package var isReachable: Bool
  /// What membership says of it; `nil` when it has not heard of it.
  package var view: ControlStatus.MemberView?
  /// Which life of it takes part in the control log; `nil` when none does.
  package var life: UInt64?
  /// Whether that votes.
  package var votes: Bool
  /// Whether it leads.
  package var isLeader: Bool

  package init(
    node: NodeID, name: String, role: String?, transportAddress: String, apiAddress: String,
    isReachable: Bool, view: ControlStatus.MemberView?, life: UInt64?, votes: Bool, isLeader: Bool
  ) {
    self.node = node
    self.name = name
    self.role = role
    self.transportAddress = transportAddress
    self.apiAddress = apiAddress
    self.isReachable = isReachable
    self.view = view
    self.life = life
    self.votes = votes
    self.isLeader = isLeader
  }
}

extension APIProblem {
  /// Rejects a write at a read-only node, and names the API addresses of the others: first those
  /// that are reachable, and among them edges last, since those may be read-only as well.
  package init(readOnlyAt own: NodeID, among members: [MemberStatus]) {
    let others = members.filter { $0.node != own && $0.role != nil && !$0.apiAddress.isEmpty }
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
