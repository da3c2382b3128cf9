internal import Configuration
internal import Platform
internal import ProgramKit

/// What a drill of finality does.
package struct FinalityDrillPlan {
  /// Nodes of the cluster.
  let nodes: Int
  /// Clients that write at once.
  let clients: Int
  /// For how long nodes stay down.
  let downMilliseconds: Int
  /// The longest time without a final write that is allowed while one node is down.
  let gapMillisecondsMax: Int

  /// Plans a drill.
  package init(nodes: Int, clients: Int, downMilliseconds: Int, gapMillisecondsMax: Int) {
    self.nodes = nodes
    self.clients = clients
    self.downMilliseconds = downMilliseconds
    self.gapMillisecondsMax = gapMillisecondsMax
  }

  /// The nodes that validate: finality does not notice when another one dies.
  package var validators: ClosedRange<Int> { Founders.validators(of: nodes) }

  /// Nodes whose absence stops finality, as few as do.
  package var stopping: [Int] { Array(validators.suffix((validators.count - 1) / 3 + 1)) }
}

/// Kills validators while clients write with `final`, and judges what was confirmed.
///
/// ```
/// start ─ load ─┬─ kill 1 ─ final goes on ─ start 1 ─ caught up ─┬─ kill f + 1 ─ final stops ─┐
///               └──────────────── the same with 2 … n ───────────┘                            │
///   verify ─ stop ─ read back ─ equal height and root? ─ clients end ─ final again ─ start 1 ─┘
/// ```
struct FinalityDrill: Drill {
  static let name = "finality"

  /// How long anything that must happen may take, in milliseconds.
  private static let patienceMilliseconds = 60_000

  let plan: FinalityDrillPlan
  private let books = Monitor(FinalityDrillBooks())

  init(_ plan: FinalityDrillPlan) { self.plan = plan }

  var nodes: Int { plan.nodes }

  func run(_ cluster: inout LocalCluster, _ ground: DrillGround) throws -> FinalityVerdict {
    let endpoints = cluster.file.nodes.map(\.api)
    let clients = try FinalClients(plan.clients, endpoints, books)
    var verdict = FinalityVerdict(plan)
    do {
      try waitForFinal(sentAfter: MonotonicClock.milliseconds, ground)
      ground.console.error(
        "\(plan.validators.count) validators are producing blocks; killing one at a time")
      for index in plan.validators {
        verdict.kills.append(try killAndReturn(index, &cluster, ground))
      }
      try stopAndResume(&cluster, &verdict, ground)
    } catch {
      clients.end()
      throw error
    }
    clients.end()
    verdict.finals = try FinalityOutcome(
      of: books.value, on: cluster, ground, patience: FinalityDrill.patienceMilliseconds)
    return verdict
  }

  // MARK: Faults

  /// Kills one node, sees writes become final without it, and waits until it has caught up.
  private func killAndReturn(
    _ index: Int, _ cluster: inout LocalCluster, _ ground: DrillGround
  ) throws -> FinalityVerdict.Kill {
    books.update { $0.beginGap(atMilliseconds: MonotonicClock.milliseconds) }
    try cluster.kill(index)
    let killed = MonotonicClock.milliseconds
    try hold(ground)
    try waitForFinal(sentAfter: killed, ground)
    let other = try cluster.node(index == 1 ? 2 : 1).api
    let goal = height(other) ?? 0
    let started = MonotonicClock.milliseconds
    try cluster.start([index])
    let api = try cluster.node(index).api
    try ground.signals.wait(
      for: "node \(index) to execute height \(goal)",
      milliseconds: FinalityDrill.patienceMilliseconds
    ) {
      height(api).map { $0 >= goal } ?? false
    }
    let caughtUp = MonotonicClock.milliseconds
    try waitForFinal(sentAfter: caughtUp, ground)
    let gap = books.value.longestGapMilliseconds
    ground.console.error("node \(index) was down; the longest gap was \(gap) ms")
    return FinalityVerdict.Kill(
      node: index, gapMilliseconds: gap, catchUpMilliseconds: caughtUp - started)
  }

  /// Kills as many as must be there, sees that nothing becomes final, and brings one back.
  private func stopAndResume(
    _ cluster: inout LocalCluster, _ verdict: inout FinalityVerdict, _ ground: DrillGround
  ) throws {
    let victims = plan.stopping
    verdict.stopped = victims
    for victim in victims { try cluster.kill(victim) }
    let killed = MonotonicClock.milliseconds
    books.update { $0.stoppedSinceMilliseconds = killed }
    ground.console.error("nodes \(victims) are down: nothing may become final")
    try hold(ground)
    // What was sent since then and is final was so before anybody came back.
    books.update { $0.stoppedSinceMilliseconds = nil }
    let started = MonotonicClock.milliseconds
    verdict.stoppedMilliseconds = started - killed
    try cluster.start(victims.prefix(1))
    try waitForFinal(sentAfter: started, ground)
    verdict.resumedMilliseconds = MonotonicClock.milliseconds - started
    ground.console.error(
      "finality resumed \(verdict.resumedMilliseconds) ms after one was restarted")
    try cluster.start(victims.dropFirst())
    try cluster.waitUntilReady(cluster.indices, withQuorum: true)
    try waitForFinal(sentAfter: MonotonicClock.milliseconds, ground)
  }

  // MARK: Waiting

  /// Lets the clients write for as long as nodes stay down.
  private func hold(_ ground: DrillGround) throws {
    _ = try ground.signals.wait(milliseconds: plan.downMilliseconds) { false }
  }

  /// Waits until a write is final that was sent after a moment.
  private func waitForFinal(sentAfter moment: Int, _ ground: DrillGround) throws {
    try ground.signals.wait(
      for: "a write to become final", milliseconds: FinalityDrill.patienceMilliseconds
    ) { books.value.lastSentMilliseconds > moment }
  }

  /// The height that a node has executed; `nil` when it does not answer.
  private func height(_ endpoint: String) -> UInt64? {
    FinalityView(asking: APIClient(lookingAt: endpoint, milliseconds: 2_000))?.executedHeight
  }
}
