internal import ControlCore
internal import GossipCore
internal import MembershipCore
package import Primitives
internal import RaftCore
internal import Records
internal import SwarmState

/// An observer that decides whether a node has caught up with the lanes and the Raft log.
///
/// Under load a node always trails its peers a little. So the watch sets a goal, which is what the
/// peers have at that moment, and the node has caught up once the goal is on its disk. It has to do
/// that after its start, and again whenever it lost contact with the leader.
package struct CatchUpWatch: Sendable {
  /// The longest time without the leader's commit index; longer than an election takes.
  private static let staleMillisecondsMax: UInt64 = 5_000

  /// The reason that a node has not caught up.
  package enum Lag: Hashable, Sendable {
    /// It has not applied what the leader has recently committed.
    case raftLog
    /// Too few voters have reported their lanes to include every quorum write.
    case peers(reported: Int, needed: Int)
    /// Bundles that peers have are not durable and applied here.
    case lanes
    /// The Raft configuration does not assign it its role yet.
    case raftRole
  }

  private struct Goal: Sendable {
    let frontier: Frontier
    /// The peers whose progress it includes.
    let peers: [NodeID]
    let since: Instant
    /// The batch that makes it durable, once it is applied.
    var batch: UInt64?
  }

  /// Whether cards, members and everything else that lanes and Raft log carry are current.
  package private(set) var isCaughtUp = false
  /// An instant such that this node has every bundle that any member had then.
  package private(set) var completeAsOf: Instant?
  /// Whether it has caught up since its start, so that its own disk counts as a copy.
  private var hasCaughtUp = false
  private var goal: Goal?
  private var checkedAt: Instant?

  private let swarmIndex: Int

  /// Creates the watch of a swarm that has just been opened.
  package init(of swarm: SwarmIndex = .main) { swarmIndex = Int(swarm.value) }

  /// Returns what the node lacks now. Call it at least once a second.
  package mutating func check(at machine: borrowing NodeMachine, now: Instant) -> Lag? {
    let isLogCurrent = CatchUpWatch.isLogCurrent(machine.control, at: now)
    let wasPaused = checkedAt.map {
      now.since($0) > .milliseconds(CatchUpWatch.staleMillisecondsMax)
    }
    checkedAt = now
    if !isLogCurrent || wasPaused == true { (isCaughtUp, goal) = (false, nil) }
    guard isLogCurrent else { return .raftLog }
    // The second attempt is for a goal that is reached as soon as it is set.
    for _ in 0..<2 {
      guard let peers = reachGoal(machine, at: now) else { break }
      if shortfall(of: peers, machine) == nil { (isCaughtUp, hasCaughtUp) = (true, true) }
    }
    guard isCaughtUp else {
      return shortfall(of: machine.swarms[swarmIndex].gossip.handshakenPeers, machine) ?? .lanes
    }
    return swarmIndex != 0 || CatchUpWatch.hasRole(machine.control) ? nil : .raftRole
  }

  // MARK: Lanes

  /// Sets a goal if there is none. Returns the peers that it covers once it is reached.
  private mutating func reachGoal(_ machine: borrowing NodeMachine, at now: Instant) -> [NodeID]? {
    let swarm = machine.swarms[swarmIndex]
    let ahead = swarm.gossip.frontierAhead
    let connected = swarm.gossip.handshakenPeers
    var goal = goal ?? Goal(frontier: ahead, peers: connected, since: now)
    // Until the ledger has reached the active protocol version, newer operations are not applied.
    if goal.batch == nil, !swarm.tables.hasPostponed,
      swarm.protocolVersion >= machine.cluster.protocolVersion
    {
      // Skip bundles that no peer offers any more, such as those of a forked lane.
      let isDelivered = goal.frontier.entries.allSatisfy { lane, number in
        swarm.gossip.head(of: lane)?.number ?? 0 >= min(number, ahead[lane])
      }
      if isDelivered { goal.batch = swarm.lastBatch }
    }
    guard let batch = goal.batch, swarm.isDurable(batch: batch) else {
      self.goal = goal
      return nil
    }
    self.goal = nil
    let peers = goal.peers.filter(connected.contains)
    let control = machine.control
    let hosts = machine.numbers[swarmIndex].flatMap(control.state.swarm)?.hosts.map(\.node)
    let isComplete = (hosts ?? control.known.map(\.node)).allSatisfy {
      $0 == swarm.node || peers.contains($0) || control.isRemoved($0)
    }
    if isComplete { completeAsOf = goal.since }
    return peers
  }

  /// Checks that some peers intersect every majority of the voters. A node that has just started
  /// does not count itself: its disk may have been replaced.
  private func shortfall(of peers: [NodeID], _ machine: borrowing NodeMachine) -> Lag? {
    let own = machine.configuration.node
    for voters in machine.view(of: swarmIndex).voterSets {
      let others = voters.filter { $0 != own }
      let ownCount = hasCaughtUp ? voters.count - others.count : 0
      let needed = min((voters.count + 1) / 2 - ownCount, others.count)
      let reported = others.count(where: peers.contains)
      if reported < needed { return .peers(reported: reported, needed: needed) }
    }
    return nil
  }

  // MARK: The Raft log

  private static func isLogCurrent(_ control: ControlPlane, at now: Instant) -> Bool {
    if control.isEdgeWithoutLog { return true }
    guard let freshAt = control.freshAt else { return false }
    // A leader that loses its majority steps down by itself.
    return control.raft.isLeader
      || max(now, freshAt).since(freshAt) <= .milliseconds(staleMillisecondsMax)
  }

  /// Whether the node is listed in its current incarnation, and is a voter if it should be.
  private static func hasRole(_ control: ControlPlane) -> Bool {
    if control.isEdgeWithoutLog { return true }
    let (own, configuration) = (control.member, control.raft.configuration)
    guard configuration.member(own.id) != nil,
      !configuration.members(of: own.node).contains(where: {
        $0 != own && configuration.isVoter($0.id)
      })
    else { return false }
    return configuration.isVoter(own.id) || control.desiredRole(of: own.node) != .voter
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
