internal import Configuration
internal import Platform
internal import ProgramKit

/// Kills nodes of a cluster under load and judges what is left.
///
/// ```
/// start ─ prepare ─ load ─────────────────────────── all answered
///                    │  kill ─ down ─ start ─ ready   │
///                    │        (rounds)                ▼
///                    └──── last round: kill … ── start ─ equal? ─ read back ─ stop ─ verify
/// ```
///
/// The last victims come back only when the load is over, so that they have something to catch up
/// with, and the time until all nodes are equal counts from their start.
struct KillDrill: Drill {
  static let name = "kills"

  let plan: KillPlan

  var nodes: Int { plan.nodes }

  func run(_ cluster: inout LocalCluster, _ ground: DrillGround) throws -> KillVerdict {
    ground.console.error("\(plan.nodes) nodes are ready in \(ground.directory)")
    let cast = try DrillCast(plan, endpoints: cluster.file.nodes.map(\.api))
    let check = DrillCheck(endpoints: cast.endpoints)
    guard check.waitUntilEqual(milliseconds: DrillCheck.patienceMilliseconds) != nil else {
      throw WorkFailure("the nodes did not converge before the load began")
    }
    ground.console.error("asked \(plan.questions) questions; starting the load")
    var verdict = KillVerdict(plan)
    let ledger = DrillLedger(answers: plan.answers, clients: plan.clients)
    let start = MonotonicClock.milliseconds
    let writers = DrillWriters.start(plan, cast, ledger)
    let restarted: Int
    do {
      restarted = try kill(&cluster, ledger, start, ground)
    } catch {
      ledger.update { $0.isCancelled = true }
      for writer in writers { writer.join() }
      throw error
    }
    for writer in writers { writer.join() }
    verdict.books = ledger.snapshot
    verdict.loadMilliseconds = MonotonicClock.milliseconds - start
    ground.console.error("all answers submitted; waiting for the nodes to converge")
    let equal = check.waitUntilEqual(milliseconds: DrillCheck.patienceMilliseconds)
    verdict.equalMilliseconds = equal.map { $0.atMilliseconds - restarted }
    verdict.missing = try check.missing(cast, verdict.books)
    // The same digest after the reading as before: what was read was there when they became equal.
    let after = check.waitUntilEqual(milliseconds: 0)
    verdict.isStable = equal != nil && after?.state == equal?.state
    verdict.readMilliseconds = MonotonicClock.milliseconds - restarted
    verdict.ending = try DrillEnding(stopping: cluster)
    return verdict
  }

  /// Goes through the rounds; returns when the last victims were started.
  private func kill(
    _ cluster: inout LocalCluster, _ ledger: DrillLedger, _ start: Int, _ ground: DrillGround
  ) throws -> Int {
    let rounds = plan.rounds
    for (index, round) in rounds.enumerated() {
      let isLast = index == rounds.count - 1
      try wait(ground) { MonotonicClock.milliseconds >= start + round.atMilliseconds }
      let confirmed = ledger.snapshot.quorum.acknowledged
      for victim in round.victims { try cluster.kill(victim) }
      let names = round.victims.map { "\($0)" }.joined(separator: ", ")
      ground.console.error("killed node \(names) after \(confirmed) acknowledged answers")
      let up = MonotonicClock.milliseconds + round.downMilliseconds
      try wait(ground) { MonotonicClock.milliseconds >= up && !(isLast && ledger.isBusy) }
      let restarted = MonotonicClock.milliseconds
      try cluster.start(round.victims)
      if isLast { return restarted }
      try cluster.waitUntilReady(round.victims, withQuorum: true)
    }
    preconditionFailure("a drill of \(plan.kills) kills has no round")
  }

  /// Waits as long as it takes.
  private func wait(_ ground: DrillGround, until condition: () -> Bool) throws {
    _ = try ground.signals.wait(milliseconds: .max, until: condition)
  }
}
