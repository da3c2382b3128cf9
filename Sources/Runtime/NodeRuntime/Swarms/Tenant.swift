internal import AgentAPI
internal import AgentService
internal import Configuration
internal import ControlCore
internal import CoreKit
internal import HandlerKit
internal import NodeCore
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmRuntime
internal import Telemetry

/// The control state's assignment of a swarm to this node: its record, hosts, limits and duties.
final class Tenant {
  /// The time after which a swarm that has failed is opened again.
  private static let retryDelay = TimeSpan.seconds(30)

  unowned let fleet: SwarmFleet
  let index: SwarmIndex
  let configuration: NodeConfiguration
  let logger: Logger
  let directoryName: String
  private(set) var record: SwarmRecord
  private(set) var settings: ControlSettings
  private(set) lazy var hosted = HostedSwarm(setup, as: index, at: node, tenant: self)
  private(set) lazy var peers = SwarmNetwork(of: self)
  private(set) lazy var duties = HostDuties(of: self)
  private(set) lazy var controlCopy = ControlCopy(of: self)
  private(set) var failure: (reason: String, at: Instant)?
  /// The time before which no paced bulk write of this swarm starts.
  var bulkDue = Instant.origin
  var isBackingUpForPeer = false

  init(_ record: SwarmRecord, as index: SwarmIndex, in fleet: SwarmFleet) throws {
    self.record = record
    self.index = index
    self.fleet = fleet
    directoryName = record.genesis.directoryName
    configuration = fleet.node.configuration.hosting(record.genesis)
    logger = fleet.node.logger.adding(LogField("swarm", record.name))
    settings = fleet.controlState.scope(record.number).settings
    try hosted.resetCore()
  }

  var node: NodeHost { fleet.node }
  var swarm: SwarmHost { hosted.swarm }
  var replica: SwarmReplica? { record.host(configuration.node) }
  /// The API, if this node serves the swarm's clients.
  var servingAPI: AgentAPI? {
    guard swarm.isOpen, replica?.state == .active, let api = hosted.api else { return nil }
    return api.service.shared.isLost ? nil : api
  }
  var isDeparting: Bool {
    guard let replica, replica.isLeaving else { return false }
    return duties.confirmedVersion == record.version
  }
  var isQuorumReachable: Bool { isQuorum(peers.isReachable) }

  func isQuorum(_ isIncluded: (NodeID) -> Bool) -> Bool {
    record.voterSets.allSatisfy { 2 * $0.count(where: isIncluded) > $0.count }
  }

  /// The conditions of the disk and of the other hosts.
  var environmentConditions: [ConditionFinding] {
    var findings: [ConditionFinding] = node.isDiskFull ? [(.diskFull, nil)] : []
    if swarm.isOpen, !isQuorumReachable {
      let hosts = record.activeHosts
      findings.append(
        (
          .noQuorum,
          "\(hosts.count(where: peers.isReachable)) of \(hosts.count) hosts are reachable"
        ))
    }
    if let writes = swarm.missingWrites.first {
      findings.append((.dataLost, "this node has lost \(writes)"))
    }
    return findings
  }

  private var setup: SwarmSetup {
    var setup = SwarmSetup(configuration, logger: logger, reserve: node.reserve)
    setup.cacheBytesMax = max(Int(record.settings[.memoryBytes]) / 16, 1 << 20)
    setup.niceness = 4 * Int32(record.settings[.priority] - 1)
    return setup
  }

  func open() {
    swarm.open { [configuration, settings = record.settings, since = replica?.since ?? 0] in
      try configuration.checkMasterKey(for: settings)
      try NodeEncryption.prepare(configuration.swarmDirectory, under: configuration.masterKey)
      try SwarmFiles.mark(configuration.swarmDirectory, configuration.genesis, since: since)
    }
  }

  func makeBudget(_ shared: SharedServices) -> SwarmBudget {
    let budget = SwarmBudget(record.number, of: shared)
    budget.throttle.weights = { [unowned self] in (record.settings.weight, fleet.busyWeight) }
    budget.throttle.startBulk = { [unowned self] in startBulk(bytes: $0) }
    return budget
  }

  /// Adopts the swarm's latest record.
  func update(_ latest: SwarmRecord) {
    let wasActive = replica?.state == .active
    (record, settings) = (latest, fleet.controlState.scope(latest.number).settings)
    // Clients reconnect, and are sent to other hosts.
    if wasActive, replica?.state != .active { hosted.api?.service.onSuspend() }
    peers.update()
  }

  func tick() {
    let now = node.moment.instant
    if let failure, !swarm.isOpen, !swarm.isOpening, now >= failure.at + Tenant.retryDelay {
      open()
    }
    peers.update()
    // Reports run their own check.
    let isStable =
      hosted.lastConditions.isEmpty && hosted.catchUp.isCaughtUp && record.changingHost == nil
    if !isStable || now >= (hosted.healthCheckedAt ?? .origin) + .seconds(3) {
      hosted.checkHealth(force: true)
    }
    if swarm.isOpen, let service = hosted.api?.service { duties.perform(service) }
    controlCopy.update()
  }

  func swarmDid(_ change: SwarmChange) {
    switch change {
    case .changeMembers, .raiseCondition: return
    case .fail(let reason):
      failure = (reason, node.moment.instant)
      logger.log(.error, "a swarm has stopped", ["reason": reason])
    case .close: break
    case .reopen: failure = nil
    }
    peers.update()
    fleet.tickSoon()
  }
}
