internal import Configuration
internal import Histories
internal import LaneStorage
internal import Platform
internal import Primitives
internal import ProgramKit
internal import ScenarioLanguage
internal import VirtualOS

/// The machines of a simulated scenario: their faults, and the service manager and operator that
/// bring a node back after one.
final class SimulatedHosts {
  static let versionVariable = "SWARMORACLE_RULES"
  private static let pingInterval = TimeSpan.milliseconds(200)

  private let scenario: Scenario
  private let kernel: VirtualKernel
  private let context: DrillContext
  private let machines: [VirtualMachine]
  /// The nodes whose Raft log is destroyed before their next start.
  private(set) var pendingDamage: Set<Int> = []
  /// Per node, the files with a flipped bit that no parity covers.
  private(set) var corruptFiles: [Int: [String]] = [:]
  /// The nodes with damage that only a start would find.
  private var needsRestart: Set<Int> = []
  /// The number of active `full disk` faults by node.
  private var fillCounts: [Int: Int] = [:]
  /// The number of slow or hung disk faults by node, until their end is recorded. The phase of an
  /// operator's request is described once it returns, which may be after the disk has recovered.
  private var slowdownCounts: [Int: Int] = [:]
  /// The sum of each node's clock jumps, and the part of it that has a duration.
  private var jumpMilliseconds: [Int: Int64] = [:]
  private var temporaryJumpMilliseconds: [Int: Int64] = [:]
  /// The time of each node's last clock jump, which may have undone an earlier one.
  private var jumpTimes: [Int: UInt64] = [:]
  /// Whether the nodes may have seen half of the clocks moved at one time.
  private var hasClusterTimeMoved = false
  /// The end of the fault phase.
  private var end = UInt64.max

  init(_ scenario: Scenario, seed: UInt64, _ kernel: VirtualKernel, _ context: DrillContext) {
    self.scenario = scenario
    self.kernel = kernel
    self.context = context
    machines = (1...scenario.nodeCount).map { kernel.machine("\(context.directory)/node-\($0)") }
    kernel.duplicateMillionths = scenario.network.duplicateMillionths
    var random = Xoshiro256(seed: seed, purpose: "clocks")
    func deviation(_ limit: UInt64) -> Int64 {
      Int64(random.next(in: 0...2 * limit)) - Int64(limit)
    }
    for machine in machines {
      machine.clockOffsetMilliseconds = deviation(scenario.clockSkew.nanoseconds / 1_000_000)
      machine.clockDriftMillionths = deviation(scenario.clockDriftMillionths)
    }
    // This process writes the genesis, which names the version that it advertises.
    kernel.setVariable(Self.versionVariable, to: "\(scenario.protocolVersion)")
    for node in scenario.outdated {
      machines[node].environment[Self.versionVariable] = "\(scenario.protocolVersion)"
    }
  }

  func configure(_ settings: inout NodeSettings) {
    if scenario.full.features.contains(.encrypted) {
      settings.masterKeyFile = LocalCluster.masterKeyFile
    }
    if scenario.full.features.contains(.backups) {
      settings.backup = BackupSettings(directory: "backups")
      settings.backup?.everySeconds = 2
    }
    let rejoins = scenario.steps.contains { $0.fault.kind == .rejoin }
    if rejoins || scenario.pruning != nil { settings.limits.snapshotBlocks = 32 }
    guard let (keep, absence) = scenario.pruning else { return }
    settings.historySeconds = max(1, Int(keep.nanoseconds / 1_000_000_000))
    settings.absenceSeconds = max(1, Int(absence.nanoseconds / 1_000_000_000))
    settings.limits.cachedQuestions = 0
  }

