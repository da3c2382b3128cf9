internal import GossipCore
internal import ControlCore
internal import Primitives
package import Records

/// The steps that empty a node: its swarms, its vote, its memories, and last its membership.
extension MemberReconciler {
  func departure(_ change: MemberChange) -> Step? {
    guard change.terms.kind != .validators, let leaver = change.terms.leaver,
      !control.isRemoved(leaver)
    else { return nil }
    let isDown = !reachable.contains(leaver)
    let mayLoseData = isDown && !change.isLeaverLost
    if mayLoseData, let step = awaitingData(of: leaver, change) { return step }
    let moves = state.swarms.compactMap { move($0, off: leaver, change) }
    if let step = moves.first(where: { $0.operation != nil }) ?? moves.first { return step }
    if let step = awaiting(change.successor(on: main)) { return step }
    if control.desiredRole(of: leaver) != .edge {
      if let fault = demotionFault(of: leaver) { return Step(fault) }
      return Step("demoting \(name(leaver))", .setMember(leaver, role: .edge))
    }
    if votes(leaver) { return Step("demoting \(name(leaver))") }
    var step = Step(
      isDown ? "removing \(name(leaver))" : "moving the data of \(name(leaver))",
      change.terms.invites ? .removeMember(leaver) : change.advancing(to: .done))
    step.handover = isDown ? nil : leaver
    return step
  }

  /// Returns the wait for a leaver that is down, unless it is in a group and others have its data.
  private func awaitingData(of leaver: NodeID, _ change: MemberChange) -> Step? {
    guard change.isOfGroup else {
      let remedy = change.terms.invites ? "run member replace again" : "run member drain --force"
      return Step("waiting for \(name(leaver)), which is unreachable; if it is lost, \(remedy)")
    }
    let lacking = members.filter { reachable.contains($0) && incomplete.contains($0) }
    guard lacking.isEmpty else {
      return Step("waiting until all data is held by \(list(lacking)); see their health conditions")
    }
    guard soleReplicas.contains(leaver) else { return nil }
    return Step(
      "no reachable member replicates some memories of \(name(leaver)); start it, or give them up "
        + "with member drain --force")
  }

  private func move(_ swarm: SwarmRecord, off leaver: NodeID, _ change: MemberChange) -> Step? {
    guard let replica = swarm.host(leaver) else { return nil }
    guard swarm.drainingMilliseconds == nil else {
      return Step("waiting for the termination of \(swarm.name)")
    }
    let text = "moving \(swarm.name) off \(name(leaver))"
    let successor = change.successor(on: swarm.chain)
    let isUp = reachable.contains(leaver)
    let removal = Step(text, .swarm(swarm.number, .changeHost(leaver, isUp ? .remove : .evict)))
    // An eviction would not wait for validators that have lost their quorum.
    if let fault = finalityFault(on: swarm.chain, of: swarm.name) { return Step(fault) }
    if let changing = swarm.changingHost {
      guard changing.node == leaver else {
        return awaiting(changing.isLeaving ? nil : changing.node) ?? Step(text)
      }
      // A graceful removal needs the leaver, so it turns into an eviction if that goes down.
      let isUnderWay = isUp ? replica.isLeaving : replica.state == .evicting
      return isUnderWay ? Step(text) : removal
    }
    if let successor, swarm.host(successor) == nil {
      if let step = awaiting(successor) { return step }
      if let fault = hostFault(of: successor, in: swarm) { return Step(fault) }
      return Step(text, .swarm(swarm.number, .changeHost(successor, .add)))
    }
    if !swarm.genesis.followsHosts,
      let step = validatorStep(change, on: swarm.chain, of: swarm.name)
    {
      return step
    }
    if let fault = fault(replacing: leaver, by: nil, on: swarm.chain, of: swarm.name) {
      return Step(fault)
    }
    return removal
  }
}

extension ControlPlane {
  /// Whether a node is removed, or is in the last step of its replacement.
  package func isDeparting(_ node: NodeID) -> Bool {
    if isRemoved(node) { return true }
    guard desiredRole(of: node) == .edge else { return false }
    return state.memberChanges.contains {
      $0.phase == .running && $0.terms.kind == .replace && $0.terms.leaver == node
    }
  }
}

extension SwarmMachine {
  /// Returns the head of the local lane, if no write is pending and a peer has synced it.
  package func ownHead(replicatedToAnyOf peers: [NodeID]) -> UInt64? {
    guard queue.isEmpty else { return nil }
    let head = gossip.head(of: gossip.ownLane)?.number ?? 0
    for peer in peers where gossip.synced(gossip.ownLane, at: peer) >= head { return head }
    return nil
  }
}
