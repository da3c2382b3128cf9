internal import Histories
internal import NodeCore
internal import Primitives
internal import Records
internal import ScenarioLanguage

/// A scheduled simulation event.
enum Action {
  /// A node processes its pending events in one loop iteration.
  case turn(node: Int, incarnation: UInt64)
  /// A deadline of a node's core is due.
  case timer(node: Int, incarnation: UInt64, Instant)
  /// A message arrives, or would have arrived had it not been lost.
  case arrival(Message)
  /// A node dials a peer.
  case dial(PairIndex)
  /// One end of a connection is up.
  case linkUp(from: Int, to: Int, connection: UInt64)
  /// One end of a connection detects the disconnect.
  case linkDown(from: Int, to: Int, connection: UInt64)
  /// A pull times out in a node's driver.
  case pullExpired(node: Int, incarnation: UInt64, pull: UInt64)
  /// A group commit ends.
  case commitEnd(node: Int, incarnation: UInt64)
  /// A node receives an event from one of its own threads.
  case localEvent(node: Int, incarnation: UInt64, NodeEvent)
  /// A group commit of a Raft log ends.
  case controlCommitEnd(node: Int, incarnation: UInt64)
  /// A group commit of votes ends.
  case voteCommitEnd(node: Int, incarnation: UInt64)
  /// A group of blocks is executed and durable.
  case executionEnd(node: Int, incarnation: UInt64)
  /// A node removes a lane's suffix from its log.
  case withdrawal(node: Int, incarnation: UInt64, LanePosition)
  /// A node sets its data aside, to rejoin from a snapshot.
  case rejoining(node: Int, incarnation: UInt64)
  /// A node abandons its lane and starts a new one.
  case leavingLane(node: Int, incarnation: UInt64)
  /// A process restarts, in either phase of the run.
  case restart(Int)
  /// A node recovers bundles that it held before it rejoined.
  case rescue(node: Int, incarnation: UInt64)
  /// A datagram of the control plane arrives.
  case datagram(from: Int, to: Int, connection: UInt64, [UInt8])
  /// The head of a consensus stream arrives.
  case consensus(from: Int, to: Int, connection: UInt64)
  /// A control plane client takes its next step.
  case command(Int)
  /// A control plane client's request times out.
  case commandTimeout(Int, ControlRequestID)
  /// The deadline by which a crash must have been detected.
  case detectionDeadline(node: Int, incarnation: UInt64)
  /// A log matching check across all Raft logs.
  case logCheck
  /// An event in a node's memory replication.
  case memories(node: Int, incarnation: UInt64, SimulatedMemories.Action)
  /// A client writes.
  case write
  /// A client makes a write of any `WriteKind`.
  case writeAnyKind
  /// A step in the lifecycle of the scenario's question with this number.
  case question(Int, QuestionTracker.Step)
  /// A check for an unexplained finality stall.
  case stallCheck
  case tickRetention(UInt64)

  /// A subscriber reads its next events.
  case pollEvents(Int)

  /// The hosts of a moving swarm and its operator act.
  case placement
  /// A step of the scenario.
  case step(Scenario.Step)
  /// A crash, restart or healing that the simulator has scheduled itself.
  case fault(Fault)
  /// The duration of a fault is over.
  case faultEnd(FaultEnd)
  /// The fault phase ends.
  case healAll
  /// A check of whether all nodes have converged.
  case convergenceCheck
}

/// A simulated cluster: the complete state of a run, for one swarm.
///
/// Each swarm other than `main` has its own world, with its own disks, clients, checkers and trace.
/// The worlds share processes, and therefore clocks and network reachability.
///
/// The class is a holder of value types. Its behavior is in the `World+….swift` files.
final class World {
  let scenario: Scenario
  let seed: UInt64
  let options: Simulation.Options
  let cluster: ClusterID
  let swarm: SwarmID
  /// The swarm's index on every node and, for any other swarm, the world of `main`.
  let swarmIndex: SwarmIndex
  unowned let main: World?
  /// The worlds of other swarms in the same processes, each with its own random generators.
  var otherWorlds: [World] = []
  /// The driver of this swarm's host changes; `nil` when all nodes host it.
  var placement: SimulatedPlacement?

