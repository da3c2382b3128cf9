internal import SwarmBackend
internal import HandlerKit
internal import Reactor
internal import CoreKit
internal import Telemetry
internal import Configuration
internal import ControlService
internal import ServiceKit
internal import ControlCore
internal import NodeCore
internal import Primitives
internal import Records
internal import SwarmRuntime
internal import AgentAPI
internal import AgentService

/// A swarm other than `main` at one of its hosts: its runtime, its API, and the node as it sees it.
final class HostedSwarm {

  /// The time after which a swarm that has failed is opened again.
  private static let retryDelay = TimeSpan.seconds(30)

  unowned let fleet: SwarmFleet
  let index: SwarmIndex
  let configuration: NodeConfiguration
  let logger: Logger
  let directoryName: String
  private(set) var record: SwarmRecord
  private(set) var settings: ControlSettings
  private(set) lazy var swarm = SwarmHost(
    setup, as: index, of: self, on: node.loop, waits: PendingRequests())
  private(set) lazy var peers = SwarmNetwork(of: self)
  private(set) lazy var duties = HostDuties(of: self)
  /// The API, from the first opening on.
  private(set) var api: AgentAPI?
  private(set) var webhooks: WebhookSender?
  private(set) var failure: (reason: String, at: Instant)?
  private(set) var catchUp: CatchUpWatch
  private var debouncer = TroubleDebouncer()
  private var lookedAt = Instant.origin
  private(set) lazy var history = NodeHistory(at: node.moment.instant)
  /// The time before which no paced bulk write of this swarm starts.
  var bulkDue = Instant.origin
  weak var controlWatch: (any ControlWatching)?
  private(set) lazy var watchTimer = node.loop.makeTimer { [weak self] in
    self?.controlWatch?.timeReached()
  }

  init(_ record: SwarmRecord, as index: SwarmIndex, in fleet: SwarmFleet) throws {
    self.record = record
    self.index = index
    self.fleet = fleet
    directoryName = record.genesis.directoryName
    configuration = fleet.node.configuration.hosting(record.genesis)
    logger = fleet.node.logger.adding(LogField("swarm", record.name))
    settings = fleet.controlState.scope(record.number).settings
    catchUp = CatchUpWatch(of: index)
    try vacate()
  }

  var node: NodeHost { fleet.node }
  var replica: SwarmReplica? { record.host(configuration.node) }

  var setup: SwarmSetup {
    var setup = SwarmSetup(configuration, logger: logger, reserve: node.reserve)
    setup.cacheBytesMax = max(Int(record.settings[.memoryBytes]) / 16, 1 << 20)
    setup.niceness = 4 * Int32(record.settings[.priority] - 1)
    return setup
  }

  /// The API, if this node serves the swarm's clients.
  var servingAPI: AgentAPI? { swarm.isOpen && replica?.state == .active ? api : nil }

  /// Whether a request or a connection could still call into the swarm.
  var isInUse: Bool { api?.connectionCount ?? 0 > 0 }

  /// Replaces the core by an empty one.
  func vacate() throws {
    node.place(try setup.vacantMachine(at: node.moment), as: index, number: record.number)
  }

  func open() {
    swarm.open { [configuration, settings = record.settings, since = replica?.since ?? 0] in
      try configuration.checkMasterKey(for: settings)
      try NodeEncryption.prepare(configuration.swarmDirectory, under: configuration.masterKey)
      try SwarmFiles.mark(configuration.swarmDirectory, configuration.genesis, since: since)
    }
  }

  /// Takes the swarm's latest record.
  func follow(_ latest: SwarmRecord) {
    let wasActive = replica?.state == .active
    (record, settings) = (latest, fleet.controlState.scope(latest.number).settings)
    // Clients reconnect, and are sent to other hosts.
    if wasActive, replica?.state != .active { api?.service.onSuspend() }
    peers.update()
  }

  /// Does the periodic work.
  func tick() {
    if let failure, !swarm.isOpen, !swarm.isOpening,
      node.moment.instant >= failure.at + HostedSwarm.retryDelay
    {
      open()
    }
    peers.update()
    // Reports look for themselves.
    let isCalm = troubles.isEmpty && catchUp.isCaughtUp && record.changingHost == nil
    if !isCalm || node.moment.instant >= lookedAt + .seconds(3) { lookForTroubles() }
    if swarm.isOpen, let service = api?.service { duties.perform(service) }
  }

  /// Ends serving for good, and returns the function that closes the files, which blocks.
  func retire() -> @Sendable () throws -> Void {
    api?.endStreams()
    webhooks?.stop()
    return swarm.retire()
  }

  // MARK: Troubles

  var troubles: [TroubleReport] { debouncer.present }

  var isQuorumInReach: Bool {
    record.voterSets.allSatisfy { 2 * $0.count(where: peers.isInReach) > $0.count }
  }

  func lookForTroubles() {
    let now = node.moment.instant
    lookedAt = now
    var found = swarm.troubles(isMember: true)
    if swarm.isOpen {
      var watch = catchUp
      let lag = node.ask { watch.look(at: $0, now: now) }
      catchUp = watch
      let hosts = record.activeHosts
      if !isQuorumInReach {
        found.append(
          (
            .noQuorum,
            "\(hosts.count(where: peers.isInReach)) of \(hosts.count) hosts are reachable"
          ))
      }
      if lag == .raftLog { found.append((.noLeader, nil)) }
      let isExplained = troubles.contains { $0.trouble == .noQuorum || $0.trouble == .noLeader }
      if let lag, !isExplained { found.append((.catchingUp, NodeHost.reason(for: lag))) }
      found += swarm.memoryTroubles
    }
    if let writes = swarm.missingWrites.first {
      found.append((.dataLost, "this node has lost \(writes)"))
    }
    if node.isDiskFull { found.append((.diskFull, nil)) }
    NodeHost.log(debouncer.note(found, at: now, milliseconds: wallMilliseconds), to: logger)
  }

  func host(_ machine: consuming SwarmMachine, as swarm: SwarmIndex) {
    node.place(machine, as: index, number: record.number)
    peers.reset()
    catchUp = CatchUpWatch(of: index)
  }

  func swarm(_ swarm: SwarmHost, did change: SwarmChange) {
    switch change {
    case .changeMembers, .findTrouble: return
    case .fail(let reason):
      failure = (reason, node.moment.instant)
      logger.log(.error, "a swarm has stopped", ["reason": reason])
    case .close:
      peers.cancelAnswers()
      webhooks?.leave()
      api?.service.suspend()
    case .reopen:
      failure = nil
      serve()
      lookForTroubles()
    }
    peers.update()
    fleet.tickSoon()
  }

  private func serve() {
    if let service = api?.service {
      service.shared.memories = swarm.memoryBackend
      service.resume()
      webhooks?.resume()
      return
    }
    let service = NodeStart.makeService(of: swarm, configuration.settings, logger)
    service.shared.directory = fleet
    service.shared.budget = SwarmBudget(record.number, of: service.shared)
    service.shared.budget?.throttle.weights = { [unowned self] in
      (record.settings.weight, fleet.busyWeight)
    }
    service.shared.budget?.throttle.startBulk = { [unowned self] in startBulk(bytes: $0) }
    api = fleet.makeAPI(service)
    webhooks = WebhookSender(of: node, for: service, in: record.number)
  }
}
