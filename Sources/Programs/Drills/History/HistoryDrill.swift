internal import Configuration
internal import JSONText
internal import Platform
internal import ProgramKit

/// What a drill of history does.
struct HistoryDrillPlan {
  /// Nodes of the cluster.
  let nodes: Int
  /// Clients that write at once.
  let clients: Int
  /// For how long nodes keep what is final, in seconds.
  let historySeconds: Int
  /// For how much longer they keep what a node that is away has not got.
  let absenceSeconds: Int
}

/// Has nodes let go of their history while clients write, and one come back that missed it.
///
/// ```
/// start ─ load ─ all let go ─ kill one ─ what it lacks is gone ─ start it ─ joined again ─┐
///                              verify ─ stop ─ read back ─ same root? ─ clients end ──────┘
/// ```
struct HistoryDrill: Drill {
  static let name = "history"

  /// Blocks between two snapshots: few, so that there is one soon.
  private static let snapshotBlocks = 32

  let plan: HistoryDrillPlan

  var nodes: Int { plan.nodes }

  /// How long anything that must happen may take: two minutes beside what the plan asks for.
  private var patienceMilliseconds: Int {
    120_000 + 1_000 * (plan.historySeconds + plan.absenceSeconds)
  }

  func change(_ settings: inout NodeSettings) {
    settings.limits.snapshotBlocks = HistoryDrill.snapshotBlocks
    settings.historySeconds = plan.historySeconds
    settings.absenceSeconds = plan.absenceSeconds
  }

  func run(_ cluster: inout LocalCluster, _ ground: DrillGround) throws -> HistoryVerdict {
    let books = Monitor(FinalityDrillBooks())
    let looks = cluster.file.nodes.map { APIClient(lookingAt: $0.api, milliseconds: 2_000) }
    let clients = try FinalClients(plan.clients, cluster.file.nodes.map(\.api), books)
    var verdict = HistoryVerdict(plan)
    do {
      ground.console.error("\(plan.nodes) nodes retain \(plan.historySeconds) s of history")
      try ground.signals.wait(
        for: "every node to delete some history", milliseconds: patienceMilliseconds
      ) {
        verdict.held = looks.compactMap { Lane.all(at: $0).map(HistoryVerdict.Held.init) }
        return verdict.held.count == looks.count && verdict.held.allSatisfy { $0.held < $0.written }
      }
      try leaveAndReturn(plan.nodes, looks, &cluster, &verdict, ground)
    } catch {
      clients.end()
      throw error
    }
    clients.end()
    verdict.finals = try FinalityOutcome(
      of: books.value, on: cluster, ground, patience: patienceMilliseconds)
    return verdict
  }

  /// Kills a node, waits until the others have let go of what it lacks, and brings it back.
  private func leaveAndReturn(
    _ index: Int, _ looks: [APIClient], _ cluster: inout LocalCluster,
    _ verdict: inout HistoryVerdict, _ ground: DrillGround
  ) throws {
    let own = looks[index - 1]
    let others = looks.indices.filter { $0 != index - 1 }.map { looks[$0] }
    try cluster.kill(index)
    let killed = MonotonicClock.milliseconds
    ground.console.error(
      "node \(index) is down; waiting until the others delete the history that it missed")
    func wait(_ what: String, until condition: () -> Bool) throws {
      try ground.signals.wait(for: what, milliseconds: patienceMilliseconds, until: condition)
    }
    // Asked before the kill, the node could still receive more, and then need no snapshot. Now it
    // cannot have more of a lane than its author.
    var known: [String: Int64] = [:]
    for other in others {
      try wait("the lanes of the others") {
        guard let lanes = Lane.all(at: other) else { return false }
        for lane in lanes { known[lane.name] = max(known[lane.name] ?? 0, lane.number) }
        return true
      }
    }
    try wait("the others to delete what node \(index) missed") {
      others.allSatisfy { other in
        (Lane.all(at: other) ?? []).contains { known[$0.name] ?? .max < $0.base }
      }
    }
    verdict.awayMilliseconds = MonotonicClock.milliseconds - killed
    let started = MonotonicClock.milliseconds
    try cluster.start([index])
    try wait("node \(index) to rejoin from a snapshot") {
      FinalityView(asking: own).map { $0.joinedHeight > 0 } ?? false
    }
    let goal = FinalityView(asking: others[0])?.executedHeight ?? 0
    try wait("node \(index) to execute height \(goal)") {
      FinalityView(asking: own).map { $0.executedHeight >= goal } ?? false
    }
    verdict.returnMilliseconds = MonotonicClock.milliseconds - started
    ground.console.error("it caught up after \(verdict.returnMilliseconds ?? 0) ms")
  }
}

/// A lane as a node holds it.
struct Lane {
  let name: String
  /// The last of its bundles.
  let number: Int64
  /// The last of those that the node has let go of.
  let base: Int64

  /// Asks a node for its lanes; `nil` when it does not answer, as one that is gone or starting.
  static func all(at node: APIClient) -> [Lane]? {
    guard let answer = try? node.get("/v1/lanes") else { return nil }
    return answer["lanes"]?.array?.compactMap { lane in
      guard let name = lane["lane"]?.string, let number = lane["number"]?.integer,
        let base = lane["base"]?.integer
      else { return nil }
      return Lane(name: name, number: number, base: base)
    }
  }
}
