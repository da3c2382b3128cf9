internal import Configuration
internal import Histories
internal import JSONText
internal import LoadKit
internal import Platform
internal import ProgramKit
internal import ScenarioLanguage
internal import VirtualOS

/// The clients of `drill operations` that a simulated scenario adds for its features, and their
/// checks.
struct FeatureLoad {
  private let scenario: Scenario
  private let cluster: LocalCluster
  private let target: DrillTarget
  private let context: DrillContext
  private var clients: OperationsClients?
  private var swarms: [SwarmWrites] = []

  /// Creates agents and swarms, before any fault is injected.
  init(_ scenario: Scenario, _ injector: FaultInjector, _ context: DrillContext) throws {
    self.scenario = scenario
    cluster = injector.cluster
    target = injector.target
    self.context = context
    let features = scenario.full.features
    var kinds = features.contains(.everything) ? WriteKind.all.filter { !$0.isSlow } : []
    if scenario.memoriesPerSecond > 0 {
      kinds += [.memory, .memoryFacts, .space, .erasure, .exportImport]
    }
    if features.contains(.panels) { kinds += [.consultation, .fieldVote] }
    if features.contains(.decisions) { kinds.append(.decision) }
    if !kinds.isEmpty {
      clients = OperationsClients(
        fixture: try WriteFixture(founderURLs, operatorToken: target.operatorToken), kinds: kinds)
      // There are two clients, and a kind has about eight writes.
      if scenario.memoriesPerSecond > 0 {
        clients?.pauseMilliseconds = Int(16_000 / scenario.memoriesPerSecond)
      }
      clients?.maySyncsFail = scenario.steps.contains { $0.fault.kind == .failSync }
      setMembers(target.founders)
    }
    try createSwarms()
  }

  private var founderURLs: [String] { target.founders.map { target.urls[$0] } }

  func loseDisk(of node: Int) { clients?.writes.update { $0.loseDisk(of: node) } }

  func start(in threads: ThreadGroup) {
    clients?.start(in: threads)
    for swarm in swarms { swarm.start(in: threads) }
    guard let count = scenario.movingHosts else { return }
    threads.start { [target, path = swarms[0].swarm.path] in
      Self.moveHosts(count, of: path, target, threads)
    }
  }

  /// Reads everything back, and checks that every swarm finalizes again.
  func check(at members: [Int]) -> [ControlVerdict.Expectation] {
    setMembers(members)
    var checks: [(String, () throws -> Void)] = [
      (
        "every node takes a final write",
        {
          for node in members {
            try retry {
              _ = try target.client(node, .once).register(
                AgentRegistration("last \(node)", "Ends a drill"), level: "final")
            }
          }
        }
      )
    ]
    if let clients {
      checks.append(
        (
          "\(clients.writes.value.recent.count) other writes read back",
          {
            let failures =
              try clients.readEverything(round: nil) { false } + clients.writes.value.unexplained
            if let first = failures.first { throw WorkFailure(first) }
          }
        ))
    }
    checks += swarms.map { writes in
      ("\(writes.swarm.name) has its \(writes.count) writes", { try check(writes, at: members) })
    }
    if scenario.full.features.contains(.backups) {
      checks.append(("the backups are valid", { try checkBackups(of: members) }))
    }
    return checks.map { text, check in
      do { try check() } catch { return .init(text, actual: "\(error)", isMet: false) }
      return .init(text, actual: "as expected", isMet: true)
    } + countSyncs(at: members)
  }

  private func countSyncs(at members: [Int]) -> [ControlVerdict.Expectation] {
    let machines = cluster.file.nodes.compactMap { context.kernel?.machine($0.dir) }
    return SyncCounter(target: target, machines: machines).check(
      scenario.full.syncsMax, at: members)
  }

  private func setMembers(_ nodes: [Int]) {
    clients?.members.update {
      $0 = nodes.map {
        .init(node: $0, endpoint: target.urls[$0], operatorToken: target.operatorToken)
      }
    }
  }

