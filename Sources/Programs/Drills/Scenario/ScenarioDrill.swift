internal import Configuration
internal import Histories
internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit
internal import ScenarioKit
internal import ScenarioLanguage

/// A drill that runs a scenario on real processes and checks the result.
///
/// ```
/// start ─ one view ─ prepare ─ load ─────────────── quiesce ─ equal? ─ read ─ stop ─ verify
///                               │ faults, by time │ heal all
/// ```
///
/// Clients stop when the scenario's duration ends. All faults are then healed, and the nodes must
/// converge.
final class ScenarioDrill {
  /// The result of a drill.
  struct Result {
    var verdict: ControlVerdict
    var timeline: Timeline
    var history: History
  }

  private enum Action {
    case fault(Fault)
    case start(Int)
    case resume(Int)
    case release(from: Int, to: Int)
    case recover(() throws -> Void)
  }

  /// The timeout for the nodes to agree on one view before the load starts.
  private static let agreementMilliseconds = 30_000
  /// The time for which a fault that targets the leader waits for one.
  private static let leaderTimeoutNanoseconds: UInt64 = 5_000_000_000

  private let scenario: Scenario
  private let command: String
  private let seed: UInt64
  private let context: DrillContext
  private var queue: [(at: UInt64, action: Action)] = []
  private var hosts: SimulatedHosts?
  private var lies: LieChecker?

  init(_ scenario: Scenario, command: String, seed: UInt64, _ context: DrillContext) {
    self.scenario = scenario
    self.command = command
    self.seed = seed
    self.context = context
  }

  /// Runs the scenario on a temporary cluster. No node is left running, even on errors.
  func run() throws -> Result {
    hosts = context.kernel.map { SimulatedHosts(scenario, seed: seed, $0, context) }
    return try context.withCluster(of: scenario.nodeCount, changing: configure) {
      cluster in
      try run(FaultInjector(cluster, isSimulated: hosts != nil, network: network, seed: seed))
    }
  }

  /// Runs the scenario on a deployed cluster. Its faults are cleared, even on errors.
  func run(on cluster: DeployedCluster) throws -> Result {
    try cluster.withFaults(seed: seed) {
      try run(FaultInjector(cluster.target, remote: $0, network: network, seed: seed))
    }
  }

  private var network: Scenario.Network? { scenario.network.isExplicit ? scenario.network : nil }

  private func configure(_ settings: inout NodeSettings) {
    hosts?.configure(&settings)
    // The trash must not hide a deletion.
    if !scenario.liars.isEmpty { settings.trashDays = 0 }
  }

  /// Waits until every node serves the swarm under the newest protocol version.
  private func waitForVersion(_ target: DrillTarget) throws {
    for node in target.ids.indices {
      let operatorClient = target.operatorClient(node, target.polling)
      let client = target.client(node, target.polling)
      try context.signals.wait(
        for: "node \(node + 1) to be ready", milliseconds: Self.agreementMilliseconds
      ) {
        // An unresponsive node is polled again.
        guard let versions = (try? operatorClient.get("/v1/control"))?["rules"],
          (try? client.text("/ready")) != nil
        else { return false }
        return !scenario.outdated.isEmpty || versions["inForce"] == versions["known"]
      }
    }
  }

