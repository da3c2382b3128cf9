internal import ControlCore
internal import NodeCore
internal import Primitives
internal import RaftCore
internal import Records
internal import ScenarioLanguage

/// Control plane faults.
extension World {
  /// The leader of the highest term, if any.
  var leader: Int? {
    var latest: (node: Int, term: UInt64)?
    for node in nodes {
      let term = node.withMachine { $0.control.raft.isLeader ? $0.control.raft.term : 0 } ?? 0
      if term > latest?.term ?? 0 { latest = (node.index, term) }
    }
    return latest?.node
  }

  /// Crashes a node and schedules its restart.
  func crash(_ node: Int, for duration: TimeSpan) {
    guard nodes[node].isAlive else { return }
    crashNode(node)
    queue.add(.fault(Fault(.start, node: node)), at: now + duration)
  }

  /// Wipes a node's Raft log and, unless lanes are pruned, its chain; it restarts as a new
  /// incarnation. Unless it is forced, it is skipped if the other voters would not be a majority,
  /// which Raft cannot survive. In a swarm other than `main`, wipes the lanes instead.
  func wipe(_ node: Int, for duration: TimeSpan, isForced: Bool) {
    guard swarmIndex == .main else { return loseLanes(node, for: duration) }
    guard isForced || canLoseDisk(of: node) else {
      return addToTrace { "node \(node + 1) keeps its disk" }
    }
    crashNode(node)
    probes[.nodeWiped] += 1
    loseControlDisk(of: node)
    // Pruned lanes cannot be replayed, so the final state stays with them.
    if scenario.pruning == nil { nodes[node].chain?.wipe() }
    queue.add(.fault(Fault(.start, node: node)), at: now + duration)
  }

  /// Returns whether the other nodes are a quorum in every configuration that may be current.
  private func canLoseDisk(of node: Int) -> Bool {
    let views = nodes.compactMap { other in
      other.withMachine {
        (index: $0.control.raft.configurationIndex, configuration: $0.control.raft.configuration)
      }
    }
    let committed = views.map(\.index).sorted().dropLast(views.count / 2).last ?? 0
    let survivors = nodes.indices.filter { $0 != node }.map { nodes[$0].memberID }
    return views.allSatisfy { view in
      view.index < committed || view.configuration.isQuorum { survivors.contains($0) }
    }
  }

  /// Replaces the disk of a node's Raft log; the checkers keep the old one.
  func loseControlDisk(of node: Int) {
    control.lostDisks.append(nodes[node].controlDisk)
    nodes[node].controlDisk.wipe(incarnation: max(1, faultRandom.next()))
  }

  /// Returns a node's recovered Raft state. A corrupt log is discarded, as its error message
  /// instructs.
  func recoverControl(_ index: Int) -> ControlRecovery {
    if nodes[index].isControlCorrupt {
      probes[.controlLogCorrupt] += 1
      nodes[index].isControlCorrupt = false
      loseControlDisk(of: index)
    }
    var recovery = nodes[index].controlDisk.recovery
    mutate(&recovery)
    return recovery
  }

  /// Schedules the check that all nodes have detected a crash.
  func scheduleDetectionCheck(of index: Int) {
    guard let bound = scenario.detection else { return }
    queue.add(
      .detectionDeadline(node: index, incarnation: nodes[index].incarnation), at: now + bound)
  }

  func setRole(_ node: Int, _ role: String) {
    let roles: [String: ControlRole] = ["voter": .voter, "learner": .learner, "edge": .edge]
    guard let role = roles[role] else { return }
    nodes[node].isEdge = role == .edge
    submitAsOperator(.setMember(nodes[node].id, role: role))
  }

  func remove(_ node: Int) {
    removedNodes.append(node)
    submitAsOperator(.removeMember(nodes[node].id))
  }

  /// Submits an operator command through any running node, ignoring the response.
  private func submitAsOperator(_ operation: ControlOperation) {
    guard let node = nodes.firstIndex(where: { $0.isAlive && !removedNodes.contains($0.index) })
    else {
      return
    }
    submitCommand(operation, within: .seconds(10), at: node) { _ in }
  }
}
