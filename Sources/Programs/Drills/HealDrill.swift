internal import Glibc
internal import Histories
internal import JSONText
internal import Platform
internal import ProgramKit
internal import ScenarioKit
internal import Simulator

/// Cuts a cluster in one way and then in another, kills a node meanwhile, and measures how soon all
/// is well again, round after round.
///
/// ```
/// start ─ load ─┬─ one alone ─ heal ─ two halves ─ kill one ─ heal ─ start it ─ level? final? ─┐
///               └────────────────────────── so many rounds ───────────────────────────────────┤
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

  /// The result of one round; times count from when all was given back.
  private struct Round {
    let number: Int
    /// The node that was killed, from 1.
    let victim: Int
    /// When all nodes had one view, and all that any of them had held; `nil` for never.
    var levelMilliseconds: Int?
    /// When a write sent since then was final through every node; `nil` for never.
    var finalMilliseconds: Int?

    /// Whether all was well in the end.
    var isOver: Bool { levelMilliseconds != nil && finalMilliseconds != nil }

    var text: String {
      let times = [levelMilliseconds, finalMilliseconds].map { $0.map { "\($0) ms" } ?? "never" }
      return "round \(number): converged after \(times[0]), final after \(times[1])"
    }
  }

  /// For how long the cluster is divided each time, in milliseconds.
  private static let cutMilliseconds = 2_000
  /// How long after the second cut a node dies, and how long after either heal the next thing
  /// happens, in milliseconds.
  private static let pauseMilliseconds = 500
  /// How long anything that must happen is waited for, in milliseconds.
  private static let timeoutMilliseconds = 60_000

  private static let columns: [ReportField<Round>] = [
    ReportField("round", "ROUND") { .number($0.number) },
    ReportField("killed", "KILLED") { .number($0.victim) },
    ReportField("levelMilliseconds", "CONVERGED, MS") {
      .number($0.levelMilliseconds, none: "never")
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
      described: "twice the number of CPUs")
    limitMilliseconds = options.milliseconds("limit", "time limit for recovery", default: 5_000)
  }

  func run(_ cluster: inout LocalCluster, _ ground: DrillGround) throws -> DrillVerdict {
    let stage = try DrillStage(cluster, network: nil, seed: 1)
    var load = Scenario(name: "heal-storm")
    (load.clients.count, load.commands.count) = (clients, clients)
    let others = try ScenarioClients(load, stage.target, seed: 1)
    let writers = try FinalWriters(clients * nodes, cluster.endpoints, arePinned: true)
    let threads = writers.threads
    defer { threads.stop() }
    others.start(in: threads)
    for _ in 0..<busyThreads { threads.start { while !threads.isCancelled {} } }
    ground.console.error("\(nodes) nodes and \(busyThreads) busy threads share the CPUs")
    var rounds: [Round] = []
    var longestTurn = 0
    for number in 0..<roundCount where rounds.allSatisfy(\.isOver) {
      let victim = try harm(number, &longestTurn, stage, ground.signals)
      rounds.append(try recover(number, victim, stage, writers, ground.signals))
      ground.console.error(rounds[number].text)
    }
    for node in 0..<nodes { raise(&longestTurn, toThatOf: node, stage) }
    var verdict = DrillVerdict()
    judge(rounds, &verdict)
    verdict.add(
      "longestTurnMicroseconds", FigureValue(.number(longestTurn), "\(longestTurn / 1_000)"),
      "longest event loop iteration, ms")
    writers.finish(&verdict)
    let books = others.books.value
    let count = books.attempts.count { $0.outcome == .acknowledged }
    verdict.add("confirmedAtOtherLevels", .number(count), "acknowledged at other levels")
    verdict.require(noneUnexpected: Array(books.unexpected.prefix(10)))
    try writers.judge(&verdict, stage.cluster, ground, timeout: Self.timeoutMilliseconds)
    return verdict
  }

  private func judge(_ rounds: [Round], _ verdict: inout DrillVerdict) {
    for round in rounds {
      let worst = max(round.levelMilliseconds ?? .max, round.finalMilliseconds ?? .max)
      verdict.require(
        worst <= limitMilliseconds, else: "\(round.text); the limit is \(limitMilliseconds) ms")
    }
    func worst(_ time: (Round) -> Int?) -> FigureValue {
      .number(rounds.map(time).contains(nil) ? nil : rounds.compactMap(time).max(), none: "never")
    }
    verdict.add("nodes", .number(nodes))
    verdict.add("busyThreads", .number(busyThreads))
    verdict.addTable("rounds", rounds, Self.columns)
    verdict.add("worstLevelMilliseconds", worst(\.levelMilliseconds), "worst time to converge, ms")
    verdict.add("worstFinalMilliseconds", worst(\.finalMilliseconds), "worst time to finality, ms")
  }

  // MARK: Harm

  /// Takes everything away and gives it back but for the node that was killed; nodes take turns at
  /// each part, and every other time it is the one that leads that dies.
  private func harm(
    _ number: Int, _ longestTurn: inout Int, _ stage: DrillStage, _ signals: SignalWait
  ) throws -> Int {
    let ring = (0..<nodes).map { (number + $0) % nodes }
    divide([[ring[0]], Array(ring.dropFirst())], stage)
    try hold(HealDrill.cutMilliseconds, stage, signals)
    stage.heal()
    try hold(HealDrill.pauseMilliseconds, stage, signals)
    // Asked for while there is a majority: neither half has one.
    let victim = number.isMultiple(of: 2) ? stage.leader() ?? ring[1] : ring[1]
    let half = nodes / 2
    divide([Array(ring.prefix(half)), Array(ring.dropFirst(half))], stage)
    try hold(HealDrill.pauseMilliseconds, stage, signals)
    raise(&longestTurn, toThatOf: victim, stage)
    try stage.kill(victim, .crash(victim))
    try hold(HealDrill.cutMilliseconds - HealDrill.pauseMilliseconds, stage, signals)
    stage.heal()
    try hold(HealDrill.pauseMilliseconds, stage, signals)
    return victim
  }

  private func divide(_ groups: [[Int]], _ stage: DrillStage) {
    stage.change(.partition(groups)) { links in
      links.heal()
      links.partition(groups)
    }
  }

  /// Waits, and until every node that runs knows whom it must not reach.
  private func hold(_ milliseconds: Int, _ stage: DrillStage, _ signals: SignalWait) throws {
    let end = SystemClock.milliseconds + milliseconds
    try signals.wait(
      for: "every node to detect the partition", milliseconds: Self.timeoutMilliseconds
    ) {
      stage.tellNodes()
      return SystemClock.milliseconds >= end && stage.isTold
    }
  }

  // MARK: Recovery

  /// Starts the node that was killed, and measures from then on how soon all nodes are level, and
  /// how soon writes through each are final.
  private func recover(
    _ index: Int, _ victim: Int, _ stage: DrillStage, _ writers: FinalWriters, _ signals: SignalWait
  ) throws -> Round {
    var round = Round(number: index + 1, victim: victim + 1)
    let start = SystemClock.milliseconds
    try stage.start(victim)
    var goal = HealGoal(stage)
    _ = try signals.wait(milliseconds: Self.timeoutMilliseconds) {
      if round.levelMilliseconds == nil, goal.isReached() {
        round.levelMilliseconds = SystemClock.milliseconds - start
      }
      round.finalMilliseconds = finalMilliseconds(after: start, writers.ledger.value)
      // Looking costs the nodes time.
      if !round.isOver { try signals.pause(milliseconds: 20) }
      return round.isOver
    }
    return round
  }

  /// How long after a moment a write was final through every node that was sent since then, in
  /// milliseconds; `nil` when that is still to come.
  private func finalMilliseconds(after moment: Int, _ ledger: WriteLedger) -> Int? {
    var first = [Int?](repeating: nil, count: nodes)
    for write in ledger.acknowledged.reversed() {
      if write.atMilliseconds < moment { break }
      guard write.sentMilliseconds >= moment else { continue }
      first[write.client % nodes] = write.atMilliseconds - moment
    }
    let times = first.compactMap(\.self)
    return times.count == nodes ? times.max() : nil
  }

  /// Includes a node's longest event loop iteration so far, which a process that dies takes along.
  private func raise(_ microseconds: inout Int, toThatOf node: Int, _ stage: DrillStage) {
    let look = APIClient(probing: stage.cluster.endpoints[node], milliseconds: 2_000)
    // Without an answer there is one figure less, and whether all is well is judged by others.
    let nanoseconds = FinalityView(asking: look)?.longestTurnNanoseconds ?? 0
    microseconds = max(microseconds, Int(nanoseconds / 1_000))
  }
}
