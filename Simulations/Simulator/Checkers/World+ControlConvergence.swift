internal import ControlCore
internal import MembershipCore
internal import NodeCore
internal import Primitives
internal import RaftCore
internal import Records

/// Checks that the control plane converges after the faults end.
extension World {
  /// A summary of one node's control plane state.
  private struct ControlView {
    let isJoint: Bool
    let applied: UInt64
    let lastIndex: UInt64
    let digest: UInt64
    let leases: Int
    /// The nodes that it does not consider alive.
    let missingNodes: [Int]
    let brokenInvariant: String?
  }

  /// Returns the first reason that the control plane has not converged.
  func findControlDifference() -> (node: Int?, text: String)? {
    let hasLeader = nodes.contains { node in
      node.withMachine { $0.control.raft.isTermEstablished } == true
    }
    if !hasLeader { return (nil, "there is no Raft leader") }
    if let edge = findVotingEdge() { return edge }
    var reference: ControlView?
    for node in members where !removedNodes.contains(node.index) {
      guard let view = view(of: node) else { return (node.index, "is not running") }
      if view.isJoint { return (node.index, "is still changing voters") }
      if view.applied != view.lastIndex {
        return (node.index, "has applied \(view.applied) of \(view.lastIndex)")
      }
      if let other = view.missingNodes.first {
        return (node.index, "does not see node \(other + 1) as alive")
      }
      if view.leases > 0 { return (node.index, "holds \(view.leases) abandoned leases") }
      if let violation = view.brokenInvariant {
        report(.coreInvariants, node.index, violation)
      }
      if let reference, (reference.applied, reference.digest) != (view.applied, view.digest) {
        return (node.index, "is at entry \(view.applied) with a different state")
      }
      reference = reference ?? view
    }
    let pending = commands.clients.count { $0.pending != nil } + commands.abandonedRequests.count
    return pending == 0 ? nil : (nil, "\(pending) requests have no response")
  }

  private func view(of node: SimulatedNode) -> ControlView? {
    let others = members.filter { !removedNodes.contains($0.index) }
    return node.withMachine { machine in
      ControlView(
        isJoint: machine.control.raft.configuration.isJoint,
        applied: machine.control.raft.applied, lastIndex: machine.control.raft.lastIndex,
        digest: machine.control.state.digest.words.0, leases: machine.control.state.leases.count,
        missingNodes: others.filter { machine.control.membership.member($0.id)?.state != .alive }
          .map(\.index),
        brokenInvariant: machine.control.state.brokenInvariant)
    }
  }
}
