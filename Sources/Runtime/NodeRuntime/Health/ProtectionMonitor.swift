internal import NodeCore
internal import CoreKit
internal import Configuration
internal import BFTCore
internal import AgentService
internal import ControlCore
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmBackend
internal import SwarmRuntime
internal import Wire

/// The collector of all members' reports, from which any node can assess every swarm.
final class ProtectionMonitor {
  /// The conditions of a host that endanger a swarm's data.
  private static let dangers: [HealthCondition] = [
    .copyLost, .dataLost, .finalityHalted, .ledgerDiffers, .backupLate, .backupIncomplete,
    .swarmsOrphaned,
  ]
  /// The conditions of a node that may lack data which is placed on it.
  private static let gaps: [HealthCondition] = [
    .catchingUp, .memoriesBehind, .memoriesUnavailable, .memoriesCorrupt, .swarmsBehind, .copyLost,
  ]
  private static let cacheTime = TimeSpan.milliseconds(200)
  /// The members that are polled per second, which bounds the cost in a large cluster.
  private static let pollsMax = 4

  private unowned let fleet: SwarmFleet
  private(set) var reports: [NodeID: ProtectionReport] = [:]
  private var polledAt: [NodeID: Instant] = [:]
  private var cache: (swarms: [SwarmProtection], revision: UInt64, until: Instant)?

  init(_ fleet: SwarmFleet) { self.fleet = fleet }

  private var node: NodeHost { fleet.node }

  var swarms: [SwarmProtection] {
    let now = node.moment.instant
    let state = fleet.controlState
    if let cache, now < cache.until, cache.revision == state.swarmsChanged { return cache.swarms }
    var cluster = SwarmProtection.Cluster()
    for member in node.members where member.role != nil {
      cluster.members.append(member.node)
      cluster.names[member.node] = member.name
      cluster.reports[member.node] =
        member.node == node.configuration.node ? localReport : reports[member.node]
      if node.links.isReachable(member.node) { cluster.reachable.insert(member.node) }
    }
    cluster.voters = node.voters
    cluster.hasLeader = !fleet.main.lastConditions.contains { $0.condition == .noLeader }
    cluster.nowMilliseconds = node.wallMilliseconds
    let swarms = ([nil] + state.swarms).map { SwarmProtection($0, in: cluster) }
    cache = (swarms, state.swarmsChanged, now + Self.cacheTime)
    return swarms
  }

  var localReport: ProtectionReport {
    var report = ProtectionReport()
    report.makesBackups = node.configuration.settings.backup != nil
    report.hasMasterKey = node.configuration.masterKey != nil
    report.hasAllData =
      node.main.isOpen && fleet.main.catchUp.isCaughtUp
      && !fleet.main.lastConditions.contains { Self.gaps.contains($0.condition) }
    report.lacksRaftVote = !node.withMachine { $0.control.hasVote }
    report.relayedPeers = node.links.relayedMembers.map(\.member)
    report.operatorKey = node.trust.pinnedKey ?? .zero
    report.policySerial = node.trust.policy?.serial ?? 0
    for hosted in fleet.hosted {
      report.replicas[hosted.swarmRecord?.number ?? 0] = replica(of: hosted)
    }
    return report
  }

  /// Acts on the reports, and requests those that are oldest.
  func poll() {
    if node.acceptsCommands { fleet.controlState.swarms.forEach(cancelTerminationIfUnsaved) }

    let now = node.moment.instant
    let due = node.links.dialTargets.entries.map(\.key).filter { peer in
      guard node.links.isConnected(peer) else { return false }
      guard let lastPoll = polledAt[peer] else { return true }
      return now >= lastPoll + .seconds(2)
    }
    let oldestFirst = due.sorted { polledAt[$0, default: .origin] < polledAt[$1, default: .origin] }
    for peer in oldestFirst.prefix(Self.pollsMax) { request(of: peer) { _ in } }
  }

  /// Requests the reports of all connected peers, and completes with those that did not respond.
  func refresh(completion: @escaping (_ silent: Set<NodeID>) -> Void) {
    let peers = node.links.connectedPeers.map(\.node)
    guard !peers.isEmpty else { return node.main.later { completion([]) } }
    var pendingCount = peers.count
    var silent = Set<NodeID>()
    for peer in peers {
      request(of: peer) { hasResponded in
        if !hasResponded { silent.insert(peer) }
        pendingCount -= 1
        if pendingCount == 0 { completion(silent) }
      }
    }
  }

  private func request(of peer: NodeID, completion: @escaping (Bool) -> Void) {
    polledAt[peer] = node.moment.instant
    fleet.calls.call(.protection, 0, [], to: peer, within: .seconds(2)) { [self] bytes in
      // The last report stays, because a node's backups outlive it.
      if let report = bytes.flatMap({ try? ProtectionReport(decoding: $0) }) {
        reports[peer] = report
      }
      completion(bytes != nil)
    }
  }

  /// A host that is down cannot report that it has made no last backup, so the other nodes do.
  private func cancelTerminationIfUnsaved(_ swarm: SwarmRecord) {
    guard swarm.drainingMilliseconds != nil else { return }
    let hosts = swarm.hosts.filter { host in
      let report = host.node == node.configuration.node ? localReport : reports[host.node]
      return report?.makesBackups ?? false
    }
    guard !hosts.isEmpty,
      !hosts.contains(where: { $0.hasConfirmed || node.links.isReachable($0.node) })
    else { return }
    fleet.propose(.swarm(swarm.number, .cancelTermination(version: swarm.version))) { _ in }
  }

  private func replica(of hosted: HostedSwarm) -> ProtectionReport.Replica? {
    var replica = ProtectionReport.Replica()
    let swarm = hosted.swarm
    let conditions = hosted.lastConditions
    // Peers would keep a report of the moment that a first opening takes.
    if hosted.api == nil, hosted.tenant?.failure == nil,
      node.moment.instant < hosted.createdAt + .seconds(5)
    {
      return nil
    }
    replica.isServing = swarm.isOpen && conditions.blockers.isEmpty
    if swarm.isOpen, let engine = swarm.machine.finality?.engine {
      replica.epoch = engine.epoch
      replica.validators = engine.validators.members
      replica.canVote = replica.isServing && !engine.isRecovering
    }
    replica.backedUpMilliseconds = swarm.backedUpMilliseconds ?? 0
    replica.problems =
      (conditions.filter { Self.dangers.contains($0.condition) }
      + fleet.main.lastConditions.filter { $0.condition == .masterKeyMissing }).map {
        .init($0.condition.rawValue, $0.text)
      }
    if let reason = swarm.backupFailure,
      !conditions.contains(where: { $0.condition == .backupLate })
    {
      replica.problems.append(.init("backup-failed", "the last backup failed: \(reason)"))
    }
    if let reason = hosted.tenant?.failure?.reason {
      replica.problems.append(.init("not-open", reason))
    }
    return replica
  }
}
