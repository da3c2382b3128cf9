internal import Glibc
internal import Histories
internal import JSONText
internal import Platform
internal import ProgramKit
internal import ScenarioKit
internal import ScenarioLanguage

/// A drill whose rounds partition a cluster in two different ways, kill a node meanwhile, and
/// measure the recovery time.
///
/// ```
/// start ─ load ─┬─ isolate 1 ─ heal ─ two halves ─ kill one ─ heal ─ start it ─ equal? final? ─┐
///               └────────────────────────── for each round ───────────────────────────────────┤
///                            verify ─ stop ─ read back ─ equal height and root? ─ load ends ───┘
/// ```
struct HealDrill: Drill {
  static let help = CommandHelp(
    "drill heal-storm", summary: "Partition, kill and heal a busy cluster, and measure recovery",
    details: """
      Starts a temporary cluster. Clients write at every consistency level through every
      node while busy threads saturate the CPUs. Each round isolates one node, heals,
      splits the cluster in half, kills a node (SIGKILL), heals, and restarts that node.
      Soon afterwards, all nodes must agree on the leader and membership, hold everything
      that any node held, and finalize new writes. At the end, every node must have
      executed the same blocks to the same root and hold every write acknowledged as
      final. Exits 1 if a guarantee was violated. Removes the cluster afterwards.
      """,
    examples: [
      "drill heal-storm": "four nodes, about two minutes",
      "drill heal-storm --rounds 2": "a shorter run",
    ])

  /// The result of one round. Times are measured from the end of the last fault.
  private struct Round {
    let number: Int
    /// The node that was killed, from 1.
    let victim: Int
    /// The time until all nodes had the same view and every node's data; `nil` for never.
    let convergedMilliseconds: Int?
    /// The time until a new write was final through every node; `nil` for never.
    let finalMilliseconds: Int?

    /// Whether the cluster both converged and finalized new writes.
    var hasRecovered: Bool { convergedMilliseconds != nil && finalMilliseconds != nil }

    var text: String {
      let times = [convergedMilliseconds, finalMilliseconds].map {
        $0.map { "\($0) ms" } ?? "never"
      }
      return "round \(number): converged after \(times[0]), final after \(times[1])"
    }
  }

  /// The duration of each partition.
  private static let partitionMilliseconds = 2_000
  /// The delay from the second partition to the kill, and from each heal to the next step.
  private static let pauseMilliseconds = 500
  /// The timeout for each step that must complete.
  private static let timeoutMilliseconds = 60_000

  private static let columns: [ReportField<Round>] = [
    ReportField("round", "ROUND") { .number($0.number) },
    ReportField("killed", "KILLED") { .number($0.victim) },
    ReportField("levelMilliseconds", "CONVERGED, MS") {
      .number($0.convergedMilliseconds, none: "never")
    },
    ReportField("finalMilliseconds", "FINAL, MS") { .number($0.finalMilliseconds, none: "never") },
  ]

  let nodes: Int
  private let roundCount: Int
  private let clients: Int
  private let busyThreads: Int
  private let limitMilliseconds: Int

