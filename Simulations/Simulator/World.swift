internal import Histories
internal import NodeCore
internal import Primitives
internal import Records

/// Something that is planned.
enum Action {
  /// A node takes what is at hand in one turn of its loop.
  case turn(node: Int, life: UInt64)
  /// A deadline of a node's core is due.
  case timer(node: Int, life: UInt64, Instant)
  /// A message arrives, or the time comes at which it would have.
  case arrival(Message)
  /// A node tries to reach another.
  case dial(PairIndex)
  /// One end of a connection is up.
  case linkUp(from: Int, to: Int, connection: UInt64)
  /// One end of a connection notices that the other is gone.
  case linkDown(from: Int, to: Int, connection: UInt64)
  /// A node's driver gives up a pull.
  case pullExpired(node: Int, life: UInt64, pull: UInt64)
  /// A group commit ends.
  case commitEnd(node: Int, life: UInt64)
  /// An event comes to a node from its own threads.
  case own(node: Int, life: UInt64, NodeEvent)
  /// A group commit of a control log ends.
  case controlCommitEnd(node: Int, life: UInt64)
  /// A group commit of votes ends.
  case voteCommitEnd(node: Int, life: UInt64)
  /// A group of blocks is executed and durable.
  case executionEnd(node: Int, life: UInt64)
  /// A node takes the end of a lane out of its log.
  case withdrawal(node: Int, life: UInt64, LanePosition)
  /// A node sets aside what it holds, to join again by a snapshot.
  case rejoining(node: Int, life: UInt64)
  /// A node begins anew in another lane.
  case leavingLane(node: Int, life: UInt64)
  /// A process comes back, whatever phase the run is in.
  case restart(Int)
  /// A node takes bundles that it held before it joined again.
  case rescue(node: Int, life: UInt64)
  /// A datagram of the control plane arrives.
  case datagram(from: Int, to: Int, connection: UInt64, [UInt8])
  /// The head of a consensus stream arrives.
  case consensus(from: Int, to: Int, connection: UInt64)
  /// A client of the control state acts.
  case command(Int)
  /// A client of the control state waits no longer.
  case commandGivenUp(Int, ControlRequestID)
  /// By now a crash must be known.
  case detection(node: Int, life: UInt64)
  /// A look at all control logs at once.
  case logs
  /// Something happens to a node's memory replication.
  case memories(node: Int, life: UInt64, SimulatedMemories.Action)
  /// A client writes.
  case write
  /// A client makes a write of any `WriteKind`.
  case writeAnyKind
  /// A step in the course of the scenario's question with this number.
  case question(Int, QuestionBook.Step)
  /// A look at whether finality has a reason to be slow.
  case stallCheck
  case tendRetention(UInt64)

  /// A client takes what comes next of the events that it follows.
  case follow(Int)

  /// The hosts of a moving swarm and its operator act.
  case placement
  /// A planned fault.
  case fault(Fault)
  /// The first phase ends.
  case healAll
  /// A check whether all nodes hold the same.
  case check
}

/// A simulated cluster: holds everything that a run consists of, for one swarm.
///
/// Other swarms than `main` have worlds of their own, with disks, clients, books and a trace; what
/// they share are processes, and with them clocks, and who reaches whom.
///
/// A class as the holder; what it holds are values. `World+….swift` are its aspects.
final class World {
  let scenario: Scenario
  let seed: UInt64
  let options: Simulation.Options
  let cluster: ClusterID
  let swarm: SwarmID
  /// The swarm by its place at every node, and the world of `main` when it is another one.
  let place: SwarmIndex
  unowned let main: World?
  /// The worlds of other swarms in the same processes; each draws by chance for itself.
  var guests: [World] = []
  /// The driver of this swarm's host changes; `nil` when all nodes host it.
  var placement: SimulatedPlacement?

