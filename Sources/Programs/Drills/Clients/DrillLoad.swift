internal import Histories
internal import JSONText
internal import Platform
internal import ProgramKit
internal import ScenarioLanguage

/// The load of a built-in drill: a scenario's agents, log, probes and checks, for a drill whose
/// steps wait for events and so cannot be a scenario.
struct DrillLoad: Sendable {
  /// The counts of one level's calls of `post`.
  struct Tally: Sendable {
    var acknowledgedCount = 0
    /// The attempts beyond the first of each write.
    var retryCount = 0
    /// The writes that had an attempt of unknown outcome.
    var unknownCount = 0
    /// The writes that were neither acknowledged nor refused for good.
    var abandonedCount = 0
  }

  /// The pause after a write that was refused for lack of finality.
  private static let refusalMilliseconds = 50

  let clients: ScenarioClients
  let threads = ThreadGroup()
  private let tallies = Monitor<[WriteTier: Tally]>([:])

  /// Registers the agents. `commandClients` only matters to `clients.start`.
  init(agents: Int, commandClients: Int = 0, _ cluster: LocalCluster) throws {
    var scenario = Scenario(name: "built-in drill")
    scenario.clients.count = agents
    scenario.commands.count = commandClients
    let target = try DrillTarget(cluster, allowsPlainConnections: true)
    clients = try ScenarioClients(scenario, target, seed: 1)
  }

  /// The acknowledged writes to lanes.
  var acknowledged: [ScenarioLog.LaneWrite] { clients.log.read { $0.acknowledged } }
  /// Responses that no fault explains.
  var unexpected: [String] { clients.log.read { $0.unexpected } }

  func tally(_ tier: WriteTier) -> Tally { tallies.read { $0[tier] ?? Tally() } }

  // MARK: Writing

  /// The body that asks question `number`.
  static func question(_ number: Int) -> JSONValue {
    ["text": .string("What is number \(number) of the drill?")]
  }

  /// Returns a client of agent `number`, modulo the number of agents.
  func agent(_ number: Int) -> ScenarioAgent {
    clients.agent(number, token: clients.writer(number).token, threads)
  }

  /// Starts closed-loop clients that ask questions at `final`.
  func startAskers(_ count: Int) {
    for number in 0..<count {
      threads.start {
        let agent = agent(number)
        for question in stride(from: number, to: .max, by: count) {
          guard !threads.isCancelled else { return }
          post("/v1/questions", Self.question(question), at: .final, by: agent)
        }
      }
    }
  }

  /// Sends a write until it is decided, and moves the agent on, so that all nodes receive writes.
  func post(
    _ path: String, _ body: JSONValue, at tier: WriteTier, by agent: ScenarioAgent,
    expecting read: ScenarioLog.Read? = nil
  ) {
    // The drill's next step waits for writes, which the default backoff would delay by seconds.
    let policy = RetryPolicy.untilConfirmed(attemptTimeoutMilliseconds: clients.timeoutMilliseconds)
    let call = agent.send("POST", clients.path(path, at: tier), body, policy: policy)
    agent.moveOn()
    let isAcknowledged = clients.log.update { $0.record(call, tier, expecting: read) } != nil
    let lacksFinality = tier == .final && call.summary.contains("no-finality")
    // A cancelled client leaves its last write undecided.
    let isAbandoned = ScenarioLog.isUnavailable(call) && !lacksFinality && !threads.isCancelled
    tallies.update { tallies in
      var tally = tallies[tier] ?? Tally()
      tally.retryCount += max(call.attemptCount - 1, 0)
      if isAcknowledged { tally.acknowledgedCount += 1 }
      if call.hasUnknownAttempt { tally.unknownCount += 1 }
      if isAbandoned { tally.abandonedCount += 1 }
      tallies[tier] = tally
    }
    if lacksFinality { SystemClock.pause(milliseconds: Self.refusalMilliseconds) }
  }

  // MARK: Availability

  /// Returns the acknowledged calls that began at or after an instant of `SystemClock.nanoseconds`.
  func acknowledgedCalls(since instant: UInt64) -> [WriteAttempt] {
    clients.log.read { log in
      // Calls are logged as they return, and polling must not scan the whole log.
      log.attempts.reversed().prefix { ($0.returned ?? .max) >= instant }
        .filter { $0.call >= instant && $0.outcome == .acknowledged }
    }
  }

  /// Probes every node while `body` runs, and returns the result for each level. All nodes must be
  /// up at the start. `body` calls its argument after a fault, to time the outage from there.
  func probing(_ body: (_ probeNow: () -> Void) throws -> Void) throws -> (WriteTier) -> LevelProbes
  {
    let probes = try AvailabilityProbes(clients.scenario, clients.target)
    defer { probes.stop() }
    let start = SystemClock.nanoseconds
    probes.start()
    try body(probes.probeNow)
    let end = SystemClock.nanoseconds
    // An agent's write ends a wait as a probe does, so one that `body` waited for always counts.
    let attempts = probes.finish() + acknowledgedCalls(since: start)
    let phases = [FaultPhase("drill", from: start)]
    let nodeCount = clients.target.ids.count
    return { LevelProbes($0, in: attempts, phases: phases, nodeCount: nodeCount, end: end) }
  }

  // MARK: Checks

  /// Returns, for each node, the acknowledged writes that it lacks.
  func missing() throws -> [[String]] {
    try clients.target.missing(acknowledged, at: clients.target.founders)
  }

  /// Records abandoned writes, and responses that no fault explains.
  func checkResponses(_ verdict: inout DrillVerdict) {
    let abandonedCount = WriteTier.allCases.map { tally($0).abandonedCount }.reduce(0, +)
    verdict.require(abandonedCount == 0, else: "\(abandonedCount) writes were never decided")
    verdict.failures += unexpected.prefix(10).map { "unexpected response: \($0)" }
  }

  /// Stops the clients, and adds the number of their `final` writes to a verdict.
  func finish(_ verdict: inout DrillVerdict) {
    threads.stop()
    verdict.add("confirmed", .number(tally(.final).acknowledgedCount), "acknowledged as final")
  }

  /// Waits until the nodes have settled, reads back every write, stops the nodes, and checks their
  /// files.
  func verify(_ verdict: inout DrillVerdict, _ cluster: LocalCluster, _ context: DrillContext)
    throws
  {
    context.console.error("the clients are done; waiting until every node has executed everything")
    let view = try verdict.requireSettlement(of: cluster, context)
    let missing = try missing()
    verdict.require(noneMissing: missing)
    checkResponses(&verdict)
    verdict.add("lost", .faults(missing.joined().count), "lost")
    verdict.add(
      "executedHeight", .number(view?.executedHeight, none: "differs"), "height on every node")
    verdict.add("executedRoot", .text(view?.rootText, none: "differs"), "root on every node")
    try verdict.addShutdown(of: cluster)
  }
}

extension LevelProbes {
  /// The longest wait in the cluster, or the whole run if nothing was acknowledged.
  var longestGapMilliseconds: Int { Int((longestWait() ?? end - phases[0].start) / 1_000_000) }
}
