internal import ServiceKit
internal import CoreKit
internal import Configuration
internal import Telemetry
internal import Reactor
internal import Platform
internal import ControlCore
internal import NodeCore
internal import Primitives
internal import Records
internal import SwarmRuntime
internal import AgentAPI
internal import AgentService

/// Reconciles the swarms that run on this node with the control state.
final class SwarmFleet {
  /// The time for which a retired swarm's objects outlive it, which is longer than any request.
  private static let retirementDelay = TimeSpan.seconds(120)
  private static let busyWindow = TimeSpan.milliseconds(300)
  private static let mainWeight = 16

  /// The progress of `markLostVotes`, before which no swarm opens.
  private enum Refill { case unmarked, marking, complete }

  unowned let node: NodeHost
  let files: SwarmFiles
  /// Makes a swarm's API over the node's listeners.
  var makeAPI: (AgentService) -> AgentAPI = { AgentAPI($0) }
  /// The API connections in use, and their limit.
  var connections: () -> (used: Int, max: Int) = { (0, 1) }
  private(set) lazy var main = HostedSwarm(
    SwarmSetup(node.configuration, logger: node.logger, reserve: node.reserve), as: .main, at: node)
  private(set) var tenants: [Tenant] = []
  private var retiredSwarms: [(swarm: Tenant, until: Instant)] = []
  private(set) lazy var calls = PeerCalls(node.links)
  private(set) lazy var forwarder = RequestForwarder(self)
  private(set) lazy var credentials = GuestCredentials(self)
  private(set) lazy var protectionMonitor = ProtectionMonitor(self)
  private(set) var stored: [String: (genesis: SwarmGenesis, since: UInt64?)]
  /// The directories of swarms that the control state neither assigns here, nor has released,
  /// nor has recovered.
  private(set) var orphans: [String] = []
  var isRestoring = false
  /// Directories that a thread is working on.
  var busyDirectories: Set<String> = []
  private var threads: [Int: WorkerThread] = [:]
  private var threadCount = 0
  private var reconciledVersion: (revision: UInt64, isCurrent: Bool)?
  private var isStopping = false
  private var refill: Refill
  private var trashDue = Instant.origin
  /// The last change to the lanes of each swarm, by index.
  private var writtenAt: [SwarmIndex: Instant] = [:]
  /// The time before which no paced bulk write of any swarm starts.
  var bulkDue = Instant.origin
  private lazy var timer = node.loop.makeTimer { [unowned self] in tick() }

  init(of node: NodeHost) {
    self.node = node
    files = SwarmFiles(configuration: node.configuration)
    stored = files.stored
    let isRefilled = Files.exists(node.configuration.path(NodeConfiguration.refilledFileName))
    refill = isRefilled ? .unmarked : .complete
    node.anchorClock(stored.values.contains(where: \.genesis.isSigned))
  }

  /// All swarms, `main` first.
  var hosted: [HostedSwarm] { [main] + tenants.map(\.hosted) }

  func swarm(_ number: SwarmNumber) -> Tenant? { tenants.first { $0.record.number == number } }

  func swarm(named name: String) -> Tenant? { tenants.first { $0.record.name == name } }

  func recordWrite(bytes: Int, in index: SwarmIndex) {
    writtenAt[index] = node.moment.instant
    tenants.first { $0.index == index }?.recordWrite(bytes: bytes)
  }

  /// The greatest weight among the swarms that are being written to, through any node.
  var busyWeight: Int {
    let isBusy = { [self] in
      writtenAt[$0].map { $0 + SwarmFleet.busyWindow > node.moment.instant } ?? false
    }
    return isBusy(.main)
      ? SwarmFleet.mainWeight
      : tenants.filter { isBusy($0.index) }.map(\.record.settings.weight).max() ?? 0
  }

  /// Returns how late a swarm's timers may fire: an idle swarm's timers wait for the node's next
  /// wakeup.
  func timerSlack(of swarm: SwarmHost, at now: Instant) -> TimeSpan {
    let isIdle =
      swarm.waits.nextDeadline == nil && (writtenAt[swarm.index] ?? .origin) + .seconds(2) < now
    return isIdle ? .milliseconds(200) : .zero
  }

  /// The swarms for which it is not safe yet to take down another host.
  var swarmsBehind: [String] {
    let unsafeStates: [HealthCondition] = [
      .memoriesBehind, .memoriesUnavailable, .votesLost, .abstaining,
    ]
    guard refill == .complete else {
      return controlState.swarms.filter { $0.host(node.configuration.node) != nil }.map(\.name)
    }
    return tenants.filter { tenant in
      // No wait brings back the only copy, and the swarm reports that itself.
      if tenant.record.hosts.count == 1, tenant.hosted.isLost { return false }
      return !tenant.swarm.isOpen || !tenant.hosted.catchUp.isCaughtUp
        || tenant.hosted.lastConditions.contains { unsafeStates.contains($0.condition) }
    }.map(\.record.name)
  }