  private func run(_ injector: FaultInjector) throws -> Result {
    try waitForVersion(injector.target)
    let monitor = DrillMonitor(injector)
    defer { monitor.stop() }
    try context.signals.wait(
      for: "the nodes to agree on a leader and membership",
      milliseconds: ScenarioDrill.agreementMilliseconds
    ) {
      injector.applyLinkFaults()
      return monitor.agreedAt != nil && injector.areLinksApplied
    }
    context.console.error(
      "\(injector.ids.count) nodes are ready"
        + (injector.remote == nil ? " in \(context.directory)" : ""))
    let clients = try ScenarioClients(scenario, injector.target, seed: seed)
    let questions = QuestionClients(clients)
    let threads = ThreadGroup()
    let watchers = ThreadGroup()
    defer { for group in [threads, watchers] { group.stop() } }
    let features = try hosts.map { _ in try FeatureLoad(scenario, injector, context) }
    lies = try LieChecker(scenario, injector, context)
    defer { lies?.stop(abandoning: true) }
    injector.onDataLoss = { node in
      clients.log.update { _ = $0.emptied.insert(node) }
      features?.loseDisk(of: node)
    }
    hosts?.begin(injector) { [unowned self] in schedule(.recover($1), after: $0) }
    let start = SystemClock.nanoseconds
    features?.start(in: threads)
    clients.start(in: threads)
    questions.start(at: start, load: threads, pollers: watchers)
    try runSchedule(injector, monitor, from: start)
    threads.cancel()
    let end = SystemClock.nanoseconds
    try healAll(injector, monitor)
    threads.join()
    lies?.stop(abandoning: false)
    let loadEnd = SystemClock.nanoseconds
    context.console.error("the clients have stopped; waiting for the nodes to converge")
    let checker = ScenarioChecker(
      scenario: scenario, injector: injector, monitor: monitor, context: context,
      questions: questions, features: features, lies: lies)
    var verdict = ControlVerdict(scenario: scenario.name, command: command, seed: seed)
    verdict.skippedStatements =
      ScenarioPlan.skipped(of: scenario, isSimulated: hosts != nil) + (hosts?.skippedFaults ?? [])
    for case (_, .fault(let fault)) in queue where fault != .heal {
      verdict.skippedStatements.append("\(fault.label): the duration was over")
    }
    let log = try checker.evaluate(&verdict, of: clients, from: start, to: end, loadEnd: loadEnd)
    let timeline = checker.timeline(verdict, log, from: start, to: end)
    return Result(verdict: verdict, timeline: timeline, history: log.history)
  }

  // MARK: Schedule

  /// Performs the scenario's steps at their scheduled times.
  private func runSchedule(
    _ injector: FaultInjector, _ monitor: DrillMonitor, from start: UInt64
  ) throws {
    queue = scenario.steps.map { (start + $0.at.nanoseconds, .fault($0.fault)) }
    let end = start + scenario.duration.nanoseconds
    while SystemClock.nanoseconds < end {
      while let next = queue.first, next.at <= SystemClock.nanoseconds {
        queue.removeFirst()
        try perform(next.action, dueAt: next.at, injector, monitor)
      }
      injector.applyLinkFaults()
      try hosts?.supervise(injector)
      try injector.remote?.check()
      let now = SystemClock.nanoseconds
      let due = min(queue.first?.at ?? end, end)
      let remaining = due > now ? Int((due - now) / 1_000_000) : 0
      try context.signals.pause(milliseconds: min(remaining, injector.areLinksApplied ? 50 : 5))
    }
  }

  private func schedule(_ action: Action, after duration: TimeSpan) {
    let at = SystemClock.nanoseconds + duration.nanoseconds
    // Insert after actions with the same time, to keep FIFO order.
    let index = queue.firstIndex { $0.at > at } ?? queue.count
    queue.insert((at, action), at: index)
  }

  private func perform(
    _ action: Action, dueAt due: UInt64, _ injector: FaultInjector, _ monitor: DrillMonitor
  ) throws {
    switch action {
    case .recover(let body): try body()
    case .start(let node): try injector.start(node)
    case .resume(let node): try injector.resume(node)
    case .release(let from, let to): injector.release(from: from, to: to)
    case .fault(let fault): try injectOrSkip(fault, dueAt: due, injector)
    }
    monitor.updateNodes(from: injector)
    monitor.resetAgreement()
  }

  /// Only simulated hosts inject faults themselves, and skip those that earlier ones prevent.
  private func injectOrSkip(_ fault: Fault, dueAt due: UInt64, _ injector: FaultInjector) throws {
    guard let hosts else { return try inject(fault, dueAt: due, injector) }
    if try hosts.inject(fault, injector) { return }
    do {
      try inject(fault, dueAt: due, injector)
    } catch {
      guard hosts.maySkip(fault, injector) else { throw error }
      hosts.recordSkip(of: fault, reason: "\(error)")
    }
  }

