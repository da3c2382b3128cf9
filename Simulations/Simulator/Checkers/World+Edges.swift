internal import ControlCore
internal import NodeCore
internal import RaftCore
internal import Records

/// Checks of edge nodes.
extension World {
  /// An edge that votes, although all voters have been running for a while.
  func findVotingEdge() -> (node: Int?, text: String)? {
    let voting = nodes.first { node in
      !removedNodes.contains(node.index) && node.isEdge
        && node.withMachine { machine in
          machine.control.desiredRole(of: node.id) == .edge
            && machine.control.raft.configuration.isVoter(node.memberID)
        } == true
    }
    return voting.map { ($0.index, "is an edge but votes") }
  }
}
