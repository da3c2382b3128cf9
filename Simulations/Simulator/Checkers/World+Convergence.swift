internal import GossipCore
internal import NodeCore
internal import Primitives
internal import Records
internal import ScenarioLanguage
internal import SwarmState

/// Checks that all nodes converge after the faults end.
extension World {
  func checkConvergence() {
    // A moving swarm needs the control plane until it is terminated.
    if otherWorlds.contains(where: { $0.placement != nil && $0.convergedAt == nil }) {
      return queue.add(.convergenceCheck, at: now + .milliseconds(10))
    }
    let difference = placement.map { $0.findBlocker() } ?? findDifference()
    let unreadable = difference == nil ? findUnreadable() : nil
    guard let failure = difference ?? unreadable?.found else {
      convergedAt = now
      addToTrace { "all nodes hold the same" }
      return
    }
    let limit = Instant.origin + scenario.duration + scenario.convergence
    if now >= limit {
      report(unreadable?.checker ?? .convergence, failure.node, failure.text)
    } else {
      queue.add(.convergenceCheck, at: min(limit, now + .milliseconds(10)))
    }
  }

  /// The first difference between the nodes, if there is one.
  func findDifference() -> (node: Int?, text: String)? {
    var reference: Frontier?
    let members = members
    for node in members {
      guard
        let (frontier, synced) = node.withSwarm({ ($0.gossip.frontier, $0.gossip.syncedFrontier) }
        )
      else { return (node.index, "the node is not running") }
      let applied = honestLanes(frontier)
      if honestLanes(synced) != applied {
        return (node.index, "some applied operations are not durable")
      }
      if let reference, reference != applied {
        return (node.index, describe(applied, against: reference))
      }
      reference = reference ?? applied
      if node.withSwarm({ $0.areTablesSettled }) != true {
        return (node.index, "the tables lag behind the lanes")
      }
      if byzantine.isEmpty, rowsDigest(of: members[0]) != rowsDigest(of: node) {
        return (node.index, "the frontiers are equal but the rows differ")
      }
      for adversary in byzantine.keys.sorted() where !isFrozen(nodes[adversary].lane, at: node) {
        return (node.index, "the node has no proof against node \(adversary + 1)")
      }
    }
    let count = ledger.pending.values.count { byzantine[$0.node] == nil }
    if count > 0 { return (nil, "\(count) writes have no response") }
    return findFinalityDifference()
      ?? (swarmIndex == .main ? findControlDifference() : nil) ?? findOutdatedVersion()
      ?? findUnsettledQuestion() ?? findLifecycleMismatch() ?? findOutcomeMismatch()
      ?? findLostHiddenAnswers()
      ?? findMemoryDifference() ?? findRetentionDifference()
  }

  /// Returns the first acknowledged write of a `WriteKind` that a member cannot read, and the
  /// invariant that is violated if that persists.
  func findUnreadable() -> (checker: Checker, found: (node: Int?, text: String))? {
    for node in members {
      guard let write = operations.acknowledged.first(where: { !$0.isReadable(node) }) else {
        continue
      }
      let states = members.compactMap { member in
        write.describe.map { "; node \(member.index + 1): \($0(member))" }
      }
      let text = "\(write.name) was acknowledged but is not readable" + states.joined()
      return (write.checker, (node.index, text))
    }
    return nil
  }

  private func rowsDigest(of node: SimulatedNode) -> Digest? {
    node.withSwarm { $0.tables.rowsDigest }
  }

  private func isFrozen(_ lane: LaneID, at node: SimulatedNode) -> Bool {
    guard case .equivocation = node.withSwarm({ $0.gossip.fault(of: lane) }) ?? nil else {
      return false
    }
    return true
  }

  /// Returns the frontier without Byzantine nodes' lanes, on which nodes need not agree.
  private func honestLanes(_ frontier: Frontier) -> Frontier {
    var honest = Frontier()
    for entry in frontier.entries {
      if let author = ledger.authors[entry.lane], byzantine[author] != nil { continue }
      honest[entry.lane] = entry.number
    }
    return honest
  }

  private func describe(_ frontier: Frontier, against reference: Frontier) -> String {
    for lane in ledger.authors.sorted(by: { $0.value < $1.value }).map(\.key)
    where frontier[lane] != reference[lane] {
      let author = (ledger.authors[lane] ?? 0) + 1
      return "the node holds \(frontier[lane]) bundles of node \(author)'s lane, the first holds "
        + "\(reference[lane])"
    }
    return "the frontiers differ in a foreign lane"
  }
}