  var now = Instant.origin
  var queue = EventQueue<Action>()
  var nodes: [SimulatedNode] = []
  var network: Network
  var verifier = SharedVerifier()
  var workload: Workload
  var records: RecordLoad
  var lateLoad: LateLoad
  var ledger: RunLedger
  var questions = QuestionTracker()
  /// Each node's bundle routes, when relays are used.
  var routes: [RelayRoutes] = []
  var audit = Auditor()
  var probes = ProbeCounts()
  var trace: [String] = []
  var eventCount: UInt64 = 0
  var violation: Violation?
  var isHealing = false
  var convergedAt: Instant?
  var byzantine: [Int: UInt64] = [:]
  var commands: CommandClients
  var control = RaftCheckerState()
  var finality = FinalityCheckerState()
  var subscribers: EventSubscribers
  /// Pending control plane requests outside the recorded history, with their node and completion.
  var adminRequests: [ControlRequestID: (node: Int, done: (ControlReply) -> Void)] = [:]
  var operations = CheckedWriteLog()
  /// Whether client writes are paused.
  var isIdle: Bool
  /// The frontier of the cluster that this one was restored from, if any.
  var origin: Frontier?
  /// Nodes that an operator has removed.
  var removedNodes: [Int] = []
  /// The propagation latency of writes, if it is measured.
  var propagation: PropagationStatistics?
  /// The visualization of the run, if requested.
  var timelineRecorder: TimelineRecorder?
  // Buffers reused across iterations to keep their capacity.
  var effects = EffectsBox()
  var spareEffects = EffectsBox()
  var spareInbox: [NodeEvent] = []
  var faults = FaultState()

  // One generator per purpose, so that a draw for one never shifts another.
  var turnRandom: Xoshiro256
  var diskRandom: Xoshiro256
  var controlDiskRandom: Xoshiro256
  var faultRandom: Xoshiro256
  var hostileRandom: Xoshiro256
  var chainRandom: Xoshiro256
  var answerRandom: Xoshiro256
  var operationsRandom: Xoshiro256
  var memoryRandom: Xoshiro256

  init(
    _ scenario: Scenario, seed nodeSeed: UInt64, options: Simulation.Options,
    swarmIndex: SwarmIndex = .main, of main: World? = nil
  ) {
    self.scenario = scenario
    self.swarmIndex = swarmIndex
    self.main = main
    // Keys and clocks belong to the nodes; everything else is seeded per swarm.
    let seed = nodeSeed &+ UInt64(swarmIndex.value) << 32
    self.seed = nodeSeed
    self.options = options
    cluster = ClusterID(digest: Digest(words: 0x51, 0, 0, nodeSeed))
    swarm = SwarmID(
      named: swarmIndex == .main ? "simulated" : "swarm \(swarmIndex.value + 1)", in: cluster)
    network = Network(scenario, seed: seed)
    workload = Workload(scenario, seed: seed)
    commands = CommandClients(scenario, seed: seed)
    records = RecordLoad(seed: seed)
    lateLoad = LateLoad(seed: seed)
    subscribers = EventSubscribers(scenario, seed: seed)
    ledger = RunLedger()
    turnRandom = Xoshiro256(seed: seed, purpose: "turns")
    diskRandom = Xoshiro256(seed: seed, purpose: "disks")
    controlDiskRandom = Xoshiro256(seed: seed, purpose: "control disks")
    faultRandom = Xoshiro256(seed: seed, purpose: "faults")
    hostileRandom = Xoshiro256(seed: seed, purpose: "hostile")
    chainRandom = Xoshiro256(seed: seed, purpose: "chains")
    answerRandom = Xoshiro256(seed: seed, purpose: "answers at rest")
    operationsRandom = Xoshiro256(seed: seed, purpose: "checked writes")
    memoryRandom = Xoshiro256(seed: seed, purpose: "memories")
    isIdle = scenario.isOperated
    if options.measuresPropagation { propagation = PropagationStatistics() }
    if options.drawsTimeline {
      timelineRecorder = TimelineRecorder(scenario.name, nodeCount: scenario.nodeCount)
    }
    makeNodes()
    makeChains()
    if let main, scenario.movingHosts != nil { placement = SimulatedPlacement(self, of: main) }
    if scenario.usesRelays { makeRoutes() }
    for number in 1..<max(1, scenario.swarmCount) {
      otherWorlds.append(
        World(
          scenario.part(ofSwarm: number), seed: nodeSeed, options: options.withoutRecords,
          swarmIndex: SwarmIndex(UInt16(number)), of: self))
    }
  }

