package import Records
internal import GossipCore
internal import BFTCore
package import ControlCore

/// A tracker that decides when this host can confirm a change to a swarm's hosts.
///
/// Raft orders the change, but holds none of the swarm's data. So each host that learns of the
/// change records its current frontier as a target, and confirms once the target is durable on a
/// majority of the future hosts. From then on the host's acknowledgements carry the new version and
/// count toward no earlier quorum.
package struct HostChangeTracker: Sendable {
  /// An unmet precondition of a host's confirmation.
  package enum Blocker: String, Sendable {
    case catchingUp = "it is catching up"
    case replication = "its writes are not on a majority of the future hosts yet"
    case validators = "the validator set has not changed yet"
    case hiddenAnswers = "it holds commit-reveal answers to open questions"
    case memories = "memories are being moved"
  }

  private var target: (version: UInt64, frontier: Frontier)?

  package init() {}

  /// Returns the condition that blocks this host from confirming the swarm's version, if any.
  ///
  /// `areMemoriesPlaced` is true if the host stores the memories assigned to it, or has handed them
  /// over.
  package mutating func blocker(
    for swarm: SwarmRecord, in machine: borrowing SwarmMachine, isCaughtUp: Bool,
    areMemoriesPlaced: Bool, isReachable: (NodeID) -> Bool
  ) -> Blocker? {
    guard let subject = swarm.changingHost else { return nil }
    let gossip = machine.gossip
    let localNode = machine.node
    let isSurvivor =
      subject.state == .evicting && Self.hasAllThatRemains(of: swarm, in: gossip, isReachable)
    guard isCaughtUp || isSurvivor, gossip.voters.index == swarm.version else {
      return .catchingUp
    }
    if subject.node == localNode, !areMemoriesPlaced { return .memories }
    if subject.state == .joining { return nil }
    var frontier =
      target.flatMap { $0.version == swarm.version ? $0.frontier : nil } ?? gossip.frontier
    target = (swarm.version, frontier)
    if subject.node == localNode, subject.isLeaving {
      guard machine.reveals.isEmpty, machine.withheld.isEmpty else { return .hiddenAnswers }
      guard machine.queue.isEmpty, machine.waiters.isEmpty else { return .replication }
      frontier[gossip.ownLane] = gossip.head(of: gossip.ownLane)?.number ?? 0
    }
    let voters = swarm.nextVoters
    for (lane, number) in frontier.entries where gossip.fault(of: lane) == nil {
      let copies = voters.count {
        ($0 == localNode ? gossip.synced(lane) : gossip.synced(lane, at: $0)) >= number
      }
      guard 2 * copies > voters.count else { return .replication }
    }
    guard let engine = machine.finality?.engine,
      subject.isLeaving || swarm.genesis.followsHosts
    else { return nil }
    // A dead host can be evicted even if the validators cannot act without it.
    let canFinalize =
      engine.validators.members.count(where: isReachable) >= engine.validators.quorum
    if subject.state == .evicting, !canFinalize { return nil }
    // Nor does an addition wait for validators whose quorum has been evicted.
    if engine.validators.members.count(where: { swarm.host($0) != nil }) < engine.validators.quorum,
      subject.state == .promoting, swarm.activeHosts.allSatisfy(isReachable)
    {
      return nil
    }
    let isValidator = swarm.hosts.contains {
      $0.state != .active && engine.validators.index(of: $0.node) != nil
    }
    // Consent to a change that was then reversed stays valid until the epoch ends.
    let isConsentOpen =
      engine.ownChange.map { ($0.added + $0.removed).contains(subject.node) } ?? false
    let isSettled = engine.areValidatorsSettled && !(isConsentOpen && subject.state == .promoting)
    return isSettled && isValidator != subject.isLeaving ? nil : .validators
  }

  /// Whether too few hosts remain for this one to catch up, and it has everything that they offer.
  private static func hasAllThatRemains(
    of swarm: SwarmRecord, in gossip: borrowing Gossip, _ isReachable: (NodeID) -> Bool
  ) -> Bool {
    guard 2 * swarm.activeHosts.count <= swarm.hosts.count + 1,
      swarm.activeHosts.allSatisfy(isReachable)
    else { return false }
    for (lane, number) in gossip.frontierAhead.entries where gossip.fault(of: lane) == nil {
      let delivered = gossip.head(of: lane)?.number ?? 0
      if delivered < number { return false }
    }
    return true
  }

  /// Returns the change of validators that this host has yet to consent to. A host is added only
  /// while it is promoted, so one that was expelled for equivocation stays out.
  package static func consent(for swarm: SwarmRecord, in machine: borrowing SwarmMachine)
    -> FinalityPlaneEvent?
  {
    guard swarm.genesis.followsHosts, machine.gossip.voters.index == swarm.version,
      let engine = machine.finality?.engine, engine.consentBlocker == nil
    else { return nil }
    let localNode = machine.node
    let validators = engine.validators.members
    let removed = Array(
      validators.filter { swarm.host($0)?.isLeaving ?? true }.prefix(min(1, validators.count - 1)))
    // Adding a validator again ends the epoch, which voids consent to its reversed removal.
    let proposed = engine.proposedChanges.flatMap { $0.added + $0.removed }
    let added = swarm.hosts.filter { $0.state == .promoting }.map(\.node).filter {
      !validators.contains($0) || proposed.contains($0)
    }
    let hasConsented = engine.proposedChanges.contains {
      $0.added == added && $0.removed == removed && $0.supporters.contains(localNode)
    }
    let isEmpty = added.isEmpty && removed.isEmpty
    return hasConsented || isEmpty ? nil : .proposeChange(added: added, removed: removed)
  }
}
