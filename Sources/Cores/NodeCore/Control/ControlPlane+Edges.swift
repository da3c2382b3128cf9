internal import ControlCore
internal import CoreKit
internal import MembershipCore
internal import Primitives
internal import RaftCore
internal import Records

/// Edge nodes: they are Raft learners, and `VoterChoice` never promotes a node whose role is not
/// `voter`.
extension ControlPlane {
  /// As leader, assigns the role `edge` to members that were started as edges. A role set by the
  /// genesis file, a join token or an operator is kept.
  mutating func assignEdgeRoles(at now: Moment, into effects: inout ControlPlaneEffects) {
    guard raft.isTermEstablished else { return }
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
