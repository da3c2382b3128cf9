internal import Configuration
internal import Histories
internal import Platform
package import ProgramKit

/// Kills validators while clients write with `final`, and checks the acknowledged writes.
///
/// ```
/// start ─ load ─┬─ kill 1 ─ still final ─ ─ start 1 ─ caught up ─┬─ kill f + 1 ─ final stops ─┐
///               └──────────────── the same with 2 … n ───────────┘                            │
///   verify ─ stop ─ read back ─ equal height and root? ─ clients end ─ final again ─ start 1 ─┘
/// ```
package struct FinalityDrill: Drill {
  /// The documentation of `drill finality`.
  package static let help = CommandHelp(
    "drill finality", summary: "Kill validators and check that final writes stay final",
    details: """
      Starts a temporary cluster. Clients ask questions with consistency=final while one
      validator at a time is killed (SIGKILL) and restarted; writes must keep becoming
      final. Then enough validators are killed to lose the quorum: no later write may
      become final until one is back, and then finality must resume. At the end, every
      node must have executed the same blocks to the same root and hold every acknowledged
      write. Exits 1 if a guarantee was violated. Removes the cluster afterwards.
      """,
    examples: [
      "drill finality": "four nodes, about half a minute",
      "drill finality --nodes 7 --json verdict.json": "seven nodes; finality stops with three down",
    ])

  /// A killed node, the longest wait for a final write until it caught up, and the time from its
  /// restart until it reached the height that the others had then.
  private typealias Kill = (node: Int, gapMilliseconds: Int, catchUpMilliseconds: Int)

  private static let timeoutMilliseconds = 60_000
  private static let columns: [ReportField<Kill>] = [
    ReportField("node", "KILLED") { .number($0.node) },
    ReportField("longestGapMilliseconds", "LONGEST GAP, MS") { .number($0.gapMilliseconds) },
    ReportField("catchUpMilliseconds", "CAUGHT UP, MS") { .number($0.catchUpMilliseconds) },
  ]

  let nodes: Int
  private let clients: Int
  private let downMilliseconds: Int
  private let gapMillisecondsMax: Int

  package init(_ options: inout OptionReader) {
    nodes = options.nodes(
      "number of nodes, at least 4; the first ten validate", atLeast: 4, default: 4)
    clients = options.clients(atMost: 100, default: 8)
    downMilliseconds = options.milliseconds(
      "down", "how long nodes stay down, in milliseconds", default: 3_000)
    gapMillisecondsMax = options.milliseconds(
      "gap", "longest gap allowed with one node down", default: 10_000)
  }

  /// Returns the validators, and a smallest subset whose failure stops finality.
  package static func victims(of nodes: Int) -> (validators: ClosedRange<Int>, stopping: [Int]) {
    let validators = ClusterBootstrap.validators(of: nodes)
    return (validators, Array(validators.suffix((validators.count - 1) / 3 + 1)))
  }

  func run(_ cluster: inout LocalCluster, _ context: DrillContext) throws -> DrillVerdict {
    let load = try DrillLoad(agents: clients, cluster)
    defer { load.threads.stop() }
    load.startAskers(clients)
    let (validators, victims) = Self.victims(of: nodes)
    try waitForFinal(sentAfter: SystemClock.nanoseconds, load, context)
    context.console.error(
      "\(validators.count) validators are producing blocks; killing one at a time")
    let kills = try validators.map { try killAndRestart($0, &cluster, load, context) }
    let stall = try stopAndResume(victims, &cluster, load, context)
    let gap = kills.map(\.gapMilliseconds).max() ?? 0
    var verdict = DrillVerdict()
    verdict.require(
      stall.acknowledged == 0,
      else:
        "\(stall.acknowledged) writes were acknowledged as final while nodes \(victims) were down")
    verdict.require(
      gap <= gapMillisecondsMax,
      else: "nothing became final for \(gap) ms while one node was down; the limit is "
        + "\(gapMillisecondsMax) ms")
    verdict.add("nodes", .number(nodes))
    verdict.add("clients", .number(clients))
    verdict.addTable("kills", kills, Self.columns)
    load.finish(&verdict)
    verdict.add("retriedRequests", .number(load.tally(.final).retryCount), "retried requests")
    verdict.add("unknownOutcomes", .number(load.tally(.final).unknownCount), "unknown outcomes")
    verdict.add("longestGapMilliseconds", .number(gap), "longest gap with one node down, ms")
    let names = victims.map { "\($0)" }.joined(separator: ", ")
    verdict.add(
      "stoppedMilliseconds", .number(stall.length), "finality stalled without nodes \(names), ms")
    verdict.add("confirmedWhileStopped", .faults(stall.acknowledged), "acknowledged meanwhile")
    verdict.add("resumedMilliseconds", .number(stall.resumed), "finality resumed after restart, ms")
    try load.verify(&verdict, cluster, context)
    return verdict
  }

  // MARK: Faults

  /// Kills one node, checks that writes become final without it, restarts it, and waits until it
  /// has caught up.
  private func killAndRestart(
    _ index: Int, _ cluster: inout LocalCluster, _ load: DrillLoad, _ context: DrillContext
  ) throws -> Kill {
    var catchUpMilliseconds = 0
    let levels = try load.probing { probeNow in
      try cluster.kill(index)
      let killedAt = SystemClock.nanoseconds
      probeNow()
      try hold(context)
      try waitForFinal(sentAfter: killedAt, load, context)
      let other = try cluster.node(index == 1 ? 2 : 1).api
      let target = height(other) ?? 0
      let restartedAt = SystemClock.milliseconds
      try cluster.start([index])
      let api = try cluster.node(index).api
      try context.signals.wait(
        for: "node \(index) to execute height \(target)", milliseconds: Self.timeoutMilliseconds
      ) {
        height(api).map { $0 >= target } ?? false
      }
      catchUpMilliseconds = SystemClock.milliseconds - restartedAt
      try waitForFinal(sentAfter: SystemClock.nanoseconds, load, context)
    }
    let gap = levels(.final).longestGapMilliseconds
    context.console.error("node \(index) was down; the longest gap was \(gap) ms")
    return (index, gap, catchUpMilliseconds)
  }

  /// Kills enough validators to lose the quorum, checks that nothing becomes final, and restarts
  /// one.
  private func stopAndResume(
    _ victims: [Int], _ cluster: inout LocalCluster, _ load: DrillLoad, _ context: DrillContext
  ) throws -> (length: Int, acknowledged: Int, resumed: Int) {
    var stall: Range<UInt64> = 0..<0
    let levels = try load.probing { probeNow in
      for victim in victims { try cluster.kill(victim) }
      let killedAt = SystemClock.nanoseconds
      probeNow()
      context.console.error("nodes \(victims) are down: nothing may become final")
      try hold(context)
      stall = killedAt..<SystemClock.nanoseconds
      probeNow()
      try cluster.start(victims.prefix(1))
      try waitForFinal(sentAfter: stall.upperBound, load, context)
    }
    let level = levels(.final)
    // These began and ended before any restart, so they became final without a quorum.
    let acknowledged = level.nodes.joined().count { sample in
      guard let latency = sample.latency else { return false }
      return stall.contains(sample.start) && stall.contains(sample.start + latency)
    }
    let recovery = level.recovery(from: stall.upperBound) ?? level.end - stall.upperBound
    let resumed = Int(recovery / 1_000_000)
    context.console.error("finality resumed \(resumed) ms after one was restarted")
    try cluster.start(victims.dropFirst())
    try cluster.waitUntilReady(cluster.indices, withQuorum: true)
    try waitForFinal(sentAfter: SystemClock.nanoseconds, load, context)
    return (stall.count / 1_000_000, acknowledged, resumed)
  }

  // MARK: Waiting

  /// Lets the clients write for as long as nodes stay down.
  private func hold(_ context: DrillContext) throws {
    _ = try context.signals.wait(milliseconds: downMilliseconds) { false }
  }

  /// Waits until a write sent after an instant of `SystemClock.nanoseconds` is final.
  private func waitForFinal(sentAfter instant: UInt64, _ load: DrillLoad, _ context: DrillContext)
    throws
  {
    try context.signals.wait(
      for: "a write to become final", milliseconds: Self.timeoutMilliseconds
    ) { !load.acknowledgedCalls(since: instant).isEmpty }
  }

  /// Returns a node's executed height, or `nil` if it does not respond.
  private func height(_ endpoint: String) -> UInt64? {
    FinalityView(querying: APIClient(probing: endpoint, milliseconds: 2_000))?.executedHeight
  }
}
