internal import ControlCore
internal import GossipCore
internal import MembershipCore
package import Primitives
internal import RaftCore
internal import Records
internal import SwarmState

/// A tracker that decides whether a node has caught up with the lanes and the Raft log.
///
/// Under load a node always trails its peers a little. So the tracker fixes the peers' current
/// frontier as a target, and the node has caught up once the target is durable locally. A node must
/// catch up after startup, and again after losing contact with the leader.
package struct CatchUpTracker: Sendable {
  /// The longest time without the leader's commit index; longer than an election takes.
  private static let staleMillisecondsMax: UInt64 = 5_000

  /// The reason that a node has not caught up.
  package enum Lag: Hashable, Sendable {
    /// The node has not applied the leader's recent commits.
    case raftLog
    /// Too few voters have reported their lanes to include every quorum write.
    case peers(reported: Int, needed: Int)
    /// Bundles that peers have are not durable and applied here.
    case lanes
    /// The Raft configuration does not assign the node its role yet.
    case raftRole
  }

  private struct Target: Sendable {
    let frontier: Frontier
    /// The peers whose progress the frontier includes.
    let peers: [NodeID]
    let since: Instant
    /// The storage batch that makes the target durable; set once the target is applied.
    var batch: UInt64?
  }

  /// Whether cards, members and everything else that lanes and Raft log carry are current.
  package private(set) var isCaughtUp = false
  /// An instant such that this node has every bundle that any member had then.
  package private(set) var completeAsOf: Instant?
  /// Whether the node has caught up since startup, so that its own disk counts as a copy.
  private var hasCaughtUp = false
  private var target: Target?
  private var checkedAt: Instant?

  private let swarmIndex: Int

  /// Creates the tracker for a swarm that has just been opened.
  package init(of swarm: SwarmIndex = .main) { swarmIndex = Int(swarm.value) }

  /// Returns the reason that the node lags, or `nil` if it has caught up. Call at least once a
  /// second.
  package mutating func check(at machine: borrowing NodeMachine, now: Instant) -> Lag? {
    let isLogCurrent = CatchUpTracker.isLogCurrent(machine.control, at: now)
    let staleAfter = TimeSpan.milliseconds(CatchUpTracker.staleMillisecondsMax)
    let wasPaused = checkedAt.map { now.since($0) > staleAfter } ?? false
    checkedAt = now
    if !isLogCurrent || wasPaused {
      isCaughtUp = false
      target = nil
    }
    guard isLogCurrent else { return .raftLog }
    // The second attempt is for a target that is reached as soon as it is set.
    for _ in 0..<2 {
      guard let peers = checkTarget(machine, at: now) else { break }
      if shortfall(of: peers, machine) == nil { (isCaughtUp, hasCaughtUp) = (true, true) }
    }
    guard isCaughtUp else {
      return shortfall(of: machine.swarms[swarmIndex].gossip.handshakenPeers, machine) ?? .lanes
    }
    return swarmIndex != 0 || CatchUpTracker.hasRole(machine.control) ? nil : .raftRole
  }

  // MARK: Lanes

  /// Sets a target if there is none. Returns the target's peers once it is reached.
  private mutating func checkTarget(_ machine: borrowing NodeMachine, at now: Instant) -> [NodeID]?
  {
    let swarm = machine.swarms[swarmIndex]
    let peerFrontier = swarm.gossip.frontierAhead
    let connectedPeers = swarm.gossip.handshakenPeers
    var target = target ?? Target(frontier: peerFrontier, peers: connectedPeers, since: now)
    // Until the ledger has reached the active protocol version, newer operations are not applied.
    if target.batch == nil, !swarm.tables.hasPostponed,
      swarm.protocolVersion >= machine.cluster.protocolVersion
    {
      // Skip bundles that no peer offers any more, such as those of a forked lane.
      let isDelivered = target.frontier.entries.allSatisfy { lane, number in
        let delivered = swarm.gossip.head(of: lane)?.number ?? 0
        return delivered >= min(number, peerFrontier[lane])
      }
      if isDelivered { target.batch = swarm.lastBatch }
    }
    guard let batch = target.batch, swarm.isDurable(batch: batch) else {
      self.target = target
      return nil
    }
    self.target = nil
    let peers = target.peers.filter(connectedPeers.contains)
    let control = machine.control
    let hosts = machine.swarmNumbers[swarmIndex].flatMap(control.state.swarm)?.hosts.map(\.node)
    let isComplete = (hosts ?? control.knownMembers.map(\.node)).allSatisfy {
      $0 == swarm.node || peers.contains($0) || control.isRemoved($0)
    }
    if isComplete { completeAsOf = target.since }
    return peers
  }

  /// Checks that some peers intersect every majority of the voters. A node that has just started
  /// does not count itself: its disk may have been replaced.
  private func shortfall(of peers: [NodeID], _ machine: borrowing NodeMachine) -> Lag? {
    let localNode = machine.configuration.node
    for voters in machine.view(of: swarmIndex).voterSets {
      let otherVoters = voters.filter { $0 != localNode }
      let localCount = hasCaughtUp ? voters.count - otherVoters.count : 0
      let needed = min((voters.count + 1) / 2 - localCount, otherVoters.count)
      let reported = otherVoters.count(where: peers.contains)
      if reported < needed { return .peers(reported: reported, needed: needed) }
    }
    return nil
  }

  // MARK: The Raft log

  private static func isLogCurrent(_ control: ControlPlane, at now: Instant) -> Bool {
    guard let freshAt = control.freshAt else { return false }
    // A leader that loses its majority steps down by itself.
    return control.raft.isLeader
      || max(now, freshAt).since(freshAt) <= .milliseconds(staleMillisecondsMax)
  }

  /// Whether the node is listed in its current incarnation, and is a voter if it should be.
  private static func hasRole(_ control: ControlPlane) -> Bool {
    let localMember = control.member
    let configuration = control.raft.configuration
    guard configuration.member(localMember.id) != nil,
      !configuration.members(of: localMember.node).contains(where: {
        $0 != localMember && configuration.isVoter($0.id)
      })
    else { return false }
    return configuration.isVoter(localMember.id)
      || control.desiredRole(of: localMember.node) != .voter
      || configuration.voters.count >= Int(control.state.settings.votersMax)
  }
}

extension SwarmMachine {
  /// The batch that holds the latest change, whether or not it has been handed to storage.
  fileprivate var lastBatch: UInt64 {
    batch.bundles.isEmpty && batch.rows.isEmpty
      ? batchesInFlight.last?.sequence ?? 0 : batch.sequence
  }

  fileprivate func isDurable(batch sequence: UInt64) -> Bool {
    sequence == 0 || sequence < batchesInFlight.first?.sequence ?? batch.sequence
  }
}
