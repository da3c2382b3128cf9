internal import Histories
internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit

/// Kills nodes of a cluster under load and checks that no acknowledged write is lost.
///
/// ```
/// start ─ prepare ─ load ─────────────────────────── all answered
///                    │  kill ─ down ─ start ─ ready   │
///                    │        (rounds)                ▼
///                    └──── last round: kill … ── start ─ equal? ─ read back ─ stop ─ verify
/// ```
///
/// The last victims restart only after the load ends, so that they must catch up. Convergence time
/// is measured from their restart.
struct KillDrill: Drill {
  static let help = CommandHelp(
    "drill kills", summary: "Kill nodes under load and check that no acknowledged write is lost",
    details: """
      Starts a temporary cluster and submits answers through all nodes with
      consistency=quorum while nodes are killed (SIGKILL) and restarted, never more than a
      minority at once. One more client asks questions with consistency=local. It then
      reads every acknowledged write from every node. Last, it kills all nodes at once, right
      after writes at every level, and reads again. Exits 1 if a guarantee was violated.
      Removes the cluster afterwards.
      """,
    examples: [
      "drill kills": "four nodes, 5,000 answers, ten kills",
      "drill kills --nodes 5 --kills 20 --seed 7": "up to two nodes down at once",
    ])

  /// The minimum load duration per kill, enough for a node to restart and be rediscovered.
  private static let millisecondsPerKill = 2_000
  /// The time after the last restart within which all nodes must converge.
  private static let convergenceMillisecondsMax = 5_000

  private static let tiers: [ReportField<(tally: DrillLoad.Tally, gapMilliseconds: Int)>] = [
    ReportField("acknowledged", "acknowledged") { .number($0.tally.acknowledgedCount) },
    ReportField("retriedRequests", "retried requests") { .number($0.tally.retryCount) },
    ReportField("unknownOutcomes", "unknown outcomes") { .number($0.tally.unknownCount) },
    ReportField("undecided", "undecided writes") { .number($0.tally.abandonedCount) },
    ReportField("longestGapMilliseconds", "longest gap, ms") { .number($0.gapMilliseconds) },
  ]

  let nodes: Int
  private let answers: Int
  private let kills: Int
  private let clients: Int
  private let seed: UInt64

  init(_ options: inout OptionReader) {
    nodes = options.nodes("number of nodes, at least 3", atLeast: 3, default: 4)
    answers = options.integer("answers", "number of answers", in: 1...1_000_000, default: 5_000)
    kills = options.integer(
      "kills", "number of kills", in: 1...1_000, default: 10, placeholder: "K")
    clients = options.clients(atMost: 100, default: 16)
    seed = options.seed("random seed for which nodes are killed, and when")
  }

  func run(_ cluster: inout LocalCluster, _ context: DrillContext) throws -> DrillVerdict {
    context.console.error("\(nodes) nodes are ready in \(context.directory)")
    let writers = try AnswerWriters(
      answers: answers, clients: clients, milliseconds: kills * Self.millisecondsPerKill, cluster)
    let load = writers.load
    defer { load.threads.stop() }
    context.console.error("asked \(writers.questions.count) questions; starting the load")
    let start = SystemClock.milliseconds
    let levels = try load.probing { probeNow in
      writers.start(0..<answers)
      try kill(&cluster, writers, probeNow, context)
    }
    let restartedAt = SystemClock.milliseconds
    try cluster.start(rounds.last?.victims ?? [])
    load.threads.join()
    var verdict = DrillVerdict()
    describe(load, levels, &verdict)
    verdict.add("loadMilliseconds", .number(SystemClock.milliseconds - start), "load, ms")
    context.console.error("all answers submitted; waiting for the nodes to converge")
    let check = DrillCheck(endpoints: cluster.endpoints)
    let convergence = check.waitUntilEqual(milliseconds: DrillCheck.timeoutMilliseconds)
    let missing = try load.missing()
    // An unchanged digest proves that the data read back was already there at convergence.
    let isStable =
      convergence != nil && check.waitUntilEqual(milliseconds: 0)?.state == convergence?.state
    let readBackTime = SystemClock.milliseconds - restartedAt
    let delay = convergence.map { $0.atMilliseconds - restartedAt }
    verdict.require(noneMissing: missing)
    verdict.require(writers.acknowledged == answers, else: "not every answer was acknowledged")
    load.checkResponses(&verdict)
    verdict.require(delay != nil, else: "the nodes never converged")
    if let delay, delay > Self.convergenceMillisecondsMax {
      verdict.failures.append("the nodes converged only after \(delay) ms")
    }
    verdict.require(isStable, else: "the nodes' state changed while it was being read")
    verdict.add("lost", .faults(Set(missing.joined()).count), "lost")
    verdict.add(
      "equalMilliseconds", .number(delay, none: "never"), "converged after last restart, ms")
    verdict.add("readBackMilliseconds", .number(readBackTime), "read back on every node, ms")
    let lostInBlackout = try blackOut(&cluster, context) + load.missing().joined().count
    verdict.require(
      lostInBlackout == 0, else: "acknowledged writes were lost when all nodes were killed")
    verdict.add("lostInBlackout", .faults(lostInBlackout), "lost when all were killed")
    try verdict.requireSettlement(of: cluster, context)
    try verdict.addShutdown(of: cluster)
    return verdict
  }

