internal import SwarmBackend
internal import AgentService
internal import CausalClocks
internal import Configuration
internal import CoreKit
internal import MembershipCore
internal import NodeCore
internal import Primitives
internal import QUICTransport
internal import Reactor
internal import Records
internal import ServiceKit
internal import SwarmRuntime
internal import Telemetry

/// Detection of the node's health conditions.
extension NodeHost {
  typealias Finding = ConditionFinding

  var conditions: [ConditionReport] { fleet.main.conditions }
  var isRemoved: Bool {
    withMachine { [configuration] in $0.control.isRemoved(configuration.node) }
  }

  /// The conditions of the node and of the cluster.
  var environmentConditions: [Finding] { nodeConditions + (isRemoved ? [] : clusterConditions) }

  /// Starts checking the node's health every second.
  func startHealthChecks() {
    let timer = loop.makeTimer { [unowned self] in
      checkDisk(at: moment.instant)
      fleet.main.checkHealth()
      notifyServiceManager()
      scheduleHealthCheck()
    }
    healthMonitor.timer = timer
    checkDisk(at: moment.instant)
    scheduleHealthCheck()
  }

  private func scheduleHealthCheck() {
    guard let timer = healthMonitor.timer else { return }
    let isCatchingUp =
      fleet.main.healthCheckedAt == nil
      || fleet.main.lastConditions.contains { $0.condition == .catchingUp }
    let interval = isCatchingUp ? HealthMonitor.catchUpInterval : HealthMonitor.checkInterval
    loop.arm(timer, at: loop.now() + interval.nanoseconds)
  }

  private func checkDisk(at now: Instant) {
    let handle = loop.handle
    let host = LoopBound(self)
    healthMonitor.checkDisk(configuration.dataDirectory, at: now) { bytes in
      _ = handle.post { _ in host.value?.healthMonitor.record(diskBytes: bytes) }
    }
  }

  // MARK: This node

  private var nodeConditions: [Finding] {
    var found: [Finding] = []
    if let fatal { found.append((.stopping, fatal)) }
    if isRemoved { found.append((.removed, nil)) }
    if isDiskFull {
      found.append((.diskFull, nil))
    } else if let reason = healthMonitor.lowDisk {
      found.append((.diskLow, reason))
    }
    let missing = swarms.flatMap(\.missingWrites)
    if !missing.isEmpty {
      found.append((.dataLost, "this node has lost " + NodeHost.list(missing)))
    }
    if core.time.isHostSkewed { found.append((.clockWrong, clockOffset)) }
    if !links.faults.isEmpty {
      found.append((.networkDisturbed, "the operator has injected \(links.faults.count) faults"))
    }
    let reporters = links.disconnectedReporters.map(\.key.short)
    if !reporters.isEmpty {
      found.append(
        (.keyInUse, "\(NodeHost.list(reporters)) saw another process using this node's key"))
    }
    if let count = healthMonitor.connectionsMax {
      found.append((.fewConnections, "at most \(count) agents can connect at a time"))
    }
    if let reason = keyRotator?.failure { found.append((.keyRotationFailed, reason)) }
    if let reason = healthMonitor.adminFault { found.append((.noAdminSocket, reason)) }
    return found
  }

  // MARK: The cluster

  private var clusterConditions: [Finding] {
    var found: [Finding] = []
    if !isQuorumReachable {
      let voters = voters
      found.append(
        (
          .noQuorum,
          NodeStatus.describeReachable(
            voters.count(where: links.isReachable), ofVoters: voters.count)
        ))
    }
    if core.control.leaderNode == nil { found.append((.noLeader, lostLogOfSmallCluster)) }
    if !links.dialled.isEmpty, !links.hasPeers {
      let seeds = configuration.settings.transportSeeds.map(\.description)
      let known = links.dialled.entries.map(\.value)
        .filter { $0 != NetworkAddress.placeholder.description }
      found.append(
        (
          .alone,
          "no other node is reachable, "
            + (known.isEmpty ? "not even " : "neither at \(NodeHost.list(known)) nor ")
            + "at the seeds (\(seeds.isEmpty ? "none" : NodeHost.list(seeds)))"
        ))
    }
    if let reason = brokenLinks { found.append((.linkBroken, reason)) }
    if let reason = olderMembers { found.append((.oldMembers, reason)) }
    if main.isOpen, case let behind = fleet.swarmsBehind, !behind.isEmpty {
      found.append(
        (.swarmsBehind, "these swarms have not caught up here: \(NodeHost.list(behind))"))
    }
    return found
  }

  /// The explanation for an initial member that has lost its Raft log: with one or two voters, no
  /// majority is left to restore it, so waiting does not help.
  private var lostLogOfSmallCluster: String? {
    let isInitialMember = configuration.genesis.voters.contains { $0.node == configuration.node }
    guard isInitialMember, voters.isEmpty, members.count <= 2 else { return nil }
    return "this node has lost its Raft log and knows no leader: a cluster of one or two nodes "
      + "cannot replace a disk, and must be restored from a backup; if only the Raft log is "
      + "lost, run 'recover --sole-voter' at the other node"
  }

  private var brokenLinks: String? {
    guard links.isUp else { return nil }
    let name = { [links] (key: PeerKey) in links.names[NodeID(key: key)] ?? key.short }
    let routes = links.transport.relayedPeers.filter { links.isReachable(NodeID(key: $0.peer)) }
    let texts = routes.map { "\(name($0.peer)) (relayed by \(name($0.relay)))" }
    return texts.isEmpty
      ? nil : "no direct link between \(configuration.settings.name) and \(NodeHost.list(texts))"
  }

  private var olderMembers: String? {
    guard main.protocolVersion < ProtocolVersion.latest else { return nil }
    let older = core.control.membership.members.filter {
      $0.state != .removed && $0.attributes.protocolVersion < ProtocolVersion.latest
    }
    guard !older.isEmpty else { return nil }
    let names = older.map { member in
      let protocolVersion = member.attributes.protocolVersion
      let version =
        protocolVersion == 0
        ? "unknown version" : ProtocolVersion.firstRelease(supporting: protocolVersion)
      return "\(member.node.key.short) (\(version))"
    }
    return
      "the features of version \(ProtocolVersion.firstRelease(supporting: ProtocolVersion.latest)) "
      + "are waiting for " + NodeHost.list(names)
  }

  private static func list(_ names: [String]) -> String { names.joined(separator: ", ") }

}