  /// Whether the node is short of connections, and a swarm has more than its share by weight.
  func exceedsShare(_ swarm: Tenant) -> Bool {
    let (used, limit) = connections()
    guard 4 * used > 3 * limit else { return false }
    let total = tenants.reduce(SwarmFleet.mainWeight) { $0 + $1.record.settings.weight }
    let connectionCount = swarm.hosted.api?.connectionCount ?? 0
    return connectionCount > limit * swarm.record.settings.weight / total
  }

  /// Proposes a Raft command; the result is `nil` if its outcome is unknown.
  func propose(_ operation: ControlOperation, completion: @escaping (ControlResult?) -> Void) {
    node.request {
      .submit($0, operation, idempotencyKey: nil, deadline: node.moment.instant + .seconds(10))
    } completion: {
      if case .result(let result) = $0 { completion(result) } else { completion(nil) }
    }
  }

  /// Runs blocking work on a thread, and `completion` on the loop.
  func offload<Value>(
    _ work: @escaping @Sendable () throws -> Value,
    completion: @escaping (Result<Value, any Error>) -> Void
  ) where Value: Sendable {
    threadCount += 1
    let (key, handle, waits) = (threadCount, node.loop.handle, LoopBound(node.waits))
    let timeoutResult = Result<Value, any Error>.failure(StartError("the work has not ended"))
    let wait = node.waits.begin(
      .request, until: node.moment.instant + .seconds(30 * 86_400), onTimeout: timeoutResult
    ) { [self] in
      threads[key] = nil
      completion($0)
    }
    threads[key] = WorkerThread {
      let result = Result(catching: work)
      _ = handle.post { _ in waits.value?.end(wait, with: result) }
    }
  }

  // MARK: Reconciliation

  /// Opens and retires swarms if the control state has changed, or if `always`.
  func reconcile(always: Bool = false) {
    let version = node.withMachine {
      (revision: $0.control.state.swarmsChanged, isCurrent: $0.control.hasBeenCurrent)
    }
    guard !isStopping, always || reconciledVersion.map({ $0 != version }) ?? true else { return }
    reconciledVersion = version
    let state = controlState
    let localNode = node.configuration.node
    let assignedSwarms = state.swarms.filter { $0.host(localNode) != nil }
    guard refill == .complete else {
      if version.isCurrent { markLostVotes(in: assignedSwarms) }
      return
    }
    for swarm in tenants {
      if let record = state.swarm(swarm.record.genesis), record.number == swarm.record.number,
        record.host(localNode) != nil
      {
        swarm.update(record)
      } else {
        retire(swarm)
      }
    }
    for record in assignedSwarms where swarm(record.number) == nil {
      let name = record.genesis.directoryName
      let storedSince = stored[name]?.since ?? .max
      // A node that replays its log passes through swarms that are long gone.
      if !busyDirectories.contains(name), mayOpen(record.genesis),
        storedSince <= state.revision || version.isCurrent
      {
        open(record)
      }
    }
    orphans = []
    for (name, swarm) in stored.sorted(by: { $0.key < $1.key })
    where version.isCurrent && isIdle(name) {
      if swarm.genesis.isSigned {
        // A Byzantine node can commit any command, so only the local operator deletes these.
        orphans.append(name)
      } else if state.hasReleased(swarm.genesis, from: localNode, since: swarm.since ?? .max) {
        discard(name)
      } else if !state.swarms.contains(where: {
        $0.genesis.base?.chain == swarm.genesis.chain && $0.name == swarm.genesis.name
      }) {
        orphans.append(name)
      }
    }
    node.anchorClock(stored.values.contains(where: \.genesis.isSigned))
    tickSoon()
  }

  /// Records that a node which has lost its whole directory may have voted in its swarms. It would
  /// otherwise take each for a new one, and could vote twice.
  private func markLostVotes(in swarms: [SwarmRecord]) {
    guard refill == .unmarked else { return }
    refill = .marking
    let markers = swarms.map { SwarmSetup(node.configuration.hosting($0.genesis)).signingMarker }
    offload { [refilled = node.configuration.path(NodeConfiguration.refilledFileName)] in
      for marker in markers { try Files.replace(marker, with: Array("yes\n".utf8)) }
      try Files.remove(refilled)
    } completion: { [self] result in
      if case .failure(let error) = result { return node.fail("cannot mark lost votes: \(error)") }
      refill = .complete
      reconcile(always: true)
    }
  }