  private func makeNodes() {
    var random = Xoshiro256(seed: seed, purpose: "clocks")
    for index in 0..<scenario.nodeCount {
      nodes.append(
        SimulatedNode(
          index, scenario, swarm: swarm, seed: seed, clocks: &random, swarmIndex: swarmIndex,
          host: main?.nodes[index]))
    }
    for node in nodes {
      ledger.authors[node.lane] = node.index
    }
  }

  /// The nodes of the genesis document.
  var initialMembers: ArraySlice<SimulatedNode> {
    nodes.prefix(scenario.founderCount ?? nodes.count)
  }

  /// The nodes that have joined and have not left permanently.
  var members: [SimulatedNode] { nodes.filter(\.isPresent) }

  /// Runs both phases, stopping at the first violation.
  func run() {
    let worlds = [self] + otherWorlds
    for world in worlds {
      world.scheduleFaults()
      world.begin()
      world.queue.add(.healAll, at: .origin + scenario.duration)
    }
    while worlds.allSatisfy({ $0.violation == nil }), let world = World.next(of: worlds) {
      world.performNext()
    }
    for world in worlds {
      if world.violation == nil { world.checkReported() }
      world.finish()
    }
    if worlds.allSatisfy({ $0.violation == nil }) {
      checkFaultsInjected()
      checkExpectations()
    }
  }

  /// Runs a single-swarm world up to an instant, stopping at the first violation.
  func run(until end: Instant) {
    while violation == nil, let next = queue.nextAt, next <= end { performNext() }
    if violation == nil { now = end }
  }

  /// Returns the world with the earliest event; `main` wins ties.
  private static func next(of worlds: [World]) -> World? {
    var next: (world: World, at: Instant)?
    for world in worlds where world.convergedAt == nil {
      guard let at = world.queue.nextAt, next.map({ at < $0.at }) ?? true else { continue }
      next = (world, at)
    }
    return next?.world
  }

  private func scheduleFaults() {
    for step in scenario.steps where swarmIndex != .main || step.swarm == 0 {
      queue.add(.step(step), at: step.at)
    }
    scheduleChaos()
  }

  /// Starts the nodes and their clients.
  func begin() {
    for index in nodes.indices { startNode(index) }
    for pair in network.allPairs { scheduleDial(pair, within: .milliseconds(20)) }
    if scenario.clients.count > 0 { queue.add(.write, at: now + .milliseconds(50)) }
    if scenario.memoriesPerSecond > 0 { queue.add(.writeAnyKind, at: now) }
    if scenario.retentionSeconds != nil { queue.add(.tickRetention(0), at: now + .seconds(1)) }
    if scenario.questions != nil { beginQuestions() }
    planCommands()
    if placement != nil { queue.add(.placement, at: now) }
    for client in subscribers.clients.indices {
      queue.add(.pollEvents(client), at: now + .milliseconds(100))
    }
    if swarmIndex == .main { queue.add(.logCheck, at: now + .milliseconds(100)) }
  }

  private func performNext() {
    guard let entry = queue.removeFirst() else { return }
    precondition(entry.at >= now, "an event is planned for the past")
    now = entry.at
    for other in otherWorlds { other.now = now }
    eventCount += 1
    perform(entry.action)
  }

  /// Runs the checks that need the complete run.
  func finish() {
    if swarmIndex == .main { checkLogMatching() }
    if violation == nil { checkNoLostWrites() }
    if violation == nil { checkOrderIndependence() }
    if violation == nil { checkSubscribers() }
    if violation == nil { checkHistory() }
    for index in nodes.indices { collectProbes(of: index) }
    // Pending completions retain the world; break the cycles.
    ledger.pending = [:]
    adminRequests.removeAll()
    for node in nodes { node.memories = nil }
  }

