internal import Histories
internal import Platform
internal import Primitives
internal import ProgramKit
internal import ScenarioKit
internal import ScenarioLanguage

/// The reason why a fault cannot be injected.
struct FaultObstacle: Error {
  let reason: String

  init(_ reason: String) { self.reason = reason }
}

/// The steps of a scenario drill, performed at their times, and the healing that follows them.
///
/// Every step either takes effect or is reported: as skipped if it is optional, and otherwise as an
/// unmet expectation.
final class FaultSchedule {
  private let scenario: Scenario
  private let injector: FaultInjector
  private let monitor: DrillMonitor
  private let context: DrillContext
  private let hosts: SimulatedHosts?
  private let joins: JoinOperator?
  private let lies: LieChecker?
  private let recoveries: Recoveries
  private var pending: ArraySlice<Scenario.Step>
  private var misses: [(step: Scenario.Step, reason: String)] = []
  /// Per node, the last step that made its next sync fail.
  private var syncFailures: [Int: Scenario.Step] = [:]
  /// The injector's `changeCount` when the monitor was last updated.
  private var monitoredChanges: Int

  init(
    _ scenario: Scenario, _ injector: FaultInjector, _ monitor: DrillMonitor,
    _ context: DrillContext, hosts: SimulatedHosts?, joins: JoinOperator?, lies: LieChecker?
  ) {
    self.scenario = scenario
    self.injector = injector
    self.monitor = monitor
    self.context = context
    self.hosts = hosts
    self.joins = joins
    self.lies = lies
    recoveries = Recoveries(injector)
    pending = scenario.steps[...]
    monitoredChanges = injector.changeCount
  }

  /// Performs steps and recoveries until the scenario's duration is over.
  func run(from start: UInt64) throws {
    let end = start + scenario.duration.nanoseconds
    hosts?.begin(injector, until: end)
    injector.begin(at: start)
    while SystemClock.nanoseconds < end {
      let isWaiting = try performDueWork(from: start)
      injector.applyLinkFaults()
      try hosts?.supervise(injector, recoveries)
      try injector.poll()
      try joins?.poll(injector)
      try injector.remote?.check()
      updateMonitor()
      let nextStep = isWaiting ? nil : pending.first.map { start + $0.at.nanoseconds }
      let due = min(nextStep ?? end, recoveries.nextAt ?? end, end)
      let now = SystemClock.nanoseconds
      let remaining = due > now ? Int((due - now) / 1_000_000) : 0
      let isSettled = injector.areLinksApplied && injector.stopping.isEmpty && !isWaiting
      try context.signals.pause(milliseconds: min(remaining, isSettled ? 50 : 5))
    }
    injector.endPhases()
    // What remains to be healed or started is about to be.
    for step in pending where ![.heal, .start].contains(step.fault.kind) {
      misses.append((step, "the duration was over"))
    }
  }

  /// Ends all faults, restarts all members, and completes the joins.
  func healAll() throws {
    for (node, step) in syncFailures.sorted(by: { $0.key < $1.key }) {
      guard let hosts, hosts.failsNextSync(node) else { continue }
      misses.append((step, "node \(node + 1) has not synced since"))
    }
    for node in injector.paused.sorted() { try injector.resume(node) }
    if injector.links.isDisrupted { injector.heal() }
    try hosts?.endFaults(injector, recoveries)
    // `poll` kills a node that takes too long.
    while !injector.stopping.isEmpty {
      try injector.poll()
      try context.signals.pause(milliseconds: 5)
    }
    for node in injector.down.sorted() where exists(node) { try injector.start(node) }
    for (node, files) in (hosts?.corruptFiles ?? [:]).sorted(by: { $0.key < $1.key })
    where exists(node) {
      try FlipRepair(node: node, files: files, injector: injector, context: context).run()
    }
    try joins?.finish(injector)
    try injector.finishRemovals()
    updateMonitor()
  }

  /// Adds the steps that were not injected to a verdict.
  func report(to verdict: inout ControlVerdict) {
    verdict.skippedStatements += misses.filter(\.step.isOptional).map {
      "\($0.step.fault.label): \($0.reason)"
    }
    let required = misses.filter { !$0.step.isOptional }.map {
      "'\($0.step.statement)': \($0.reason)"
    }
    guard !required.isEmpty else { return }
    verdict.expectations.append(
      .init("every fault is injected", actual: required.joined(separator: "; "), isMet: false))
  }

  /// Performs the steps and recoveries that are due, in order of time. Returns whether a step waits
  /// for a leader. Later steps then wait too, but no recovery, since one may bring a leader.
  private func performDueWork(from start: UInt64) throws -> Bool {
    var isWaiting = false
    while true {
      let now = SystemClock.nanoseconds
      let recoveryAt = recoveries.nextAt ?? .max
      if !isWaiting, let step = pending.first, start + step.at.nanoseconds <= min(now, recoveryAt) {
        let needsLeader = step.fault.targetsRole
        let leader = needsLeader ? injector.leader() : nil
        let deadline = start + (step.at + Scenario.leaderTimeout).nanoseconds
        isWaiting = needsLeader && leader == nil && now < deadline
        guard !isWaiting else { continue }
        pending.removeFirst()
        try perform(step, leader: leader)
      } else if recoveryAt <= now {
        try recoveries.performNext()
      } else {
        return isWaiting
      }
      updateMonitor()
    }
  }

