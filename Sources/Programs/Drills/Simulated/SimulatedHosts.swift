internal import Configuration
internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit
internal import ScenarioLanguage
internal import VirtualOS

/// The machines of a simulated scenario: their faults, and the service manager and operator that
/// bring a node back after one.
final class SimulatedHosts {
  /// Schedules a recovery, unless the fault phase ends first.
  typealias Scheduling = (TimeSpan, @escaping () throws -> Void) -> Void

  private static let versionVariable = "SWARMORACLE_RULES"

  /// The faults that were left out, with the reasons.
  private(set) var skippedFaults: [String] = []
  private let scenario: Scenario
  private let kernel: VirtualKernel
  private let context: DrillContext
  private let machines: [VirtualMachine]
  private var after: Scheduling = { _, _ in }
  /// The nodes whose Raft log is destroyed before their next start.
  private var pendingDamage: Set<Int> = []
  /// The nodes that may need `recover`.
  private var corrupt: Set<Int> = []
  /// The nodes with damage that only a start would find.
  private var needsRestart: Set<Int> = []
  /// The number of active `full disk` faults by node.
  private var fillCounts: [Int: Int] = [:]
  private var lastVictim: Int?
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
    let rejoins = scenario.steps.contains { if case .rejoin = $0.fault { true } else { false } }
    if rejoins || scenario.pruning != nil { settings.limits.snapshotBlocks = 32 }
    guard let (keep, absence) = scenario.pruning else { return }
    settings.historySeconds = max(1, Int(keep.nanoseconds / 1_000_000_000))
    settings.absenceSeconds = max(1, Int(absence.nanoseconds / 1_000_000_000))
    settings.limits.cachedQuestions = 0
  }

  /// Starts the fault phase.
  func begin(_ injector: FaultInjector, after: @escaping Scheduling) {
    self.after = after
    end = SystemClock.nanoseconds + scenario.duration.nanoseconds
    for machine in machines { machine.crashPointMillionths = scenario.crashPointMillionths }
    injector.onStart = { [unowned self] node in
      machines[node].hasFailed = machines[node].freeBytes != nil
      needsRestart.remove(node)
      guard pendingDamage.remove(node) != nil else { return }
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

  /// Injects or skips a fault; false leaves it to the drill.
  func inject(_ fault: Fault, _ injector: FaultInjector) throws -> Bool {
    context.console.error("fault: \(fault.label)")
    if let victim = victim(of: fault, injector) {
      guard canLoseData(of: victim, injector) else {
        recordSkip(of: fault, reason: "another node had not recovered its data yet")
        return true
      }
      lastVictim = victim
    }
    switch fault {
    case .hardware(let kind, let nodes): try inject(kind, nodes, injector)
    case .corrupt(let node):
      pendingDamage.insert(node)
      needsRestart.insert(node)
    case .clockJump(let node, let milliseconds):
      machines[node].clockOffsetMilliseconds += milliseconds
    case .slowDisk(let node, let latency, let duration):
      slowDown(node, by: latency, for: duration, injector)
    case .failSync(let node, let duration):
      machines[node].failsNextSync = true
      after(duration) { [self] in
        // In a swarm other than `main`, only that swarm has stopped.
        guard machines[node].hasFailed else { return }
        try injector.kill(node, .crash(node))
        try injector.start(node)
      }
    case .rejoin(let node, let duration):
      try injector.wipe(node, .wipe(node, duration))
      after(duration) { try injector.start(node) }
    case .upgrade(let node, let duration):
      machines[node].environment[Self.versionVariable] = nil
      try injector.kill(node, .crash(node))
      after(duration) { try injector.start(node) }
    default: return false
    }
    injector.record(fault, nil)
    return true
  }

  /// Whether earlier actions can explain that this one has failed.
  func maySkip(_ fault: Fault, _ injector: FaultInjector) -> Bool {
    guard injector.events.count > 1 || injector.events.contains(where: \.isDisruptive) else {
      return false
    }
    switch fault {
    case .start, .crash, .crashFor, .wipe, .remove: return false
    default: return true
    }
  }

  func recordSkip(of fault: Fault, reason: String) {
    skippedFaults.append("\(fault.label): \(reason)")
  }

  /// Restarts the nodes that a fault has stopped, and throws if one has stopped without a fault.
  func supervise(_ injector: FaultInjector) throws {
    for node in injector.serving where try !injector.cluster.process(node + 1).isAlive {
      guard machines[node].hasFailed || corrupt.contains(node) else {
        throw try injector.cluster.notReady(node + 1, "exited unexpectedly")
      }
      try injector.kill(node, .crash(node))
      after(.seconds(1)) { try injector.start(node) }
    }
  }

  /// Ends all faults, and stops the nodes that need a restart or a repair.
  func repair(_ injector: FaultInjector) throws {
    try supervise(injector)
    for machine in machines {
      machine.freeBytes = nil
      machine.slowdowns = []
      machine.failsNextSync = false
      machine.crashPointMillionths = 0
    }
    for (node, machine) in machines.enumerated()
    where machine.hasFailed || corrupt.union(needsRestart).contains(node) {
      try injector.kill(node, .crash(node))
      guard corrupt.contains(node) else { continue }
      do { try recover(node) } catch
        where "\(error)".contains("the data keys are missing or corrupt")
      {
        // Both copies are hit, which costs the disk.
        try injector.wipe(node, .crash(node))
      }
      injector.recordDataLoss(node)
    }
  }

  private func inject(_ fault: HardwareFault, _ nodes: [Int], _ injector: FaultInjector) throws {
    for node in nodes {
      let machine = machines[node]
      switch fault {
      case .powerLoss(let duration):
        kernel.losePower(machine)
        try injector.kill(node, .crash(node))
        after(duration) { try injector.start(node) }
      case .flip(let name):
        let paths = files(below: "\(machine.directory)/data").filter {
          name.map($0.contains) ?? true
        }
        guard let path = kernel.flipBit(of: machine, in: paths, isNewest: name != nil) else {
          skippedFaults.append("flip \(node + 1): no such file had intact data")
          continue
        }
        needsRestart.insert(node)
        if name == nil || !HardwareFault.journals.contains(where: path.contains) {
          corrupt.insert(node)
        }
      case .hungDisk(let duration): slowDown(node, by: duration, for: duration, injector)
      case .fullDisk(let duration):
        machine.freeBytes = 0
        // A node must survive this, unless it is just starting.
        if !AdminRequests.isRunning(machine.directory) { machine.hasFailed = true }
        fillCounts[node, default: 0] += 1
        after(duration) { [self] in
          fillCounts[node]? -= 1
          if fillCounts[node] == 0 { machine.freeBytes = nil }
          injector.recordRecovery()
        }
      }
    }
  }

  private func slowDown(
    _ node: Int, by latency: TimeSpan, for duration: TimeSpan, _ injector: FaultInjector
  ) {
    machines[node].slowdowns.append(
      (latency.nanoseconds, min(end, SystemClock.nanoseconds + duration.nanoseconds)))
    after(duration, injector.recordRecovery)
  }

  /// Returns the node that loses its data in a fault, if any.
  private func victim(of fault: Fault, _ injector: FaultInjector) -> Int? {
    switch fault {
    case .wipe(let node, _), .rejoin(let node, _), .corrupt(let node): node
    case .wipeLeader: injector.leader()
    default: nil
    }
  }

  /// The guarantees cover the loss of one node's data at a time.
  private func canLoseData(of victim: Int, _ injector: FaultInjector) -> Bool {
    guard let lastVictim, lastVictim != victim, !injector.removed.contains(lastVictim) else {
      return true
    }
    let client = injector.target.operatorClient(lastVictim, injector.target.polling)
    // A node that does not respond has not recovered.
    guard let health = try? client.get("/ready") else { return false }
    let conditions = health["troubles"]?.array ?? []
    return conditions.allSatisfy { $0["name"] == "network-disturbed" } && pendingDamage.isEmpty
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
