internal import ControlCore
internal import CoreKit
internal import MembershipCore
internal import Primitives
internal import RaftCore
internal import Records

/// Edge nodes: from protocol version 7 on they are Raft learners, and `VoterChoice` never promotes
/// a node whose role is not `voter`. Under earlier versions they are not in the configuration.
extension ControlPlane {
  /// The first protocol version in which edges receive the log.
  package static let edgeLearnerVersion: UInt16 = 7

  /// Whether this node is an edge that does not receive the log yet. It also checks the ledger: its
  /// own control state cannot show the new version before it receives the log.
  package var isEdgeWithoutLog: Bool {
    max(protocolVersion, finalVersion) < ControlPlane.edgeLearnerVersion
      && (configuration.attributes.role == .edge || desiredRole(of: member.node) == .edge)
  }

  /// Whether the leader keeps a node out of the configuration because it is an edge.
  func isExcludedEdge(_ node: NodeID) -> Bool {
    protocolVersion < ControlPlane.edgeLearnerVersion && desiredRole(of: node) == .edge
  }

  /// As leader, assigns the role `edge` to members that were started as edges. A role set by the
  /// genesis file, a join token or an operator is kept.
  mutating func assignEdgeRoles(at now: Moment, into effects: inout ControlPlaneEffects) {
    guard protocolVersion >= ControlPlane.edgeLearnerVersion, raft.isTermEstablished else { return }
    for other in membership.members where other.attributes.role == .edge {
      let operation = ControlOperation.setMember(other.node, role: .edge)
      guard state.member(other.node) == nil, !configuration.founders.contains(other.node),
        !pending.entries.contains(where: { $0.value.command.operation == operation })
      else { continue }
      submit(
        nil, operation, idempotencyKey: nil,
        deadline: now.instant + ControlPlane.leaderCommandTimeout, at: now,
        into: &effects)
    }
  }
}