  /// Starts the fault phase.
  func begin(_ injector: FaultInjector, until end: UInt64) {
    self.end = end
    injector.impairedHosts = { [unowned self] in Set(machines.indices.filter(isImpaired)) }
    for machine in machines { machine.crashPointMillionths = scenario.crashPointMillionths }
    injector.onStart = { [unowned self, unowned injector] node in
      machines[node].hasFailed = machines[node].freeBytes != nil
      needsRestart.remove(node)
      guard pendingDamage.remove(node) != nil else { return }
      injector.recordLogLoss(node)
      let control = "\(machines[node].directory)/data/control"
      for name in Files.namesIfReadable(in: control)
      where name.hasPrefix("log-") || name == "hard-state" {
        try DiskFile(updating: "\(control)/\(name)").write(
          [UInt8](repeating: 0xff, count: 65_536), at: 0)
      }
      // Only in a larger cluster does a node discard its log by itself.
      if scenario.nodeCount < 3 { try recover(node) }
      if scenario.nodeCount == 1 {
        try Files.removeIfPresent(
          "\(machines[node].directory)/\(NodeConfiguration.foundedFileName)")
      }
    }
  }

  /// Injects a fault of a host. Throws `FaultObstacle` if there is no file for a flip.
  func inject(
    _ fault: Fault, into node: Int, _ injector: FaultInjector, _ recoveries: Recoveries
  ) throws {
    let machine = machines[node]
    func inject(_ effect: () throws -> Void, undo: @escaping () -> Void) rethrows {
      try injector.inject(fault, at: node, effect)
      recoveries.after(fault.duration) {
        injector.recover(ScenarioPlan.endLabel(of: ScenarioPlan.label(of: fault, at: node)), undo)
      }
    }
    // A slowdown ends by itself.
    func slowDown(by latency: TimeSpan) {
      let until = fault.duration.map { min(end, SystemClock.nanoseconds + $0.nanoseconds) } ?? end
      slowdownCounts[node, default: 0] += 1
      inject(
        { machine.slowdowns.append((latency.nanoseconds, until)) },
        undo: { self.slowdownCounts[node]? -= 1 })
    }
    switch fault.kind {
    case .corrupt:
      injector.inject(fault, at: node) {
        pendingDamage.insert(node)
        needsRestart.insert(node)
      }
    case .hardware(.flip(let name)): try injector.inject(fault, at: node) { try flip(name, node) }
    case .clockJump(let milliseconds):
      let isTemporary = fault.duration != nil
      inject(
        { jumpClock(of: node, by: milliseconds, isTemporary: isTemporary) },
        undo: { self.jumpClock(of: node, by: -milliseconds, isTemporary: true) })
    case .slowDisk(let latency): slowDown(by: latency)
    case .hardware(.hungDisk): slowDown(by: fault.duration ?? scenario.duration)
    case .hardware(.fullDisk): inject({ fillDisk(of: node) }, undo: { self.freeDisk(of: node) })
    case .failSync:
      injector.inject(fault, at: node) { machine.failsNextSync = true }
      recoveries.after(fault.duration) { [unowned recoveries] in
        // In a swarm other than `main`, only that swarm has stopped.
        guard machine.hasFailed else { return }
        try injector.kill(node)
        try recoveries.start(node)
      }
    case .upgrade:
      try injector.kill(node, fault) { machine.environment[Self.versionVariable] = nil }
      recoveries.keepDown(node, for: fault.duration)
    case .hardware(.powerLoss):
      try injector.kill(node, fault) { kernel.losePower(machine) }
      recoveries.keepDown(node, for: fault.duration)
    // open set: all other faults work on real hosts too.
    default: preconditionFailure("\(fault.label) is not a fault of a host")
    }
  }

  /// Whether a `fail sync` still waits for the node's next sync.
  func failsNextSync(_ node: Int) -> Bool { machines[node].failsNextSync }

  /// Restarts the nodes that a fault has stopped, and throws if one has stopped without a fault.
  func supervise(_ injector: FaultInjector, _ recoveries: Recoveries) throws {
    for node in injector.running where try !injector.cluster.process(node + 1).isAlive {
      guard machines[node].hasFailed || corruptFiles[node] != nil else {
        throw try injector.cluster.notReady(node + 1, "exited unexpectedly")
      }
      try injector.kill(node)
      recoveries.keepDown(node, for: .seconds(1))
    }
  }