  init(_ options: inout OptionReader) {
    roundCount = options.integer("rounds", "number of rounds", in: 1...1_000, default: 10)
    nodes = options.nodes(
      "number of nodes, at least 4; the first ten validate", atLeast: 4, default: 4)
    clients = options.clients(
      "clients per node at level final, and of each other kind", atMost: 50, default: 2)
    busyThreads = options.integer(
      "busy", "number of busy threads", in: 0...1_000,
      default: 2 * max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN))),
      defaultText: "twice the number of CPUs")
    limitMilliseconds = options.milliseconds("limit", "time limit for recovery", default: 5_000)
  }

  func run(_ cluster: inout LocalCluster, _ context: DrillContext) throws -> DrillVerdict {
    let injector = try FaultInjector(cluster, network: nil, seed: 1)
    let load = try DrillLoad(agents: clients, commandClients: clients, cluster)
    let threads = load.threads
    defer { threads.stop() }
    load.startAskers(clients * nodes)
    load.clients.start(in: threads)
    for _ in 0..<busyThreads { threads.start { while !threads.isCancelled {} } }
    context.console.error("\(nodes) nodes and \(busyThreads) busy threads share the CPUs")
    var rounds: [Round] = []
    var longestTurn = 0
    for number in 0..<roundCount where rounds.allSatisfy(\.hasRecovered) {
      rounds.append(try runRound(number, &longestTurn, injector, load, context.signals))
      context.console.error(rounds[number].text)
    }
    for node in 0..<nodes { updateMaximum(&longestTurn, from: node, injector) }
    var verdict = DrillVerdict()
    evaluate(rounds, &verdict)
    verdict.add(
      "longestTurnMicroseconds", ReportValue(.number(longestTurn), "\(longestTurn / 1_000)"),
      "longest event loop iteration, ms")
    load.finish(&verdict)
    let count = load.acknowledgedCalls(since: 0).count { $0.tier != .final }
    verdict.add("confirmedAtOtherLevels", .number(count), "acknowledged at other levels")
    try load.verify(&verdict, injector.cluster, context)
    return verdict
  }

  private func evaluate(_ rounds: [Round], _ verdict: inout DrillVerdict) {
    for round in rounds {
      let worst = max(round.convergedMilliseconds ?? .max, round.finalMilliseconds ?? .max)
      verdict.require(
        worst <= limitMilliseconds, else: "\(round.text); the limit is \(limitMilliseconds) ms")
    }
    func worst(_ time: (Round) -> Int?) -> ReportValue {
      .number(rounds.map(time).contains(nil) ? nil : rounds.compactMap(time).max(), none: "never")
    }
    verdict.add("nodes", .number(nodes))
    verdict.add("busyThreads", .number(busyThreads))
    verdict.addTable("rounds", rounds, Self.columns)
    verdict.add(
      "worstLevelMilliseconds", worst(\.convergedMilliseconds), "worst time to converge, ms")
    verdict.add("worstFinalMilliseconds", worst(\.finalMilliseconds), "worst time to finality, ms")
  }

  /// Injects one round's faults, restarts the killed node, and measures the recovery.
  private func runRound(
    _ index: Int, _ longestTurn: inout Int, _ injector: FaultInjector, _ load: DrillLoad,
    _ signals: SignalWaiter
  ) throws -> Round {
    var victim = 0
    var restartedAt: UInt64 = 0
    var convergence: UInt64?
    let levels = try load.probing { probeNow in
      victim = try injectFaults(index, &longestTurn, injector, signals)
      restartedAt = SystemClock.nanoseconds
      probeNow()
      try injector.start(victim)
      convergence = try waitForRecovery(since: restartedAt, injector, load, signals)
    }
    let waits = levels(.final).nodes.compactMap { samples -> UInt64? in
      guard let next = samples.first(where: { $0.start >= restartedAt }), next.isClosed else {
        return nil
      }
      return next.end - restartedAt
    }
    let finality = waits.count == nodes ? waits.max() : nil
    return Round(
      number: index + 1, victim: victim + 1,
      convergedMilliseconds: convergence.map { Int($0 / 1_000_000) },
      finalMilliseconds: finality.map { Int($0 / 1_000_000) })
  }

  // MARK: Faults

  /// Injects and heals one round's faults, and returns the killed node, which stays down. Roles
  /// rotate between nodes, and every other round kills the leader.
  private func injectFaults(
    _ number: Int, _ longestTurn: inout Int, _ injector: FaultInjector, _ signals: SignalWaiter
  ) throws -> Int {
    let ring = (0..<nodes).map { (number + $0) % nodes }
    partition([[ring[0]], Array(ring.dropFirst())], injector)
    try hold(HealDrill.partitionMilliseconds, injector, signals)
    injector.heal()
    try hold(HealDrill.pauseMilliseconds, injector, signals)
    // Query the leader before the split, since neither half has a majority.
    let victim = number.isMultiple(of: 2) ? injector.leader() ?? ring[1] : ring[1]
    let half = nodes / 2
    partition([Array(ring.prefix(half)), Array(ring.dropFirst(half))], injector)
    try hold(HealDrill.pauseMilliseconds, injector, signals)
    updateMaximum(&longestTurn, from: victim, injector)
    try injector.kill(victim)
    try hold(HealDrill.partitionMilliseconds - HealDrill.pauseMilliseconds, injector, signals)
    injector.heal()
    try hold(HealDrill.pauseMilliseconds, injector, signals)
    return victim
  }

  private func partition(_ groups: [[Int]], _ injector: FaultInjector) {
    injector.disruptLinks(.partition(groups))
  }

  /// Waits for `milliseconds`, and until every running node has applied the link faults.
  private func hold(_ milliseconds: Int, _ injector: FaultInjector, _ signals: SignalWaiter) throws
  {
    let end = SystemClock.milliseconds + milliseconds
    try signals.wait(
      for: "every node to detect the partition", milliseconds: Self.timeoutMilliseconds
    ) {
      injector.applyLinkFaults()
      return SystemClock.milliseconds >= end && injector.areLinksApplied
    }
  }

  // MARK: Recovery

  /// Waits until all nodes have converged and each has finalized a write sent since `start`.
  /// Returns the nanoseconds until they converged; `nil` for never.
  private func waitForRecovery(
    since start: UInt64, _ injector: FaultInjector, _ load: DrillLoad, _ signals: SignalWaiter
  ) throws -> UInt64? {
    var check = ConvergenceCheck(injector)
    var convergence: UInt64?
    _ = try signals.wait(milliseconds: Self.timeoutMilliseconds) {
      if convergence == nil, check.hasConverged() { convergence = SystemClock.nanoseconds - start }
      let finalCalls = load.acknowledgedCalls(since: start).filter { $0.tier == .final }
      let hasRecovered = convergence != nil && Set(finalCalls.compactMap(\.node)).count == nodes
      // Polling adds load to the nodes.
      if !hasRecovered { try signals.pause(milliseconds: 20) }
      return hasRecovered
    }
    return convergence
  }

  /// Raises the maximum to a node's longest event loop iteration, a metric that is lost when the
  /// process dies.
  private func updateMaximum(_ microseconds: inout Int, from node: Int, _ injector: FaultInjector) {
    let client = APIClient(probing: injector.cluster.endpoints[node], milliseconds: 2_000)
    // A missing response only loses one sample; other checks cover the node's health.
    let nanoseconds = FinalityView(querying: client)?.longestTurnNanoseconds ?? 0
    microseconds = max(microseconds, Int(nanoseconds / 1_000))
  }
}
