internal import Configuration
internal import Platform
package import ProgramKit

/// Kills validators while clients write with `final`, and judges what was confirmed.
///
/// ```
/// start ─ load ─┬─ kill 1 ─ final goes on ─ start 1 ─ caught up ─┬─ kill f + 1 ─ final stops ─┐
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

  /// A killed node, the longest time without a final write until it had caught up, and the time
  /// from its start until it had executed what the others had then.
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

  /// The nodes that validate, and the fewest of them whose absence stops finality.
  package static func victims(of nodes: Int) -> (validators: ClosedRange<Int>, stopping: [Int]) {
    let validators = Founders.validators(of: nodes)
    return (validators, Array(validators.suffix((validators.count - 1) / 3 + 1)))
  }

  func run(_ cluster: inout LocalCluster, _ ground: DrillGround) throws -> DrillVerdict {
    let writers = try FinalWriters(clients, cluster.endpoints)
    defer { writers.threads.stop() }
    let (validators, victims) = Self.victims(of: nodes)
    try waitForFinal(sentAfter: SystemClock.milliseconds, writers, ground)
    ground.console.error(
      "\(validators.count) validators are producing blocks; killing one at a time")
    let kills = try validators.map { try killAndReturn($0, &cluster, writers, ground) }
    let stall = try stopAndResume(victims, &cluster, writers, ground)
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
    writers.finish(&verdict)
    verdict.add("retriedRequests", .number(writers.ledger.value.retried), "retried requests")
    verdict.add("unknownOutcomes", .number(writers.ledger.value.unknown), "unknown outcomes")
    verdict.add("longestGapMilliseconds", .number(gap), "longest gap with one node down, ms")
    let names = victims.map { "\($0)" }.joined(separator: ", ")
    verdict.add(
      "stoppedMilliseconds", .number(stall.length), "finality stalled without nodes \(names), ms")
    verdict.add("confirmedWhileStopped", .faults(stall.acknowledged), "acknowledged meanwhile")
    verdict.add("resumedMilliseconds", .number(stall.resumed), "finality resumed after restart, ms")
    try writers.judge(&verdict, cluster, ground, timeout: Self.timeoutMilliseconds)
    return verdict
  }

  // MARK: Faults

  /// Kills one node, sees writes become final without it, and waits until it has caught up.
  private func killAndReturn(
    _ index: Int, _ cluster: inout LocalCluster, _ writers: FinalWriters, _ ground: DrillGround
  ) throws -> Kill {
    writers.ledger.update {
      ($0.lastMilliseconds, $0.longestGapMilliseconds) = (SystemClock.milliseconds, 0)
    }
    try cluster.kill(index)
    let killed = SystemClock.milliseconds
    try hold(ground)
    try waitForFinal(sentAfter: killed, writers, ground)
    let other = try cluster.node(index == 1 ? 2 : 1).api
    let goal = height(other) ?? 0
    let started = SystemClock.milliseconds
    try cluster.start([index])
    let api = try cluster.node(index).api
    try ground.signals.wait(
      for: "node \(index) to execute height \(goal)",
      milliseconds: Self.timeoutMilliseconds
    ) {
      height(api).map { $0 >= goal } ?? false
    }
    let caughtUp = SystemClock.milliseconds
    try waitForFinal(sentAfter: caughtUp, writers, ground)
    let gap = writers.ledger.read { $0.longestGapMilliseconds }
    ground.console.error("node \(index) was down; the longest gap was \(gap) ms")
    return (index, gap, caughtUp - started)
  }

  /// Kills as many as must be there, sees that nothing becomes final, and brings one back.
  private func stopAndResume(
    _ victims: [Int], _ cluster: inout LocalCluster, _ writers: FinalWriters, _ ground: DrillGround
  ) throws -> (length: Int, acknowledged: Int, resumed: Int) {
    for victim in victims { try cluster.kill(victim) }
    let killed = SystemClock.milliseconds
    ground.console.error("nodes \(victims) are down: nothing may become final")
    try hold(ground)
    // What was sent since then and is final was so before anybody came back.
    let acknowledged = writers.ledger.value.acknowledged.count { $0.sentMilliseconds > killed }
    let started = SystemClock.milliseconds
    try cluster.start(victims.prefix(1))
    try waitForFinal(sentAfter: started, writers, ground)
    let resumed = SystemClock.milliseconds - started
    ground.console.error("finality resumed \(resumed) ms after one was restarted")
    try cluster.start(victims.dropFirst())
    try cluster.waitUntilReady(cluster.indices, withQuorum: true)
    try waitForFinal(sentAfter: SystemClock.milliseconds, writers, ground)
    return (started - killed, acknowledged, resumed)
  }

  // MARK: Waiting

  /// Lets the clients write for as long as nodes stay down.
  private func hold(_ ground: DrillGround) throws {
    _ = try ground.signals.wait(milliseconds: downMilliseconds) { false }
  }

  /// Waits until a write is final that was sent after a moment.
  private func waitForFinal(sentAfter moment: Int, _ writers: FinalWriters, _ ground: DrillGround)
    throws
  {
    try ground.signals.wait(
      for: "a write to become final", milliseconds: Self.timeoutMilliseconds
    ) { writers.ledger.read { $0.lastSentMilliseconds > moment } }
  }

  /// The height that a node has executed; `nil` when it does not answer.
  private func height(_ endpoint: String) -> UInt64? {
    FinalityView(asking: APIClient(probing: endpoint, milliseconds: 2_000))?.executedHeight
  }
}
