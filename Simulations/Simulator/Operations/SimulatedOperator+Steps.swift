internal import BFTCore
internal import ControlCore
internal import ExecutionCore
internal import GossipCore
internal import MemoryCore
internal import NodeCore
internal import Operations
internal import Primitives
internal import RaftCore
internal import Records
internal import ScenarioLanguage

/// The steps of procedures, as the manual describes them.
extension SimulatedOperator {
  /// The time that a stopping node spends trying to transfer leadership.
  private static let drainTimeout = TimeSpan.seconds(2)

  func perform(_ step: OperationsPlan.Step) throws(Stopped) {
    switch step {
    case .restart(let node):
      try stop(node)
      world.startNode(node)
      try waitUntilReady(node)
    case .replaceDisk(let node):
      world.recordPeers(of: node)
      try stop(node)
      world.loseData(of: node)
      try startEmpty(node)
    case .join(let node, let asVoter):
      try write([world.announcement(of: node)], .local, "the admission of node \(node + 1)")
      if asVoter { try command(.setMember(world.nodes[node].id, role: .voter), step) }
      // The newest member issues the join token, as it is the least likely to be an initial member.
      world.nodes[node].knownPeers = Array(roster.members.suffix(1))
      world.nodes[node].isPresent = true
      try startEmpty(node)
    case .changeValidators(let added, let removed): try changeValidators(added, removed, step)
    case .setRole(let node, let isVoter):
      try command(.setMember(world.nodes[node].id, role: isVoter ? .voter : .learner), step)
    case .loseHost(let node):
      world.loseHost(of: node)
      lostMembers.append(world.nodes[node].id)
    case .remove(let node):
      try handOver(node, step)
      try command(.removeMember(world.nodes[node].id), step)
      try stop(node)
      world.loseHost(of: node)
      lostMembers.removeAll { $0 == world.nodes[node].id }
    case .transferLeadership:
      try waitForLeader()
      world.injectFault(.transfer)
      try advance(.milliseconds(100))
      try waitForLeader()
    case .restore(let node, let founders): try restore(from: node, founders: founders)
    }
  }

  /// Stops a node as SIGTERM does: a leader hands over first.
  private func stop(_ index: Int) throws(Stopped) {
    let node = world.nodes[index]
    guard node.isAlive else { return }
    world.enqueue(.control(.leaving), to: index)
    let limit = world.now + SimulatedOperator.drainTimeout
    repeat {
      try advance(.milliseconds(10))
    } while world.now < limit && node.withMachine({ $0.control.raft.isLeader }) == true
    world.crashNode(index)
    try advance(.milliseconds(random.next(in: 10...300)))
  }

  /// Starts a node without data. A snapshot is optional unless the chain began with a state.
  private func startEmpty(_ node: Int) throws(Stopped) {
    try wait(for: "a snapshot") {
      world.installSnapshot(at: node) || world.origin == nil
        ? nil : (node, "no reachable member has one")
    }
    world.startNode(node)
    try waitUntilReady(node)
  }

  func waitUntilReady(_ node: Int) throws(Stopped) {
    // An operator cannot observe a node at the instant it starts.
    try advance(.milliseconds(1))
    try wait(for: "'ready'") {
      world.readinessBlocker(of: node, lostMembers: lostMembers).map { (node, $0) }
    }
    world.addToTrace { "node \(node + 1) is ready" }
  }

  /// Moves a running member's memories to other replicas, as `DELETE /v1/members` does first.
  private func handOver(_ index: Int, _ step: OperationsPlan.Step) throws(Stopped) {
    let node = world.nodes[index]
    guard node.isPresent else { return }
    try command(.setMember(node.id, role: .edge), step)
    try wait(for: "the handover of memories") {
      let status = node.memories?.core.status
      return status?.isHandedOver == true ? nil : (index, status.map { "\($0)" } ?? "not running")
    }
  }

  private func waitForLeader() throws(Stopped) {
    try wait(for: "a leader") { world.leader == nil ? (nil, "there is none") : nil }
  }

  private func command(_ operation: ControlOperation, _ step: OperationsPlan.Step) throws(Stopped) {
    try command(operation, label: "'\(step)'", avoiding: step.node)
  }

  func command(_ operation: ControlOperation, label: String, avoiding excludedNode: Int? = nil)
    throws(Stopped)
  {
    try retry(on: label, avoiding: excludedNode) { node, completion in
      world.submitCommand(operation, within: .seconds(5), at: node) { reply in
        if case .result(let result) = reply, !result.isRefused {
          completion(nil)
        } else {
          completion("\(reply)")
        }
      }
    }
  }

  /// Submits consent on every validator on which `validators change` would succeed. Repeats, since
  /// consent expires with its epoch.
  private func changeValidators(
    _ added: [Int], _ removed: [Int], _ step: OperationsPlan.Step
  ) throws(Stopped) {
    func ids(_ nodes: [Int]) -> [NodeID] { nodes.map { world.nodes[$0].id }.sorted() }
    var next = roster
    next.apply(step)
    let change = ValidatorChange(added: ids(added), removed: ids(removed))
    let target = ids(next.validators)
    var due = world.now
    try wait(for: "'\(step)'") {
      let running = world.members.filter(\.isAlive)
      let lagging = running.filter {
        $0.withSwarm { $0.finality?.engine.validators.members } != target
      }
      guard let laggard = lagging.first else { return nil }
      if world.now >= due {
        due = world.now + .milliseconds(500)
        for node in lagging where node.mayConsent(to: change) {
          world.enqueue(
            .finality(.proposeChange(added: change.added, removed: change.removed)), to: node.index)
        }
      }
      return (laggard.index, "the change has not taken effect")
    }
  }

  private func restore(from node: Int, founders: Int) throws(Stopped) {
    let backup = world.backUp(at: node)
    world.crashCluster()
    if world.violation != nil { throw Stopped() }
    world = World(
      Scenario(plan, after: episodeCount, founders: founders), restoring: backup, after: world)
    world.begin()
    for node in 0..<founders { try waitUntilReady(node) }
  }
}

extension SimulatedNode {
  /// Whether the node would accept its operator's consent to a change.
  fileprivate func mayConsent(to change: ValidatorChange) -> Bool {
    guard let statuses = chain?.ledger.validatorStatuses else { return false }
    return withSwarm { swarm in
      guard let engine = swarm.finality?.engine, engine.consentBlocker == nil else {
        return false
      }
      // The reason for a rejection does not matter: the operator retries.
      let rotation = try? change.rotation(
        after: engine.validators, statuses, under: swarm.protocolVersion)
      return rotation != nil && change.added.allSatisfy(swarm.gossip.isConnected)
    } == true
  }
}
