internal import ControlCore
internal import NodeCore
internal import RaftCore
internal import Records

/// Checks of edge nodes.
extension World {
  /// Whether a node is an edge under a protocol version in which edges do not receive the log.
  func lacksControlLog(_ node: SimulatedNode) -> Bool {
    guard node.isEdge else { return false }
    let version = node.withSwarm { $0.protocolVersion } ?? 0
    return version < ControlPlane.edgeLearnerVersion
  }

  /// An edge that votes, although all voters have been running for a while.
  func findVotingEdge() -> (node: Int?, text: String)? {
    let voting = nodes.first { node in
      !removedNodes.contains(node.index) && node.isEdge && !lacksControlLog(node)
        && node.withMachine { machine in
          machine.control.desiredRole(of: node.id) == .edge
            && machine.control.raft.configuration.isVoter(node.memberID)
        } == true
    }
    return voting.map { ($0.index, "is an edge but votes") }
  }
}
