internal import AgentAPI
internal import AgentService
internal import CausalClocks
internal import Configuration
internal import ControlCore
internal import CoreKit
internal import MembershipCore
internal import NodeCore
internal import Primitives
internal import QUICTransport
internal import Reactor
internal import Records
internal import ServiceKit
internal import SwarmBackend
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
      for swarm in fleet.hosted { swarm.api?.checkLevels() }
      fleet.protectionMonitor.poll()
      memberDuties.perform()
      trust.preservePolicy()
      certificate?.poll()
      links.resolveNames()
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
    var findings: [Finding] = []
    if let fatal { findings.append((.stopping, fatal)) }
    if isRemoved { findings.append((.removed, nil)) }
    if servesOnlyLoopback { findings.append((.loopbackOnly, nil)) }
    if isDiskFull {
      findings.append((.diskFull, nil))
    } else if let reason = healthMonitor.lowDisk {
      findings.append((.diskLow, reason))
    }
    let lostWrites = swarms.flatMap(\.missingWrites)
    if !lostWrites.isEmpty {
      findings.append((.dataLost, "this node has lost " + NodeHost.list(lostWrites)))
    }
    if core.time.isHostSkewed { findings.append((.clockWrong, clockOffset)) }
    if !links.faults.isEmpty {
      findings.append((.networkDisturbed, "the operator has injected \(links.faults.count) faults"))
    }
    let reporters = links.disconnectedReporters.map(\.key.short)
    if !reporters.isEmpty {
      findings.append(
        (.keyInUse, "\(NodeHost.list(reporters)) saw another process using this node's key"))
    }
    if let count = healthMonitor.connectionsMax {
      findings.append((.fewConnections, "at most \(count) agents can connect at a time"))
    }
    let orphans = fleet.orphans
    if !orphans.isEmpty {
      findings.append(
        (
          .swarmsOrphaned,
          "this node keeps \(NodeHost.list(orphans)), but the control state "
            + "does not assign them to this node"
        ))
    }
    if let reason = keyRotator?.masterKeyFault { findings.append((.masterKeyMissing, reason)) }
    if let reason = keyRotator?.failure { findings.append((.keyRotationFailed, reason)) }
    if let reason = certificate?.warning { findings.append((.certificateExpiring, reason)) }
    if let reason = healthMonitor.adminFault { findings.append((.noAdminSocket, reason)) }
    return findings
  }

  /// Until the node has caught up, it may lack the settings or the policy that close it.
  private var servesOnlyLoopback: Bool {
    guard let api = fleet.main.api, fleet.main.catchUp.isCaughtUp else { return false }
    return api.service.access.servesOnlyLoopback
  }

  // MARK: The cluster

  private var clusterConditions: [Finding] {
    var findings: [Finding] = []
    if !isQuorumReachable {
      let voters = voters
      findings.append(
        (
          .noQuorum,
          NodeStatus.describeReachable(
            voters.count(where: links.isReachable), ofVoters: voters.count)
        ))
    }
    if core.control.leaderNode == nil { findings.append((.noLeader, lostLogOfSmallCluster)) }
    if !links.dialTargets.isEmpty, !links.hasPeers {
      let seeds = configuration.settings.transportSeeds.map(\.description)
      let addresses = links.dialTargets.entries.map(\.value)
        .filter { $0 != NetworkAddress.placeholder.description }
      findings.append(
        (
          .alone,
          "no other node is reachable, "
            + (addresses.isEmpty ? "not even " : "neither at \(NodeHost.list(addresses)) nor ")
            + "at the seeds (\(seeds.isEmpty ? "none" : NodeHost.list(seeds)))"
        ))
    }
    if let reason = brokenLinks { findings.append((.linkBroken, reason)) }
    if let reason = olderMembers { findings.append((.oldMembers, reason)) }
    if main.isOpen, let step = memberDuties.takeover { findings.append((.takingOver, step)) }
    let lagging = main.isOpen ? fleet.swarmsBehind : []
    if !lagging.isEmpty {
      findings.append(
        (.swarmsBehind, "these swarms have not caught up here: \(NodeHost.list(lagging))"))
    }
    return findings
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
    var routes = links.relayedMembers
    guard !routes.isEmpty else { return nil }
    // Two members behind NAT cannot dial each other, so their relay is no fault.
    let behindNAT = core.control.state.membersBehindNAT
    if behindNAT.contains(configuration.node) { routes.removeAll { behindNAT.contains($0.member) } }
    let name = { [links] (member: NodeID) in links.names[member] ?? member.key.short }
    let texts = routes.map { "\(name($0.member)) (relayed by \(name($0.relay)))" }
    return texts.isEmpty
      ? nil : "no direct link between \(configuration.settings.name) and \(NodeHost.list(texts))"
  }

  /// The members that are refused for their release, or else those that the upgrade waits for.
  private var olderMembers: String? {
    let older = core.control.membership.members.filter {
      $0.state != .removed && $0.attributes.protocolVersion < ProtocolVersion.latest
    }
    // The version of a member that has not been heard from is 0.
    let required = core.control.requiredVersion
    let refused = older.filter { (1..<required).contains($0.attributes.protocolVersion) }
    if let oldest = refused.map(\.attributes.protocolVersion).min() {
      return "\(NodeHost.list(refused.map(\.node.key.short))) cannot connect, because "
        + PeerLinks.refusal(ofVersion: oldest)
    }
    guard main.protocolVersion < ProtocolVersion.latest, !older.isEmpty else { return nil }
    let names = older.map { member in
      let isKnown = member.attributes.protocolVersion > 0
      let release = isKnown ? ProtocolVersion.floorRelease : "unknown version"
      return "\(member.node.key.short) (\(release))"
    }
    return "the features of version \(ProtocolVersion.latestRelease) are waiting for "
      + NodeHost.list(names)
  }

  private static func list(_ names: [String]) -> String { names.joined(separator: ", ") }

}
