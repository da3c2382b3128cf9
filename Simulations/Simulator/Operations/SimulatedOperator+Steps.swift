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

/// The steps of procedures, as the manual describes them.
extension SimulatedOperator {
  /// How long a node that is told to stop tries to hand its leadership over.
  private static let drainSpan = TimeSpan.seconds(2)

  func perform(_ step: OperationsPlan.Step) throws(Stopped) {
    switch step {
    case .restart(let node):
      try stop(node)
      world.startNode(node)
      try waitUntilReady(node)
    case .replaceDisk(let node):
      world.notePeers(of: node)
      try stop(node)
      world.loseData(of: node)
      try startEmpty(node)
    case .join(let node, let asVoter):
      try write([world.announcement(of: node)], .local, "the admission of node \(node + 1)")
      if asVoter { try order(.setMember(world.nodes[node].id, role: .voter), step) }
      // The newest member issues the ticket: of all it is the least likely to be a founder.
      world.nodes[node].knownPeers = Array(roster.members.suffix(1))
      world.nodes[node].isPresent = true
      try startEmpty(node)
    case .changeValidators(let added, let removed): try changeValidators(added, removed, step)
    case .setRole(let node, let isVoter):
      try order(.setMember(world.nodes[node].id, role: isVoter ? .voter : .learner), step)
    case .loseHost(let node):
      world.loseHost(of: node)
      lost.append(world.nodes[node].id)
    case .remove(let node):
      try handOver(node, step)
      try order(.removeMember(world.nodes[node].id), step)
      try stop(node)
      world.loseHost(of: node)
      lost.removeAll { $0 == world.nodes[node].id }
    case .transferLeadership:
      try waitForLeader()
      world.inflict(.transfer)
      try pass(.milliseconds(100))
      try waitForLeader()
    case .restore(let node, let founders): try restore(from: node, founders: founders)
    }
  }

  /// Stops a node as SIGTERM does: a leader hands over first.
  private func stop(_ index: Int) throws(Stopped) {
    let node = world.nodes[index]
    guard node.isAlive else { return }
    world.give(.control(.leaving), to: index)
    let limit = world.now + SimulatedOperator.drainSpan
    repeat {
      try pass(.milliseconds(10))
    } while world.now < limit && node.withMachine({ $0.control.raft.isLeader }) == true
    world.crashNode(index)
    try pass(.milliseconds(random.next(in: 10...300)))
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
    // No operator sees a node in the instant in which it starts.
    try pass(.milliseconds(1))
    try wait(for: "'ready'") { world.obstacleToReadiness(of: node, lost: lost).map { (node, $0) } }
    world.note { "node \(node + 1) is ready" }
  }

  /// Has a member that runs give its memories to others, as `DELETE /v1/members` does first from
  /// protocol version 7 on.
  private func handOver(_ index: Int, _ step: OperationsPlan.Step) throws(Stopped) {
    let node = world.nodes[index]
    guard node.isPresent, node.rules >= SpaceKey.protocolVersion else { return }
    try order(.setMember(node.id, role: .edge), step)
    try wait(for: "the handover of memories") {
      let status = node.memories?.core.status
      return status?.isHandedOver == true ? nil : (index, status.map { "\($0)" } ?? "not running")
    }
  }

  private func waitForLeader() throws(Stopped) {
    try wait(for: "a leader") { world.leader == nil ? (nil, "there is none") : nil }
  }

  private func order(_ operation: ControlOperation, _ step: OperationsPlan.Step) throws(Stopped) {
    try insist(on: "'\(step)'", avoiding: step.node) { node, done in
      world.order(operation, within: .seconds(5), at: node) { reply in
        if case .result(let result) = reply, !result.isRefused {
          done(nil)
        } else {
          done("\(reply)")
        }
      }
    }
  }

  /// Has every validator consent that `validators change` would let, again and again, since consent
  /// ends with its epoch.
  private func changeValidators(
    _ added: [Int], _ removed: [Int], _ step: OperationsPlan.Step
  ) throws(Stopped) {
    func ids(_ nodes: [Int]) -> [NodeID] { nodes.map { world.nodes[$0].id }.sorted() }
    var next = roster
    next.apply(step)
    let (change, wanted) = (
      ValidatorChange(added: ids(added), removed: ids(removed)), ids(next.validators)
    )
    var due = world.now
    try wait(for: "'\(step)'") {
      let running = world.members.filter(\.isAlive)
      let behind = running.filter {
        $0.withSwarm { $0.finality?.engine.validators.members } != wanted
      }
      guard let first = behind.first else { return nil }
      if world.now >= due {
        due = world.now + .milliseconds(500)
        for node in behind where node.mayConsent(to: change) {
          world.give(
            .finality(.proposeChange(added: change.added, removed: change.removed)), to: node.index)
        }
      }
      return (first.index, "the change has not taken effect")
    }
  }

  private func restore(from node: Int, founders: Int) throws(Stopped) {
    let backup = world.backUp(at: node)
    world.finishAbruptly()
    if world.violation != nil { throw Stopped() }
    world = World(
      Scenario(plan, after: episodeCount, founders: founders), restoring: backup, after: world)
    world.begin()
    for node in 0..<founders { try waitUntilReady(node) }
  }
}

extension SimulatedNode {
  /// Whether the node would take its operator's consent to a change.
  fileprivate func mayConsent(to change: ValidatorChange) -> Bool {
    guard let statuses = chain?.ledger.validatorStatuses else { return false }
    return withSwarm { swarm in
      guard let engine = swarm.finality?.engine, engine.consentBlocker == nil else {
        return false
      }
      // Why the change is rejected does not matter: the operator asks again.
      return (try? change.rotation(after: engine.validators, statuses)) != nil
        && change.added.allSatisfy(swarm.gossip.isConnected)
    } == true
  }
}