  private func updateMonitor() {
    guard monitoredChanges != injector.changeCount else { return }
    monitoredChanges = injector.changeCount
    monitor.updateNodes(from: injector)
    monitor.resetAgreement()
  }

  /// Whether a node has a directory, and has not been removed.
  private func exists(_ node: Int) -> Bool {
    isInstalled(node) && !injector.removed.contains(node)
  }

  private func isInstalled(_ node: Int) -> Bool { joins?.isInstalled(node) ?? true }

  // MARK: Steps

  private func perform(_ step: Scenario.Step, leader: Int?) throws {
    if hosts != nil { context.console.error("fault: \(step.fault.label)") }
    if step.fault.targetsRole, leader == nil { return misses.append((step, "there is no leader")) }
    let follower = injector.serving.first { $0 != leader }
    let fault = step.fault.resolved(leader: leader, follower: follower)
    guard !fault.affectsLinks else { return try attempt(step) { try disruptLinks(fault) } }
    let groups = fault.groups(among: candidates(for: fault))
    if fault.kind == .heal {
      injector.heal()
    } else if fault.kind == .changeValidators {
      try attempt(step) {
        try request { try injector.changeValidators(groups[0], groups[1], fault) }
      }
    } else if groups[0].isEmpty {
      misses.append((step, "no such node runs"))
    } else {
      for node in groups[0] {
        try attempt(step) {
          try checkCanInject(step, into: node)
          try inject(step.fault, into: node)
          if fault.kind == .failSync { syncFailures[node] = step }
        }
      }
    }
  }

  /// Returns the nodes that `all` stands for.
  private func candidates(for fault: Fault) -> [Int] {
    let nodes = injector.ids.indices.filter(exists)
    if fault.kind == .crash { return nodes.filter(injector.hasProcess) }
    return fault.needsRunningNode ? injector.running : nodes
  }

  private func attempt(_ step: Scenario.Step, _ body: () throws -> Void) throws {
    do { try body() } catch let obstacle as FaultObstacle { misses.append((step, obstacle.reason)) }
  }

  /// Makes an operator's request, which the cluster may refuse or be unable to serve.
  private func request(_ body: () throws -> Void) throws(FaultObstacle) {
    do { try body() } catch { throw FaultObstacle("\(error)") }
  }

  private func checkCanInject(_ step: Scenario.Step, into node: Int) throws(FaultObstacle) {
    let kind = step.fault.kind
    guard isInstalled(node) || kind == .join else {
      throw FaultObstacle("node \(node + 1) has not joined yet")
    }
    // SIGKILL also ends a process that is paused or shutting down.
    let isDown = kind == .crash ? !injector.hasProcess(node) : injector.down.contains(node)
    // The sync that fails can be the first one after a start.
    let needsProcess = step.fault.needsRunningNode && kind != .failSync
    if needsProcess, isDown { throw FaultObstacle("node \(node + 1) is down") }
    if [.pause, .stop].contains(kind), injector.paused.contains(node) {
      throw FaultObstacle("node \(node + 1) is paused")
    }
    // The guarantees cover the loss of one node's data at a time.
    guard step.isOptional, [.wipe, .rejoin, .corrupt].contains(kind) else { return }
    let victims = injector.recovering.union(hosts?.pendingDamage ?? [])
    guard victims.subtracting(injector.removed).isSubset(of: [node]) else {
      throw FaultObstacle("another node had not recovered its data yet")
    }
  }

  private func disruptLinks(_ fault: Fault) throws(FaultObstacle) {
    guard !fault.links(nodeCount: injector.ids.count).isEmpty else {
      throw FaultObstacle("it affects no link")
    }
    let id = injector.disruptLinks(fault)
    recoveries.after(fault.duration) { [injector] in injector.restoreLinks(id, of: fault) }
  }

  private func inject(_ fault: Fault, into node: Int) throws {
    switch fault.kind {
    case .crash:
      try injector.kill(node, fault)
      recoveries.keepDown(node, for: fault.duration)
    case .stop:
      try injector.stop(node, fault)
      recoveries.keepDown(node, for: fault.duration)
    case .wipe, .rejoin:
      try injector.wipe(node, fault)
      recoveries.keepDown(node, for: fault.duration)
    case .start: try recoveries.start(node)
    case .pause:
      try injector.pause(node, fault)
      let interval = injector.faultIntervals.count - 1
      recoveries.after(fault.duration) { [injector] in
        // After a kill, a later pause is not this one.
        if injector.faultIntervals[interval].end == nil { try injector.resume(node) }
      }
    case .lie(let lie):
      injector.recordLie(of: node, fault)
      lies?.enqueue(lie, by: node)
    case .join: injector.inject(fault, at: node) { joins?.begin(node) }
    case .transfer: try request { try injector.transfer(from: node) }
    case .setRole(let role): try request { try injector.setRole(node, role, fault) }
    case .remove: try request { try injector.remove(node, fault) }
    case .corrupt, .failSync, .slowDisk, .clockJump, .upgrade, .hardware:
      guard let hosts else { preconditionFailure("\(fault.label) was not refused") }
      try hosts.inject(fault, into: node, injector, recoveries)
    case .equivocate, .forge: preconditionFailure("\(fault.label) was not refused")
    case .partition, .isolate, .cut, .clog, .slowNetwork, .heal, .changeValidators:
      preconditionFailure("\(fault.label) is not a fault of one node")
    }
  }
}