  private mutating func createSwarms() throws {
    let hasQueue = scenario.full.features.contains(.queue)
    let admin = target.operatorClient(0, .faultTolerant)
    let founders = target.founders.map { target.ids[$0] }
    // Retention runs in a swarm other than `main`, and a queue between two such swarms.
    var count = max(scenario.swarmCount, 1)
    if scenario.retentionSeconds != nil { count = max(count, 2) }
    if hasQueue { count = max(count, 3) }
    for number in stride(from: 2, through: count, by: 1) {
      let hosts = number == 2 ? founders.prefix(scenario.movingHosts ?? 4) : founders.suffix(4)
      var writes = SwarmWrites(
        try TrialSwarm(
          "swarm-\(number)", ["hosts": .strings(Array(hosts))], by: admin, at: founderURLs))
      writes.pauseMilliseconds = 300
      if hasQueue, number < 4 { writes.peer = "swarm-\(5 - number)" }
      if let seconds = scenario.retentionSeconds {
        try writes.setRetention(seconds: seconds, scope: scenario.purges ? "all" : nil)
      }
      swarms.append(writes)
    }
    for writes in swarms { try writes.addPeering(by: admin) }
  }

  /// Keeps adding a host to a swarm and removing another.
  private static func moveHosts(
    _ count: Int, of path: String, _ target: DrillTarget, _ threads: ThreadGroup
  ) {
    var attempt = 0
    var step = 0
    let founderCount = target.founders.count
    while count < founderCount, threads.wait(until: SystemClock.nanoseconds + 500_000_000) {
      attempt += 1
      let client = target.operatorClient(attempt % founderCount, .probe(milliseconds: 2_000))
      let isAdding = step.isMultiple(of: 2)
      let host = target.ids[(step / 2 + (isAdding ? count : 0)) % founderCount]
      // A request that a fault has failed is repeated.
      guard let hosts = try? client.get(path)["hosts"]?.array,
        hosts.allSatisfy({ $0["state"] == "active" })
      else { continue }
      if (try? client.send(isAdding ? "PUT" : "DELETE", "\(path)/hosts/\(host)")) != nil {
        step += 1
      }
    }
  }

  private func check(_ writes: SwarmWrites, at members: [Int]) throws {
    var writes = writes
    writes.swarm.nodes = members.map { target.urls[$0] }
    if scenario.nodeCount == 1, scenario.steps.contains(where: { $0.fault.kind == .corrupt }) {
      try retry {
        guard try target.operatorClient(0, .once).text("/v1/status").contains("swarms-orphaned")
        else { throw WorkFailure("it is not kept as an orphan") }
      }
      let directory = cluster.file.nodes[members[0]].dir
      try context.command([
        "swarm", "recover", writes.swarm.name, "--dir", directory, "--from", directory, "--apply",
      ])
      try context.command(["swarm", "purge", writes.swarm.name, "--orphaned", "--dir", directory])
      writes.loseRaftLog()
    }
    try retry { try SwarmWrites(writes.swarm, level: "final").write(through: 0) }
    try retry(writes.verify)
    // Rows that a clock jump has stamped too late stay that much longer.
    let delay = scenario.steps.reduce(Int(scenario.retentionSeconds ?? 0) * 1_000) { sum, step in
      if case .clockJump(let jump) = step.fault.kind { sum + Int(max(0, jump)) } else { sum }
    }
    if delay <= 600_000 { try retry(extraMilliseconds: delay, writes.verifyExpiry) }
  }

  private func checkBackups(of members: [Int]) throws {
    let directories = members.map { "\(cluster.file.nodes[$0].dir)/backups" }.filter {
      Files.namesIfReadable(in: $0).contains { $0.hasSuffix(".soar") }
    }
    guard !directories.isEmpty else { throw WorkFailure("no node has made one") }
    for directory in directories {
      try retry { try DrillBackups(context).verifyNode(in: directory) }
    }
  }

  private func retry(extraMilliseconds: Int = 0, _ attempt: () throws -> Void) throws {
    var backoff = Backoff(
      milliseconds: DrillCheck.timeoutMilliseconds + extraMilliseconds, delayMin: 250,
      delayMax: 4_000)
    while true {
      do { return try attempt() } catch { guard backoff.wait() else { throw error } }
    }
  }
}