  private func mayOpen(_ genesis: SwarmGenesis) -> Bool {
    // A directory's name has only 48 bits of the ID.
    if let existing = stored[genesis.directoryName] { return existing.genesis == genesis }
    // Each founder of a restored signed swarm installs the state that it has replayed itself.
    return !genesis.isSigned || genesis.base == nil
      || !genesis.validators.contains(node.configuration.node)
      || !SwarmSetup(node.configuration.hosting(genesis)).wasNeverInstalled
  }

  /// Whether neither a swarm nor a thread uses a directory.
  func isIdle(_ name: String) -> Bool {
    !busyDirectories.contains(name) && !tenants.contains { $0.directoryName == name }
  }

  private func open(_ record: SwarmRecord) {
    let usedIndexes = Set(node.swarms.map(\.index))
    guard
      let index = (1...UInt16.max).lazy.map(SwarmIndex.init).first(where: {
        !usedIndexes.contains($0)
      })
    else { return }
    do {
      let swarm = try Tenant(record, as: index, in: self)
      stored[swarm.directoryName] = (record.genesis, swarm.replica?.since)
      tenants.append(swarm)
      node.swarms.append(swarm.swarm)
      swarm.open()
    } catch {
      preconditionFailure("an empty core cannot be made: \(error)")
    }
  }

  private func retire(_ swarm: Tenant) {
    tenants.removeAll { $0 === swarm }
    retiredSwarms.append((swarm, node.moment.instant + SwarmFleet.retirementDelay))
    let save = swarm.controlCopy.close()
    let close = swarm.hosted.retire()
    work(on: swarm.directoryName, "a swarm is closed at this node") {
      let saved = Result(catching: save)
      try close()
      try saved.get()
    }
  }

  func discard(_ name: String) {
    stored[name] = nil

    work(on: name, "a swarm's files are in the trash") { [files, now = node.wallMilliseconds] in
      try files.discard(name, at: now)
    }
  }

  private func work(
    on name: String, _ message: StaticString, _ body: @escaping @Sendable () throws -> Void
  ) {
    busyDirectories.insert(name)
    offload(body) { [self] result in
      switch result {
      case .success: node.logger.log(.info, message, ["directory": name])
      case .failure(let error):
        node.logger.log(.error, "cannot remove a swarm", ["directory": name, "reason": "\(error)"])
      }
      busyDirectories.remove(name)
      reconcile(always: true)
    }
  }

  // MARK: Time

  func tickSoon() { if !isStopping { node.loop.arm(timer, at: node.loop.now() + 1) } }

  private func tick() {
    let now = node.moment.instant
    for swarm in tenants { swarm.tick() }
    while let (swarm, until) = retiredSwarms.first, until <= now, !swarm.hosted.isInUse {
      // Creating an empty core has already succeeded for this swarm.
      try? swarm.hosted.resetCore()
      swarm.swarm.detachFromLoop()
      node.loop.cancel(swarm.hosted.watchTimer)
      node.swarms.removeAll { $0 === swarm.swarm }
      retiredSwarms.removeFirst()
    }
    if now >= trashDue { emptyTrash() }
    let isSettling = tenants.contains {
      $0.record.changingHost != nil
        || $0.hosted.lastConditions.contains { $0.condition == .catchingUp }
    }
    let interval = TimeSpan.milliseconds(isSettling ? 100 : 1_000)
    let next = tenants.isEmpty && retiredSwarms.isEmpty ? trashDue : now + interval
    node.loop.arm(timer, at: next.nanoseconds)
  }

  private func emptyTrash() {
    trashDue = node.moment.instant + .seconds(3_600)
    let now = node.wallMilliseconds
    offload { [files] in
      try files.expireTrash(at: now)
    } completion: { [logger = node.logger] in
      if case .failure(let error) = $0 {
        logger.log(.warning, "cannot empty the trash", ["reason": "\(error)"])
      }
    }
  }

  /// Ends streams and webhooks, because the node is about to stop.
  func quiesce() {
    isStopping = true
    node.loop.disarm(timer)
    for swarm in hosted { swarm.quiesce() }
  }

  /// Closes the swarms, and blocks until their threads have ended. Only the failure of `main` is
  /// thrown.
  func stop() throws {
    for swarm in tenants {
      do {
        try swarm.hosted.stop()
        try swarm.controlCopy.close()()
      } catch {
        swarm.logger.log(.error, "a swarm did not close", ["reason": "\(error)"])
      }
    }
    for thread in threads.values { thread.join() }
    try main.stop()
  }
}
