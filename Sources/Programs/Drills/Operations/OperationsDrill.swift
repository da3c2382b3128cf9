internal import Configuration
internal import JSONText
internal import Platform
internal import ProgramKit
internal import ScenarioLanguage

/// The drill that runs an `OperationsPlan` on real processes.
///
/// ```
/// start ─┬─ steps, fault, load ─ all ready ─ write everything ─ read back ─ equal? ─┬─ verify
///        └────────────────────────────── each episode ──────────────────────────────┘
/// ```
struct OperationsDrill: Drill {
  static let help = CommandHelp(
    "drill operations",
    summary: "Run random operator procedures and faults, and check for data loss",
    details: """
      Starts a temporary cluster. Each episode is one procedure: a rolling restart, a disk
      replacement, adding, removing or replacing a member, a validator or role change, a
      leader transfer, or backup and restore. It runs idle or under load, and may overlap
      a crash, a pause or a partition. Afterwards, every kind of write must succeed on
      every node, and every acknowledged write must be readable. A strict and a three-host
      swarm exchange messages throughout. The manual's other procedures follow, from
      repairs to recovery from quorum loss. Finally, a swarm is created, moved to other
      hosts under load and terminated, and a node and a panel member are killed in each
      phase of a chat completion. On a failure the drill prints the sequence and exits 1.
      Removes the cluster afterwards. 'simulate operations' runs the same episodes in the
      simulator.
      """,
    examples: [
      "drill operations --seed 7": "ten episodes",
      "drill operations --seed 7 --nodes 3 --episodes 2": "the first two episodes, on three nodes",
    ])

  enum Procedure {
    case planned(OperationsPlan.Episode)
    case runbook(Runbook)
    /// Replaces the hosts of a swarm.
    case swarmMove
    case panelFaults

    var plan: OperationsPlan.Episode? {
      if case .planned(let episode) = self { episode } else { nil }
    }
    var isKeyRotation: Bool { if case .runbook(.keyRotation) = self { true } else { false } }
    var isLoaded: Bool { plan?.isLoaded ?? isKeyRotation }
    var name: String {
      switch self {
      case .planned(let episode): episode.procedure.rawValue
      case .runbook(let runbook): runbook.rawValue
      case .swarmMove: "swarm move"
      case .panelFaults: "panel faults"
      }
    }
  }

  /// An episode that was started.
  private struct Episode {
    let number: Int
    let procedure: Procedure
    let memberCount: Int
    /// The number of expectations verified by the end of the episode.
    let reads: Int
    let milliseconds: Int
  }

  private static let columns: [ReportField<Episode>] = [
    ReportField("episode", "EPISODE") { .number($0.number) },
    ReportField("procedure", "PROCEDURE", .left) {
      .text($0.procedure.name)
    },
    ReportField("load", "LOAD", .left) {
      ReportValue(.bool($0.procedure.isLoaded), $0.procedure.isLoaded ? "yes" : "idle")
    },
    ReportField("fault", "FAULT", .left) {
      .text(
        $0.procedure.isKeyRotation ? "crash" : $0.procedure.plan?.disturbance?.kind.description,
        none: "none")
    },
    ReportField("members", "MEMBERS") { .number($0.memberCount) },
    ReportField("reads", "READ BACK") { .number($0.reads) },
    ReportField("milliseconds", "MS") { .number($0.milliseconds) },
  ]

  private let plan: OperationsPlan
  private let isEncrypted: Bool
  private let procedures: [Procedure]

  init(_ plan: OperationsPlan, _ procedures: [Procedure], isEncrypted: Bool) {
    self.plan = plan
    self.procedures = procedures
    self.isEncrypted = isEncrypted
  }

  init(_ options: inout OptionReader) {
    let size = Option.value(
      "nodes", "N", "initial number of nodes, 3 to 7 (default: chosen by the seed)")
    plan = OperationsPlan(
      seed: options.seed("random seed for the sequence"),
      nodes: options.value(size) {
        try ArgumentList.integer($0, "--nodes", in: OperationsPlan.sizes)
      },
      episodes: options.integer(
        "episodes", "number of episodes", in: 1...OperationsPlan.episodesMax,
        default: OperationsPlan.defaultEpisodeCount))
    isEncrypted = options.flag("encrypt", "encrypt the nodes, and rotate their keys")
    procedures = Self.procedures(of: plan, isEncrypted: isEncrypted)
  }

  var nodes: Int { plan.founderCount }

  /// Takes snapshots often enough that an empty disk recovers by replay in the first episodes, and
  /// from a snapshot in later ones.
  func configure(_ settings: inout NodeSettings) {
    settings.limits.snapshotBlocks = 256
    settings.limits.cachedQuestions = 0
    if isEncrypted { settings.masterKeyFile = LocalCluster.masterKeyFile }
  }

  static func procedures(of plan: OperationsPlan, isEncrypted: Bool) -> [Procedure] {
    plan.episodes.enumerated().flatMap { index, episode -> [Procedure] in
      [.planned(episode)] + (isEncrypted && index.isMultiple(of: 4) ? [.runbook(.keyRotation)] : [])
    } + Runbook.allCases.filter { $0 != .keyRotation }.map(Procedure.runbook) + [
      .swarmMove, .panelFaults,
    ]
  }