  var now = Instant.origin
  var queue = EventQueue<Action>()
  var nodes: [SimulatedNode] = []
  var network: Network
  var verifier = SharedVerifier()
  var workload: Workload
  var records: RecordLoad
  var late: LateLoad
  var ledger: RunLedger
  var questions = QuestionBook()
  /// Per node which way bundles go, when relays are used.
  var routes: [RelayRoutes] = []
  var audit = Auditor()
  var probes = ProbeCounts()
  var trace: [String] = []
  var eventCount: UInt64 = 0
  var violation: Violation?
  var isHealing = false
  var convergedAt: Instant?
  var liars: [Int: UInt64] = [:]
  var commands: CommandClients
  var control = ControlBook()
  var finality = FinalityBook()
  var followers: EventFollowers
  /// Who waits for requests to the control plane that are in no history, and at which node.
  var orders: [ControlRequestID: (node: Int, done: (ControlReply) -> Void)] = [:]
  var operations = OperationsBook()
  /// Whether clients write nothing for the time being.
  var isIdle: Bool
  /// Where the lanes of the cluster end that this one was restored from; `nil` without one.
  var origin: Frontier?
  /// Nodes that an operator has removed.
  var removed: [Int] = []
  /// How soon writes are everywhere, when that is measured.
  var reach: ReachBook?
  /// What is drawn, when something is.
  var picture: RunPicture?
  // Reused by every turn, with the room they have.
  var effects = EffectsBox()
  var spareEffects = EffectsBox()
  var spareInbox: [NodeEvent] = []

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
    _ scenario: Scenario, seed ofNodes: UInt64, options: Simulation.Options,
    place: SwarmIndex = .main, of main: World? = nil
  ) {
    self.scenario = scenario
    self.place = place
    self.main = main
    // Keys and clocks are those of the nodes; everything else is drawn anew for each swarm.
    let seed = ofNodes &+ UInt64(place.value) << 32
    self.seed = ofNodes
    self.options = options
    cluster = ClusterID(digest: Digest(words: 0x51, 0, 0, ofNodes))
    swarm = SwarmID(named: place == .main ? "simulated" : "swarm \(place.value + 1)", in: cluster)
    network = Network(scenario, seed: seed)
    workload = Workload(scenario, seed: seed)
    commands = CommandClients(scenario, seed: seed)
    records = RecordLoad(seed: seed)
    late = LateLoad(seed: seed)
    followers = EventFollowers(scenario, seed: seed)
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
    if options.measuresReach { reach = ReachBook() }
    if options.isDrawn { picture = RunPicture(scenario.name, nodeCount: scenario.nodeCount) }
    makeNodes()
    makeChains()
    if let main, scenario.movingHosts != nil { placement = SimulatedPlacement(self, of: main) }
    if scenario.usesRelays { makeRoutes() }
    for number in 1..<max(1, scenario.swarmCount) {
      guests.append(
        World(
          scenario.part(ofSwarm: number), seed: ofNodes, options: options.withoutRecords,
          place: SwarmIndex(UInt16(number)), of: self))
    }
  }

  private func makeNodes() {
    var random = Xoshiro256(seed: seed, purpose: "clocks")
    for index in 0..<scenario.nodeCount {
      nodes.append(
        SimulatedNode(
          index, scenario, swarm: swarm, seed: seed, clocks: &random, place: place,
          host: main?.nodes[index]))
    }
    for node in nodes {
      ledger.authors[node.lane] = node.index
    }
  }

  /// The nodes of the genesis document.
  var founders: ArraySlice<SimulatedNode> { nodes.prefix(scenario.founderCount ?? nodes.count) }

  /// The nodes that have joined and are not gone for good.
  var members: [SimulatedNode] { nodes.filter(\.isPresent) }

  /// Runs both phases, or until a rule is broken.
  func run() {
    let worlds = [self] + guests
    for world in worlds {
      world.planFaults()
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
    if worlds.allSatisfy({ $0.violation == nil }) { checkExpectations() }
  }

  /// Runs a world without guests up to an instant, or until a rule is broken.
  func run(until end: Instant) {
    while violation == nil, let next = queue.nextAt, next <= end { performNext() }
    if violation == nil { now = end }
  }

  /// The world in which something happens next; at one time `main` comes first.
  private static func next(of worlds: [World]) -> World? {
    var next: (world: World, at: Instant)?
    for world in worlds where world.convergedAt == nil {
      guard let at = world.queue.nextAt, next.map({ at < $0.at }) ?? true else { continue }
      next = (world, at)
    }
    return next?.world
  }

  private func planFaults() {
    for step in scenario.steps where place != .main || step.swarm == 0 {
      queue.add(.fault(step.fault), at: step.at)
    }
    planChaos()
  }

  /// Starts the nodes and their clients.
  func begin() {
    for index in nodes.indices { startNode(index) }
    for pair in network.allPairs { planDial(pair, within: .milliseconds(20)) }
    if scenario.clients.count > 0 { queue.add(.write, at: now + .milliseconds(50)) }
    if scenario.memoriesPerSecond > 0 { queue.add(.writeAnyKind, at: now) }
    if scenario.retentionSeconds != nil { queue.add(.tendRetention(0), at: now + .seconds(1)) }
    if scenario.questions != nil { beginQuestions() }
    planCommands()
    if placement != nil { queue.add(.placement, at: now) }
    for client in followers.clients.indices {
      queue.add(.follow(client), at: now + .milliseconds(100))
    }
    if place == .main { queue.add(.logs, at: now + .milliseconds(100)) }
  }

  private func performNext() {
    guard let entry = queue.removeFirst() else { return }
    precondition(entry.at >= now, "an event is planned for the past")
    now = entry.at
    for guest in guests { guest.now = now }
    eventCount += 1
    perform(entry.action)
  }

  /// Checks what only the whole run shows.
  func finish() {
    if place == .main { checkLogMatching() }
    if violation == nil { checkPromises() }
    if violation == nil { checkOrderOfApplication() }
    if violation == nil { checkFollowers() }
    if violation == nil { checkHistory() }
    for index in nodes.indices { collectProbes(of: index) }
    // Those who wait hold on to the world.
    ledger.open = [:]
    orders.removeAll()
    for node in nodes { node.memories = nil }
  }

  private func perform(_ action: Action) {
    switch action {
    case .turn(let node, let life): takeTurn(node, life)
    case .timer(let node, let life, let due): ring(node, life, due)
    case .arrival(let message): arrive(message)
    case .dial(let pair): dial(pair)
    case .linkUp(let from, let to, let connection): linkUp(from, to, connection)
    case .linkDown(let from, let to, let connection): linkDown(from, to, connection)
    case .pullExpired(let node, let life, let pull): expirePull(node, life, pull)
    case .commitEnd(let node, let life): endCommit(node, life)
    case .own(let node, let life, let event):
      if nodes[node].life == life, nodes[node].isAlive { give(event, to: node) }
    case .controlCommitEnd(let node, let life): endControlCommit(node, life)
    case .voteCommitEnd(let node, let life): endVoteCommit(node, life)
    case .executionEnd(let node, let life): endExecution(node, life)
    case .withdrawal(let node, let life, let place): endWithdrawal(node, life, place)
    case .rejoining(let node, let life): joinAgain(node, life)
    case .leavingLane(let node, let life): leaveLane(node, life)
    case .restart(let node): startNode(node)
    case .rescue(let node, let life): rescue(node, life)
    case .datagram(let from, let to, let connection, let bytes):
      arriveDatagram(from, to, connection, bytes)
    case .consensus(let from, let to, let connection): arriveConsensus(from, to, connection)
    case .command(let client): command(client)
    case .commandGivenUp(let client, let request): giveUpCommand(client, request)
    case .detection(let node, let life): checkDetection(of: node, life)
    case .logs:
      checkLogMatching()
      queue.add(.logs, at: now + .seconds(1))
    case .memories(let node, let life, let action): perform(action, node, life)
    case .write: writeSomething()
    case .writeAnyKind: writeAnyKind()
    case .question(let number, let step): perform(step, ofQuestion: number)
    case .stallCheck: lookForStall()
    case .tendRetention(let round): tendRetention(round)
    case .follow(let client): follow(client)
    case .fault(let fault): inflict(fault)
    case .healAll: healAll()
    case .placement: placement?.tick()
    case .check: checkConvergence()
    }
  }

  /// Notes the first broken rule; the run ends with it.
  func report(_ checker: Checker, _ node: Int?, _ detail: @autoclosure () -> String) {
    guard violation == nil else { return }
    violation = Violation(checker: checker, at: now, node: node, detail: detail())
    note { "VIOLATION of \(checker.rawValue): \(violation?.detail ?? "")" }
  }

  /// Adds a line to the trace, when there is one.
  func note(_ text: () -> String) {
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

  /// What came of it.
  var verdict: Verdict {
    let healedAt = Instant.origin + scenario.duration
    var verdict = Verdict(
      scenario: scenario.name, seed: seed,
      violation: violation ?? guests.lazy.compactMap(\.violation).first, audit: audit.text,
      simulated: now.since(.origin), events: eventCount, bundles: ledger.bundleCount,
      writes: ledger.writes, convergedAfter: convergedAt.map { $0.since(healedAt) },
      spread: ledger.spread, commands: control.figures, probes: probes, trace: trace,
      history: historyText, finalDelays: ledger.finalDelays.sorted())
    verdict.workload = workloadReport
    verdict.picture = picture?.html(of: self, verdict)
    verdict.reach = reach
    verdict.others = guests.map(\.verdict)
    return verdict
  }
}
