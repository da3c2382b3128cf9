internal import Configuration
internal import JSONText
internal import Platform
internal import ProgramKit
internal import Simulator

/// The drill that carries out an `OperationsPlan` on real processes.
///
/// ```
/// start ─┬─ steps, fault, load ─ all ready ─ write everything ─ read back ─ equal? ─┬─ verify
///        └────────────────────────────── each episode ──────────────────────────────┘
/// ```
struct OperationsDrill: Drill {
  static let name = "operations"

  let plan: OperationsPlan

  var nodes: Int { plan.founderCount }

  /// Often enough that an empty disk is filled by replay in the first episodes, and by a snapshot
  /// in the later ones.
  func change(_ settings: inout NodeSettings) { settings.limits.snapshotBlocks = 256 }

  func run(_ cluster: inout LocalCluster, _ ground: DrillGround) throws -> OperationsVerdict {
    // Once: the setting has to survive every restore.
    try DrillBackups(ground).setRecipient(cluster)
    let site = try DrillOperator(cluster, ground)
    var verdict = OperationsVerdict(plan: plan)
    for (index, episode) in plan.episodes.enumerated() where verdict.isPassed {
      ground.console.error("\(index + 1). \(episode)")
      let start = MonotonicClock.milliseconds
      do {
        verdict.failures = try run(episode, number: index, site)
        if verdict.isPassed, index + 1 == plan.episodes.count {
          verdict.failures = try finish(site)
        }
      } catch {
        verdict.failures = ["\(error)"]
      }
      verdict.episodes.append(
        OperationsVerdict.Episode(
          number: index + 1, plan: episode, reads: site.clients.writes.value.verified.count,
          milliseconds: MonotonicClock.milliseconds - start))
    }
    verdict.troubles = troubles(site)
    for index in site.cluster.running { try site.cluster.kill(index) }
    return verdict
  }

  /// Carries out an episode and its checks; what was promised and not kept.
  private func run(
    _ episode: OperationsPlan.Episode, number: Int, _ site: DrillOperator
  ) throws -> [String] {
    let clients = site.clients
    if episode.isLoaded {
      try clients.underLoad { try site.run(episode) }
    } else {
      try site.run(episode)
    }
    let failures = try interruptible(site.ground) { isCancelled in
      let failures = try clients.writeEverything(round: number, isCancelled: isCancelled)
      return try failures.isEmpty
        ? clients.readEverything(round: number, isCancelled: isCancelled) : failures
    }
    let unexplained = clients.writes.value.unexplained.prefix(5).map { "under load, \($0)" }
    guard failures.isEmpty, unexplained.isEmpty else { return failures + unexplained }
    let endpoints = clients.members.value.map(\.endpoint)
    try site.retry("all nodes to have identical, final rows") {
      guard DrillCheck(endpoints: endpoints).waitUntilEqual(milliseconds: 0) != nil else {
        throw WorkFailure("their lanes or rows differ")
      }
      guard FinalitySettlement.wait(endpoints, patience: 0) != nil else {
        throw WorkFailure("they have not executed all bundles to the same root")
      }
    }
    clients.writes.update { $0.endEpisode() }
    return []
  }

  /// Reads everything at every member, stops them, and verifies what they have stored.
  private func finish(_ site: DrillOperator) throws -> [String] {
    let failures = try interruptible(site.ground) { [clients = site.clients] isCancelled in
      try clients.readEverything(round: nil, isCancelled: isCancelled)
    }
    guard failures.isEmpty else { return failures }
    for node in site.roster.members {
      try site.stop(node)
      try site.ground.command(["verify", site[node].dir])
    }
    return []
  }

  private func interruptible(
    _ ground: DrillGround,
    _ work: @escaping @Sendable (_ isCancelled: @escaping @Sendable () -> Bool) throws -> [String]
  ) throws -> [String] {
    let isCancelled = Monitor(false)
    let (result, signal) = ground.signals.during {
      try work { isCancelled.value }
    } stop: {
      isCancelled.update { $0 = true }
    }
    guard signal == nil else { throw WorkFailure("interrupted") }
    return try result.get()
  }

  /// What the nodes that still run report, since their logs go away with the drill.
  private func troubles(_ site: DrillOperator) -> [String] {
    site.cluster.running.flatMap { index in
      // A node that does not answer has nothing to add to the failure.
      let status = try? APIClient(lookingAt: site[index - 1].api).get("/v1/status")
      return (status?["troubles"]?.array ?? []).map {
        "node \(index): \($0["name"]?.string ?? ""): \($0["reason"]?.string ?? "")"
      }
    }
  }
}