  private func inject(_ fault: Fault, dueAt due: UInt64, _ injector: FaultInjector) throws {
    switch fault {
    case .crashLeader, .pauseLeader, .wipeLeader, .isolateLeader, .isolateFollower, .cutLeader,
      .clogLeader, .transfer:
      guard let node = try leader(for: fault, dueAt: due, injector) else { return }
      try inject(fault, onLeader: node, injector)
    case .crash(let node): try injector.kill(node, fault)
    case .crashFor(let node, let duration):
      try injector.kill(node, fault)
      schedule(.start(node), after: duration)
    case .start(let node): try injector.start(node)
    case .wipe(let node, let duration):
      try injector.wipe(node, fault)
      schedule(.start(node), after: duration)
    case .pause(let node, let duration):
      try injector.pause(node, fault)
      schedule(.resume(node), after: duration)
    case .partition(let groups): injector.change(fault) { $0.partition(groups) }
    case .isolate(let node): injector.change(fault, node: node) { $0.isolate(node) }
    case .cut(let from, let to): injector.change(fault) { $0.block(from: from, to: to) }
    case .clog(let from, let to, let duration):
      injector.change(fault) { $0.setDelay(from: from, to: to, duration) }
      schedule(.release(from: from, to: to), after: duration)
    case .slowNetwork(let delay, let duration):
      let pairs = injector.ids.indices.flatMap { from in injector.ids.indices.map { (from, $0) } }
      injector.change(fault) { links in
        for (from, to) in pairs { links.setDelay(from: from, to: to, delay) }
      }
      for (from, to) in pairs { schedule(.release(from: from, to: to), after: duration) }
    case .heal: injector.heal()
    case .lie(let node, .silent): injector.change(fault, node: node) { $0.isolate(node) }
    case .lie(let node, let lie):
      injector.record(fault, node)
      lies?.enqueue(lie, by: node)
    case .setRole(let node, let role): try injector.setRole(node, role, fault)
    case .remove(let node): try injector.remove(node, fault)
    case .changeValidators(let added, let removed):
      try injector.changeValidators(added, removed, fault)
    case .corrupt, .failSync, .slowDisk, .clockJump, .equivocate, .forge, .rejoin, .upgrade,
      .hardware:
      preconditionFailure("\(fault) was not refused")
    }
  }

  /// Injects a fault whose target depends on the current leader.
  private func inject(_ fault: Fault, onLeader node: Int, _ injector: FaultInjector) throws {
    let others = (0..<scenario.nodeCount).filter { $0 != node }
    switch fault {
    case .crashLeader(let duration):
      try injector.kill(node, fault)
      schedule(.start(node), after: duration)
    case .wipeLeader(let duration):
      try injector.wipe(node, fault)
      schedule(.start(node), after: duration)
    case .pauseLeader(let duration):
      try injector.pause(node, fault)
      schedule(.resume(node), after: duration)
    case .isolateLeader: injector.change(fault, node: node) { $0.isolate(node) }
    case .isolateFollower:
      guard let follower = others.first(where: { !injector.down.contains($0) }) else { return }
      injector.change(fault, node: follower) { $0.isolate(follower) }
    case .cutLeader(let isOutbound):
      injector.change(fault, node: node) { links in
        for other in others {
          links.block(from: isOutbound ? node : other, to: isOutbound ? other : node)
        }
      }
    case .clogLeader(let isOutbound, let duration):
      let pairs = others.map { isOutbound ? (node, $0) : ($0, node) }
      injector.change(fault, node: node) { links in
        for (from, to) in pairs { links.setDelay(from: from, to: to, duration) }
      }
      for (from, to) in pairs { schedule(.release(from: from, to: to), after: duration) }
    case .transfer: try injector.transfer(fault)
    case .partition, .isolate, .wipe, .corrupt, .failSync, .setRole, .remove, .cut, .clog, .heal,
      .crash, .crashFor, .start, .pause, .slowDisk, .clockJump, .equivocate, .forge,
      .changeValidators, .rejoin, .upgrade, .slowNetwork, .hardware, .lie:
      preconditionFailure("\(fault) does not target the leader")
    }
  }

  /// Returns the leader. If there is none yet, requeues the fault and returns `nil`.
  private func leader(
    for fault: Fault, dueAt due: UInt64, _ injector: FaultInjector
  ) throws -> Int? {
    if let node = injector.leader() { return node }
    guard SystemClock.nanoseconds < due + ScenarioDrill.leaderTimeoutNanoseconds else {
      throw WorkFailure("no leader for 5 s, so the fault cannot be applied to the leader")
    }
    queue.insert((due, .fault(fault)), at: 0)
    SystemClock.pause(milliseconds: 5)
    return nil
  }

  /// Resumes and restarts all members, and heals partitions.
  private func healAll(_ injector: FaultInjector, _ monitor: DrillMonitor) throws {
    for node in injector.paused.sorted() { try injector.resume(node) }
    try hosts?.repair(injector)
    for node in injector.down.sorted() where !injector.removed.contains(node) {
      try injector.start(node)
    }
    if injector.links.isDisrupted { injector.heal() }
    monitor.updateNodes(from: injector)
  }
}
