internal import ControlCore
internal import CoreKit
internal import MembershipCore
internal import Primitives
internal import RaftCore
internal import Records

/// Edge nodes: from protocol version 7 on they are Raft learners, and `VoterChoice` never promotes
/// a node whose role is not `voter`. Under earlier versions they are not in the configuration.
extension ControlPlane {
  /// The protocol version from which on edges receive the log.
  package static let edgeLearnerRules: UInt16 = 7

  /// Whether this node is an edge that does not receive the log yet. It goes by the ledger, too:
  /// its own control state cannot show the new version before it receives the log.
  package var isEdgeWithoutLog: Bool {
    max(rules, finalRules) < ControlPlane.edgeLearnerRules
      && (configuration.attributes.role == .edge || desiredRole(of: member.node) == .edge)
  }

  /// Whether the leader keeps a node out of the configuration because it is an edge.
  func isExcludedEdge(_ node: NodeID) -> Bool {
    rules < ControlPlane.edgeLearnerRules && desiredRole(of: node) == .edge
  }

  /// Gives the role `edge` to members that were started as edges: the leader's duty. A role that
  /// the genesis, a ticket or an operator has set stays.
  mutating func assignEdgeRoles(at now: Moment, into effects: inout ControlPlaneEffects) {
    guard rules >= ControlPlane.edgeLearnerRules, raft.isTermEstablished else { return }
    for other in membership.members where other.attributes.role == .edge {
      let operation = ControlOperation.setMember(other.node, role: .edge)
      guard state.member(other.node) == nil, !configuration.founders.contains(other.node),
        !pending.entries.contains(where: { $0.value.command.operation == operation })
      else { continue }
      submit(
        nil, operation, name: nil, deadline: now.instant + ControlPlane.dutySpan, at: now,
        into: &effects)
    }
  }
}