  func run(_ cluster: inout LocalCluster, _ context: DrillContext) throws -> DrillVerdict {
    let driver = try DrillOperator(cluster, context, seed: plan.seed, isEncrypted: isEncrypted)
    var verdict = DrillVerdict()
    var episodes: [Episode] = []

    for (index, episode) in procedures.enumerated() where verdict.isPassed {
      context.console.error("\(index + 1). \(episode.plan.map { "\($0)" } ?? episode.name)")
      let start = SystemClock.milliseconds
      do {
        verdict.failures = try run(episode, number: index, driver)
        if verdict.isPassed, index + 1 == procedures.count {
          verdict.failures = try finish(driver)
        }
      } catch {
        verdict.failures = ["\(error)"]
      }
      episodes.append(
        Episode(
          number: index + 1, procedure: episode, memberCount: driver.roster.members.count,
          reads: driver.clients.writes.value.verified.count,
          milliseconds: SystemClock.milliseconds - start))
    }
    let count = episodes.count { $0.procedure.plan != nil }
    let sequence = plan.lines(through: count)
    let conditions = conditions(driver)
    try driver.cluster.killAll()
    verdict.add("seed", .number(plan.seed), "seed")
    verdict.add("nodes", .number(nodes), "initial nodes")
    verdict.addTable("episodes", episodes, Self.columns)
    verdict.add("sequence", ReportValue(.strings(sequence)))
    verdict.add("troubles", ReportValue(.strings(conditions)))
    if driver.signedSwarm == nil {
      driver.skippedProcedures.append("signed swarm: it needs four nodes")
    }
    if !driver.skippedProcedures.isEmpty {
      verdict.add("skipped", .text(driver.skippedProcedures.joined(separator: "; ")), "skipped")
    }
    let command =
      "\(ThisProgram.name) drill operations \(plan.arguments(through: count))"
      + (isEncrypted ? " --encrypt" : "")
    verdict.add("command", .text(command), "reproduce with")
    if !verdict.isPassed { verdict.details = sequence + conditions }
    return verdict
  }

  /// Runs an episode and its checks, and returns the violated guarantees.
  private func run(
    _ procedure: Procedure, number: Int, _ driver: DrillOperator
  ) throws -> [String] {
    let clients = driver.clients
    try driver.prepareSignedSwarm(for: procedure)
    switch procedure {
    case .swarmMove: try driver.moveSwarm()
    case .panelFaults:
      try PanelFaults(driver).run()
      try driver.checkSignedSwarm()
      // Its panel stays, so a consultation would now have to name one.
      return []
    case .runbook(let runbook): try driver.run(runbook, round: number)
    case .planned(let episode) where !episode.isLoaded: try driver.run(episode)
    // The standing swarms' clients cannot tell which of their writes follow the backup.
    case .planned(let episode) where episode.procedure == .restore:
      try clients.underLoad { try driver.run(episode) }
    case .planned(let episode):
      try clients.underLoad { try driver.withStandingLoad { try driver.runWithSwarm(episode) } }
    }
    try driver.checkStandingSwarms()
    try driver.checkSignedSwarm()
    let failures = try interruptible(driver.context) { isCancelled in
      let failures = try clients.writeEverything(round: number, isCancelled: isCancelled)
      return try failures.isEmpty
        ? clients.readEverything(round: number, isCancelled: isCancelled) : failures
    }
    let unexplained = clients.writes.value.unexplained.prefix(5).map { "under load, \($0)" }
    guard failures.isEmpty, unexplained.isEmpty else { return failures + unexplained }
    let endpoints = clients.members.value.map(\.endpoint)
    try driver.retry("all nodes to have identical, final rows") {
      guard DrillCheck(endpoints: endpoints).waitUntilEqual(milliseconds: 0) != nil else {
        throw WorkFailure("their lanes or rows differ")
      }
      guard FinalitySettlement.wait(endpoints, timeoutMilliseconds: 0) != nil else {
        throw WorkFailure("they have not executed all bundles to the same root")
      }
    }
    clients.writes.update { $0.endEpisode() }
    return []
  }

  /// Reads everything at every member, and verifies their data.
  private func finish(_ driver: DrillOperator) throws -> [String] {
    let failures = try interruptible(driver.context) { [clients = driver.clients] isCancelled in
      try clients.readEverything(round: nil, isCancelled: isCancelled)
    }
    guard failures.isEmpty else { return failures }
    for node in driver.roster.members {
      try driver.stop(node)
      try driver.context.command(["verify", driver[node].dir])
    }
    return []
  }

  private func interruptible(
    _ context: DrillContext,
    _ work: @escaping @Sendable (_ isCancelled: @escaping @Sendable () -> Bool) throws -> [String]
  ) throws -> [String] {
    let isCancelled = Monitor(false)
    let (result, signal) = context.signals.during {
      try work { isCancelled.value }
    } stop: {
      isCancelled.update { $0 = true }
    }
    guard signal == nil else { throw WorkFailure("interrupted") }
    return try result.get()
  }

  /// Returns the health conditions of the running nodes, since their logs are deleted with the
  /// drill.
  private func conditions(_ driver: DrillOperator) -> [String] {
    driver.cluster.running.flatMap { index in
      // An unresponsive node adds no diagnostics.
      let status = try? APIClient(probing: driver[index - 1].api).get("/v1/status")
      return (status?["troubles"]?.array ?? []).map {
        "node \(index): \($0["name"]?.string ?? ""): \($0["reason"]?.string ?? "")"
      }
    }
  }
}