  private func perform(_ action: Action) {
    switch action {
    case .turn(let node, let incarnation): runTurn(node, incarnation)
    case .timer(let node, let incarnation, let due): fireTimer(node, incarnation, due)
    case .arrival(let message): deliver(message)
    case .dial(let pair): dial(pair)
    case .linkUp(let from, let to, let connection): linkUp(from, to, connection)
    case .linkDown(let from, let to, let connection): linkDown(from, to, connection)
    case .pullExpired(let node, let incarnation, let pull): expirePull(node, incarnation, pull)
    case .commitEnd(let node, let incarnation): endCommit(node, incarnation)
    case .localEvent(let node, let incarnation, let event):
      if nodes[node].incarnation == incarnation, nodes[node].isAlive { enqueue(event, to: node) }
    case .controlCommitEnd(let node, let incarnation): endControlCommit(node, incarnation)
    case .voteCommitEnd(let node, let incarnation): endVoteCommit(node, incarnation)
    case .executionEnd(let node, let incarnation): endExecution(node, incarnation)
    case .withdrawal(let node, let incarnation, let position):
      truncateLane(node, incarnation, position)
    case .rejoining(let node, let incarnation): rejoinFromSnapshot(node, incarnation)
    case .leavingLane(let node, let incarnation): abandonLane(node, incarnation)
    case .restart(let node): startNode(node)
    case .rescue(let node, let incarnation): rescue(node, incarnation)
    case .datagram(let from, let to, let connection, let bytes):
      deliverDatagram(from, to, connection, bytes)
    case .consensus(let from, let to, let connection): deliverConsensus(from, to, connection)
    case .command(let client): runCommand(client)
    case .commandTimeout(let client, let request): abandonCommand(client, request)
    case .detectionDeadline(let node, let incarnation): checkDetection(of: node, incarnation)
    case .logCheck:
      checkLogMatching()
      queue.add(.logCheck, at: now + .seconds(1))
    case .memories(let node, let incarnation, let action): perform(action, node, incarnation)
    case .write: submitNextWrite()
    case .writeAnyKind: writeAnyKind()
    case .question(let number, let step): perform(step, ofQuestion: number)
    case .stallCheck: checkForStall()
    case .tickRetention(let round): runRetention(round)
    case .pollEvents(let client): pollFeed(client)
    case .step(let step): perform(step)
    case .fault(let fault): injectFault(fault)
    case .faultEnd(let end): endFault(end)
    case .healAll: healAll()
    case .placement: placement?.tick()
    case .convergenceCheck: checkConvergence()
    }
  }

  /// Records the first invariant violation, which ends the run.
  func report(_ checker: Checker, _ node: Int?, _ detail: @autoclosure () -> String) {
    guard violation == nil else { return }
    violation = Violation(checker: checker, at: now, node: node, detail: detail())
    addToTrace { "VIOLATION of \(checker.rawValue): \(violation?.detail ?? "")" }
  }

  /// Adds a line to the trace, if tracing is on.
  func addToTrace(_ text: () -> String) {
    guard options.isTraced else { return }
    let microseconds = now.nanoseconds / 1_000
    let fraction = String(1_000_000 + microseconds % 1_000_000).dropFirst()
    trace.append("\(microseconds / 1_000_000).\(fraction) \(text())")
  }

  private var historyText: [UInt8] {
    guard options.keepsHistory else { return [] }
    var writer = HistoryWriter()
    return writer.text(of: commands.history)
  }

  /// The result of the run.
  var verdict: Verdict {
    let healedAt = Instant.origin + scenario.duration
    var verdict = Verdict(
      scenario: scenario.name, seed: seed,
      violation: violation ?? otherWorlds.lazy.compactMap(\.violation).first, audit: audit.text,
      simulated: now.since(.origin), events: eventCount, bundles: ledger.bundleCount,
      writes: ledger.writes, convergedAfter: convergedAt.map { $0.since(healedAt) },
      dissemination: ledger.dissemination, commands: control.statistics, probes: probes,
      trace: trace,
      history: historyText, finalDelays: ledger.finalDelays.sorted())
    verdict.workload = workloadReport
    verdict.timeline = timelineRecorder?.html(of: self, verdict)
    verdict.propagation = propagation
    verdict.others = otherWorlds.map(\.verdict)
    return verdict
  }
}
