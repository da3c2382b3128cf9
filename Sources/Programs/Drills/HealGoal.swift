internal import Configuration
internal import JSONText
internal import ProgramKit

/// The convergence test while clients go on writing: one view of who leads and who lives, and on
/// every disk all that any node held when it was first asked.
struct HealGoal {
  private let nodes: [(id: String, look: APIClient)]
  private var lanes: [JSONMember] = []
  private var asked: Set<String> = []

  init(_ stage: DrillStage) {
    nodes = stage.cluster.file.nodes.map { ($0.id, APIClient(probing: $0.api)) }
  }

  /// Asks every node, and says whether all are level.
  mutating func isReached() -> Bool {
    var frontiers: [[JSONMember]] = []
    for node in nodes {
      // Whoever says nothing is asked again.
      guard let state = NodeState(asking: node.look) else { continue }
      if asked.insert(node.id).inserted { raise(to: state.frontier) }
      frontiers.append(state.synced)
    }
    return frontiers.count == nodes.count
      && frontiers.allSatisfy { NodeState.missing($0, of: lanes) == 0 }
      && ControlView.agree(nodes.map { ($0.id, ControlView(asking: $0.look)) })
  }

  private mutating func raise(to frontier: [JSONMember]) {
    for lane in frontier {
      guard let place = lanes.firstIndex(where: { $0.key == lane.key }) else {
        lanes.append(lane)
        continue
      }
      if (lane.value.integer ?? 0) > (lanes[place].value.integer ?? 0) { lanes[place] = lane }
    }
  }
}
