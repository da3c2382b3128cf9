internal import Histories
internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit
internal import ScenarioKit
internal import Simulator

/// Carries a scenario out on real processes and judges what came of it.
///
/// ```
/// start ─ one view ─ prepare ─ load ─────────────── silence ─ equal? ─ read ─ stop ─ verify
///                               │ faults, in time │ heal all
/// ```
///
/// Clients fall silent when the scenario's duration is over; then everything is healed, and the
/// nodes must come to hold the same.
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
  }

  /// How long the processes have to come to one view before the load, in milliseconds.
  private static let viewMilliseconds = 30_000
  /// How long a fault that needs a leader waits for one.
  private static let leaderPatience: UInt64 = 5_000_000_000

  private let scenario: Scenario
  private let command: String
  private let seed: UInt64
  private let ground: DrillGround
  private var queue: [(at: UInt64, action: Action)] = []

  init(_ scenario: Scenario, command: String, seed: UInt64, _ ground: DrillGround) {
    self.scenario = scenario
    self.command = command
    self.seed = seed
    self.ground = ground
  }

  /// Carries it out; whatever happens, no node is left running.
  func run() throws -> Result {
    try ground.withCluster(of: scenario.nodeCount) { cluster in
      try run(DrillStage(cluster, network: network, seed: seed))
    }
  }

  /// Carries it out on a deployed cluster; whatever happens, its faults end.
  func run(on cluster: DeployedCluster) throws -> Result {
    try cluster.occupy(seed: seed) {
      try run(DrillStage(cluster.target, remote: $0, network: network, seed: seed))
    }
  }

  private var network: Scenario.Network? { scenario.network.isStated ? scenario.network : nil }

  /// Waits until every node serves the swarm under the newest protocol version.
  private func waitForVersion(_ target: DrillTarget) throws {
    for node in target.ids.indices {
      let (manager, client) = (
        target.manager(node, target.polling), target.client(node, target.polling)
      )
      try ground.signals.wait(
        for: "node \(node + 1) to be ready", milliseconds: Self.viewMilliseconds
      ) {
        // A node that does not respond is asked again.
        guard let rules = (try? manager.get("/v1/control"))?["rules"],
          (try? client.text("/ready")) != nil
        else { return false }
        return rules["inForce"] == rules["known"]
      }
    }
  }

  private func run(_ stage: DrillStage) throws -> Result {
    try waitForVersion(stage.target)
    let monitor = DrillMonitor(stage)
    defer { monitor.stop() }
    try ground.signals.wait(
      for: "the nodes to agree on a leader and membership",
      milliseconds: ScenarioDrill.viewMilliseconds
    ) {
      stage.tellNodes()
      return monitor.agreedAt != nil && stage.isTold
    }
    ground.console.error(
      "\(stage.ids.count) nodes are ready" + (stage.remote == nil ? " in \(ground.directory)" : ""))
    let clients = try ScenarioClients(scenario, stage.target, seed: seed)
    let (questions, threads, watchers) = (QuestionClients(clients), ThreadGroup(), ThreadGroup())
    defer { for group in [threads, watchers] { group.stop() } }
    let start = SystemClock.nanoseconds
    clients.start(in: threads)
    questions.start(at: start, load: threads, watch: watchers)
    try endure(stage, monitor, from: start)
    threads.cancel()
    let end = SystemClock.nanoseconds
    try restore(stage, monitor)
    threads.join()
    let silence = SystemClock.nanoseconds
    ground.console.error("the clients have stopped; waiting for the nodes to converge")
    let judge = ScenarioJudge(
      scenario: scenario, stage: stage, monitor: monitor, ground: ground, questions: questions)
    var verdict = ControlVerdict(scenario: scenario.name, command: command, seed: seed)
    verdict.skipped = ScenarioPlan.skipped(of: scenario)
    for case (_, .fault(let fault)) in queue where fault != .heal {
      verdict.skipped.append("\(fault.label): the duration was over")
    }
    let books = try judge.judge(&verdict, of: clients, from: start, to: end, silence: silence)
    let timeline = judge.timeline(verdict, books, from: start, to: end)
    return Result(verdict: verdict, timeline: timeline, history: books.history)
  }

  // MARK: Time

  /// Does what the scenario says when it says so.
  private func endure(
    _ stage: DrillStage, _ monitor: DrillMonitor, from start: UInt64
  ) throws {
    queue = scenario.steps.map { (start + $0.at.nanoseconds, .fault($0.fault)) }
    let end = start + scenario.duration.nanoseconds
    while SystemClock.nanoseconds < end {
      while let next = queue.first, next.at <= SystemClock.nanoseconds {
        queue.removeFirst()
        try act(next.action, dueAt: next.at, stage, monitor)
      }
      stage.tellNodes()
      try stage.remote?.check()
      let now = SystemClock.nanoseconds
      let due = min(queue.first?.at ?? end, end)
      let left = due > now ? Int((due - now) / 1_000_000) : 0
      try ground.signals.pause(milliseconds: min(left, stage.isTold ? 50 : 5))
    }
  }

  private func schedule(_ action: Action, after span: TimeSpan) {
    let at = SystemClock.nanoseconds + span.nanoseconds
    // Behind those of the same instant: what was planned first happens first.
    let place = queue.firstIndex { $0.at > at } ?? queue.count
    queue.insert((at, action), at: place)
  }

  private func act(
    _ action: Action, dueAt due: UInt64, _ stage: DrillStage, _ monitor: DrillMonitor
  ) throws {
    switch action {
    case .start(let node): try stage.start(node)
    case .resume(let node): try stage.resume(node)
    case .release(let from, let to): stage.release(from: from, to: to)
    case .fault(let fault): try inflict(fault, dueAt: due, stage)
    }
    monitor.updateNodes(from: stage)
    monitor.forgetAgreement()
  }

  private func inflict(_ fault: Fault, dueAt due: UInt64, _ stage: DrillStage) throws {
    switch fault {
    case .crashLeader, .pauseLeader, .wipeLeader, .isolateLeader, .isolateFollower, .cutLeader,
      .clogLeader, .transfer:
      guard let node = try leader(for: fault, dueAt: due, stage) else { return }
      try inflict(fault, onLeader: node, stage)
    case .crash(let node): try stage.kill(node, fault)
    case .crashFor(let node, let span):
      try stage.kill(node, fault)
      schedule(.start(node), after: span)
    case .start(let node): try stage.start(node)
    case .wipe(let node, let span):
      try stage.wipe(node, fault)
      schedule(.start(node), after: span)
    case .pause(let node, let span):
      try stage.pause(node, fault)
      schedule(.resume(node), after: span)
    case .partition(let groups): stage.change(fault) { $0.partition(groups) }
    case .isolate(let node): stage.change(fault, node: node) { $0.isolate(node) }
    case .cut(let from, let to): stage.change(fault) { $0.cut(from: from, to: to) }
    case .clog(let from, let to, let span):
      stage.change(fault) { $0.hold(from: from, to: to, span) }
      schedule(.release(from: from, to: to), after: span)
    case .slowNetwork(let delay, let span):
      let ways = stage.ids.indices.flatMap { from in stage.ids.indices.map { (from, $0) } }
      stage.change(fault) { links in
        for (from, to) in ways { links.hold(from: from, to: to, delay) }
      }
      for (from, to) in ways { schedule(.release(from: from, to: to), after: span) }
    case .heal: stage.heal()
    case .setRole(let node, let role): try stage.setRole(node, role, fault)
    case .remove(let node): try stage.remove(node, fault)
    case .changeValidators(let added, let removed):
      try stage.changeValidators(added, removed, fault)
    case .damage, .failSync, .slowDisk, .clockJump, .equivocate, .forge, .rejoin, .upgrade:
      preconditionFailure("\(fault) was not refused")
    }
  }

  /// A fault whose place follows from who leads.
  private func inflict(_ fault: Fault, onLeader node: Int, _ stage: DrillStage) throws {
    let others = (0..<scenario.nodeCount).filter { $0 != node }
    switch fault {
    case .crashLeader(let span):
      try stage.kill(node, fault)
      schedule(.start(node), after: span)
    case .wipeLeader(let span):
      try stage.wipe(node, fault)
      schedule(.start(node), after: span)
    case .pauseLeader(let span):
      try stage.pause(node, fault)
      schedule(.resume(node), after: span)
    case .isolateLeader: stage.change(fault, node: node) { $0.isolate(node) }
    case .isolateFollower:
      guard let follower = others.first(where: { !stage.down.contains($0) }) else { return }
      stage.change(fault, node: follower) { $0.isolate(follower) }
    case .cutLeader(let isFromIt):
      stage.change(fault, node: node) { links in
        for other in others {
          links.cut(from: isFromIt ? node : other, to: isFromIt ? other : node)
        }
      }
    case .clogLeader(let isFromIt, let span):
      let ways = others.map { isFromIt ? (node, $0) : ($0, node) }
      stage.change(fault, node: node) { links in
        for (from, to) in ways { links.hold(from: from, to: to, span) }
      }
      for (from, to) in ways { schedule(.release(from: from, to: to), after: span) }
    case .transfer: try stage.transfer(fault)
    case .partition, .isolate, .wipe, .damage, .failSync, .setRole, .remove, .cut, .clog, .heal,
      .crash, .crashFor, .start, .pause, .slowDisk, .clockJump, .equivocate, .forge,
      .changeValidators, .rejoin, .upgrade, .slowNetwork:
      preconditionFailure("\(fault) does not depend on who leads")
    }
  }

  /// The leader, or `nil` when there is none yet and the fault is put off a little.
  private func leader(
    for fault: Fault, dueAt due: UInt64, _ stage: DrillStage
  ) throws -> Int? {
    if let node = stage.leader() { return node }
    guard SystemClock.nanoseconds < due + ScenarioDrill.leaderPatience else {
      throw WorkFailure("no leader for 5 s, so the fault cannot be applied to the leader")
    }
    queue.insert((due, .fault(fault)), at: 0)
    SystemClock.pause(milliseconds: 5)
    return nil
  }

  /// Gives back all that was taken away.
  private func restore(_ stage: DrillStage, _ monitor: DrillMonitor) throws {
    for node in stage.paused.sorted() { try stage.resume(node) }
    for node in stage.down.sorted() where !stage.removed.contains(node) { try stage.start(node) }
    if stage.links.isDivided { stage.heal() }
    monitor.updateNodes(from: stage)
  }
}