  /// Ends all faults, and stops the nodes that need a restart.
  func endFaults(_ injector: FaultInjector, _ recoveries: Recoveries) throws {
    injector.hasClusterTimeMoved = hasClusterTimeMoved
    try supervise(injector, recoveries)
    for (node, machine) in machines.enumerated() {
      machine.freeBytes = nil
      machine.slowdowns = []
      machine.failsNextSync = false
      machine.crashPointMillionths = 0
      jumpClock(of: node, by: -temporaryJumpMilliseconds[node, default: 0], isTemporary: true)
      guard machine.hasFailed || needsRestart.contains(node) || corruptFiles[node] != nil else {
        continue
      }
      try injector.kill(node)
      if corruptFiles[node] != nil { injector.recordDataLoss(node) }
    }
  }

  /// Checks that no node has taken intact data for corrupt. Its repair would hide that, until the
  /// node has no peer to copy from or reaches the limit of repairs.
  func checkRepairs() -> ControlVerdict.Expectation {
    let intactNodes = machines.indices.filter { corruptFiles[$0] == nil }
    let histories = intactNodes.flatMap { files(below: "\(machines[$0].directory)/data") }
      .filter { Files.name(of: $0) == RepairLog.historyName }
    return .init(
      "no node repairs intact data",
      actual: histories.isEmpty ? "as expected" : "see \(histories.joined(separator: ", "))",
      isMet: histories.isEmpty)
  }

  private func isImpaired(_ node: Int) -> Bool {
    let machine = machines[node]
    let isSlow = slowdownCounts[node, default: 0] > 0
    let hasDiskFault =
      isSlow || machine.freeBytes != nil || machine.failsNextSync || machine.hasFailed
    let hasBadData = corruptFiles[node] != nil || needsRestart.contains(node)
    return hasDiskFault || hasBadData || jumpMilliseconds[node, default: 0] != 0
  }

  private func jumpClock(of node: Int, by milliseconds: Int64, isTemporary: Bool) {
    machines[node].clockOffsetMilliseconds += milliseconds
    jumpMilliseconds[node, default: 0] += milliseconds
    if isTemporary { temporaryJumpMilliseconds[node, default: 0] += milliseconds }
    let now = SystemClock.nanoseconds
    jumpTimes[node] = now
    // Peers use a corrected clock only after three samples, and each is pinged in turn.
    let sampleWindow = Self.pingInterval * UInt64(3 * (machines.count - 1))
    let movedCount = jumpTimes.count { node, time in
      jumpMilliseconds[node] != 0 || now - time < sampleWindow.nanoseconds
    }
    if 2 * movedCount >= machines.count - scenario.joiners.count { hasClusterTimeMoved = true }
  }

  private func flip(_ name: String?, _ node: Int) throws(FaultObstacle) {
    let machine = machines[node]
    let paths = files(below: "\(machine.directory)/data").filter { name.map($0.contains) ?? true }
    guard let path = kernel.flipBit(of: machine, in: paths, isNewest: name != nil) else {
      throw FaultObstacle("no such file of node \(node + 1) had intact data")
    }
    needsRestart.insert(node)
    if name == nil || !HardwareFault.journals.contains(where: path.contains) {
      corruptFiles[node, default: []].append(path)
    }
  }

  private func fillDisk(of node: Int) {
    machines[node].freeBytes = 0
    // A node must survive this, unless it is just starting.
    if !AdminRequests.isRunning(machines[node].directory) { machines[node].hasFailed = true }
    fillCounts[node, default: 0] += 1
  }

  private func freeDisk(of node: Int) {
    fillCounts[node]? -= 1
    if fillCounts[node] == 0 { machines[node].freeBytes = nil }
  }

  private func recover(_ node: Int) throws {
    guard Files.exists("\(machines[node].directory)/data") else { return }
    try context.command(["recover", machines[node].directory, "--apply"])
  }

  private func files(below path: String) -> [String] {
    Files.isDirectory(path)
      ? Files.namesIfReadable(in: path).flatMap { files(below: "\(path)/\($0)") } : [path]
  }
}