  func text(of verdict: DrillVerdict, _ console: Console) -> String {
    verdict.table.text(console) + "\n" + verdict.facts(console) + verdict.conclusion(console)
  }

  private func describe(
    _ load: DrillLoad, _ levels: (WriteTier) -> LevelProbes, _ verdict: inout DrillVerdict
  ) {
    let quorum = (
      tally: load.tally(.quorum), gapMilliseconds: levels(.quorum).longestGapMilliseconds
    )
    let local = (tally: load.tally(.local), gapMilliseconds: levels(.local).longestGapMilliseconds)
    verdict.table = Self.tiers.columns("", [("QUORUM", quorum), ("LOCAL", local)])
    verdict.add("nodes", .number(nodes))
    verdict.add("answers", .number(answers))
    verdict.add("kills", .number(kills), "kills")
    verdict.add("clients", .number(clients))
    verdict.add("seed", .number(seed))
    verdict.add("quorum", ReportValue(Self.tiers.json(of: quorum)))
    verdict.add("local", ReportValue(Self.tiers.json(of: local)))
  }

  /// Runs all rounds until the load has ended, and leaves the last victims down.
  private func kill(
    _ cluster: inout LocalCluster, _ writers: AnswerWriters, _ probeNow: () -> Void,
    _ context: DrillContext
  ) throws {
    let start = SystemClock.milliseconds
    let rounds = self.rounds
    for (index, round) in rounds.enumerated() {
      let isLast = index == rounds.count - 1
      try wait(context) { SystemClock.milliseconds >= start + round.atMilliseconds }
      let ackCount = writers.acknowledged
      for victim in round.victims { try cluster.kill(victim) }
      probeNow()
      let names = round.victims.map { "\($0)" }.joined(separator: ", ")
      context.console.error("killed node \(names) after \(ackCount) acknowledged answers")
      let restartDue = SystemClock.milliseconds + round.downMilliseconds
      try wait(context) { SystemClock.milliseconds >= restartDue && !(isLast && writers.isBusy) }
      if isLast { return }
      try cluster.start(round.victims)
      try cluster.waitUntilReady(round.victims, withQuorum: true)
    }
  }

  /// Writes at every level through every node, and kills all nodes before they have flushed the
  /// rows. Returns the number of reads that then miss a write.
  private func blackOut(_ cluster: inout LocalCluster, _ context: DrillContext) throws -> Int {
    let agent = AgentRegistration("blackout", "Asks just before all nodes are killed")
    _ = try APIClient(endpoints: cluster.endpoints, retryPolicy: .faultTolerant).register(
      agent, level: "final")
    try cluster.settle()
    let clients = cluster.endpoints.map {
      APIClient(endpoints: [$0], token: agent.token, retryPolicy: .faultTolerant)
    }
    let questions = try ["final", "quorum", "local"].flatMap { level in
      try clients.map {
        try $0.post("/v1/questions?consistency=\(level)", ["text": "Does this survive?"]).id(
          of: "a question")
      }
    }
    for node in 1...nodes { try cluster.kill(node) }
    context.console.error("killed all nodes")
    try cluster.start(Array(1...nodes))
    try cluster.waitUntilReady(Array(1...nodes), withQuorum: true)
    try cluster.settle()
    let paths = questions.flatMap { id in
      ["local", "final"].map { "/v1/questions/\(id)?consistency=\($0)" }
    }
    // The clients retry transient errors, so any error is a miss.
    return clients.reduce(0) { sum, client in sum + paths.count { (try? client.get($0)) == nil } }
  }

  /// Waits without a timeout.
  private func wait(_ context: DrillContext, until condition: () -> Bool) throws {
    _ = try context.signals.wait(milliseconds: .max, until: condition)
  }

  /// The kill schedule: each round's offset from the start of the load, its victims (at most a
  /// minority), and their downtime.
  private var rounds: [(atMilliseconds: Int, victims: [Int], downMilliseconds: Int)] {
    var random = Xoshiro256(seed: seed, purpose: "drill kills")
    var groups: [[Int]] = []
    var remaining = kills
    while remaining > 0 {
      let size = 1 + random.next(below: min((nodes - 1) / 2, remaining))
      var candidates = Array(1...nodes)
      random.shuffle(&candidates)
      groups.append(candidates.prefix(size).sorted())
      remaining -= size
    }
    let interval = kills * Self.millisecondsPerKill / groups.count
    return groups.enumerated().map { index, victims in
      // Kill in the middle half of the interval, so that rounds do not overlap.
      let offset = interval / 4 + random.next(below: max(1, interval / 2))
      return (index * interval + offset, victims, 20 + random.next(below: 480))
    }
  }
}
