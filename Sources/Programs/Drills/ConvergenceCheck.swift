internal import Configuration
internal import JSONText
internal import ProgramKit

/// A convergence test under continuing writes: all nodes agree on the leader and on liveness, and
/// each has persisted everything that any node had when first queried.
struct ConvergenceCheck {
  private let nodes: [(id: String, probe: APIClient)]
  private var target: [JSONMember] = []
  private var sampledNodes: Set<String> = []

  init(_ injector: FaultInjector) {
    nodes = injector.cluster.file.nodes.map { ($0.id, APIClient(probing: $0.api)) }
  }

  /// Queries every node, and returns whether they have converged.
  mutating func hasConverged() -> Bool {
    var frontiers: [[JSONMember]] = []
    for node in nodes {
      // An unresponsive node is queried again on the next call.
      guard let state = NodeState(querying: node.probe) else { continue }
      if sampledNodes.insert(node.id).inserted { advanceTarget(to: state.frontier) }
      frontiers.append(state.syncedFrontier)
    }
    return frontiers.count == nodes.count
      && frontiers.allSatisfy { NodeState.missing($0, of: target) == 0 }
      && ControlView.agree(nodes.map { ($0.id, ControlView(querying: $0.probe)) })
  }

  private mutating func advanceTarget(to frontier: [JSONMember]) {
    for lane in frontier {
      guard let index = target.firstIndex(where: { $0.key == lane.key }) else {
        target.append(lane)
        continue
      }
      if (lane.value.integer ?? 0) > (target[index].value.integer ?? 0) { target[index] = lane }
    }
  }
}
