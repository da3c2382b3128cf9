internal import Configuration
internal import JSONText
internal import Platform
internal import ProgramKit

/// A drill in which nodes prune their history under load, and a node that missed it rejoins.
///
/// ```
/// start ─ load ─ all pruned ─ kill one ─ missed history pruned ─ start it ─ rejoined ─── ─┐
///                              verify ─ stop ─ read back ─ same root? ─ clients end ──────┘
/// ```
struct HistoryDrill: Drill {
  static let help = CommandHelp(
    "drill history", summary: "Check that a node rejoins after missing deleted history",
    details: """
      Starts a temporary cluster with a retention of a few seconds. Clients ask questions
      with consistency=final until every node has deleted old bundles. Then a node is
      killed (SIGKILL) and stays down until the others have deleted the bundles that it
      missed, so it must rejoin from a snapshot. At the end, every node must have executed
      the same blocks to the same root and return every acknowledged write, including
      those whose bundles were deleted. Exits 1 if a guarantee was violated. Removes the
      cluster afterwards.
      """,
    examples: ["drill history": "four nodes, about twenty seconds"])

  /// The numbers of bundles that a node retains and that were ever written.
  private typealias BundleCounts = (node: Int, held: Int64, written: Int64)

  /// The snapshot interval, short so that a snapshot exists soon.
  private static let snapshotBlocks = 32
  private static let columns: [ReportField<BundleCounts>] = [
    ReportField("node", "NODE") { .number($0.node) },
    ReportField("bundlesHeld", "BUNDLES HELD") { .number($0.held) },
    ReportField("bundlesWritten", "OF") { .number($0.written) },
  ]

  let nodes: Int
  private let clients: Int
  private let historySeconds: Int
  private let absenceSeconds: Int

  init(_ options: inout OptionReader) {
    nodes = options.nodes(
      "number of nodes, at least 4; the first ten validate", atLeast: 4, default: 4)
    clients = options.clients(atMost: 100, default: 8)
    historySeconds = options.seconds("retention of final history", name: "history", default: 3)
    absenceSeconds = options.seconds(
      "extra retention of history that a node is missing", name: "absence", default: 5)
  }

  /// Two minutes on top of the retention.
  private var timeoutMilliseconds: Int { 120_000 + 1_000 * (historySeconds + absenceSeconds) }

  func configure(_ settings: inout NodeSettings) {
    settings.limits.snapshotBlocks = HistoryDrill.snapshotBlocks
    settings.historySeconds = historySeconds
    settings.absenceSeconds = absenceSeconds
  }

  func run(_ cluster: inout LocalCluster, _ context: DrillContext) throws -> DrillVerdict {
    let probes = cluster.probes()
    let load = try DrillLoad(agents: clients, cluster)
    defer { load.threads.stop() }
    load.startAskers(clients)
    context.console.error("\(nodes) nodes retain \(historySeconds) s of history")
    var counts: [BundleCounts] = []
    try context.signals.wait(
      for: "every node to delete some history", milliseconds: timeoutMilliseconds
    ) {
      counts = zip(1..., probes.compactMap(Lane.all)).map { node, lanes in
        let written = lanes.map(\.number).reduce(0, +)
        return (node, written - lanes.map(\.base).reduce(0, +), written)
      }
      return counts.count == probes.count && counts.allSatisfy { $0.held < $0.written }
    }
    let (downtime, rejoinTime) = try killAndRejoin(nodes, probes, &cluster, context)
    var verdict = DrillVerdict()
    verdict.addTable("nodes", counts, Self.columns)
    load.finish(&verdict)
    verdict.add(
      "awayMilliseconds", .number(downtime),
      "node \(nodes) down until its missed history was deleted, ms")
    verdict.add(
      "returnMilliseconds", .number(rejoinTime), "rejoined from a snapshot and caught up, ms")
    try load.verify(&verdict, cluster, context)
    return verdict
  }

  /// Kills a node, waits until the others have pruned the history that it missed, and restarts it.
  private func killAndRejoin(
    _ index: Int, _ probes: [APIClient], _ cluster: inout LocalCluster, _ context: DrillContext
  ) throws -> (downMilliseconds: Int, rejoinMilliseconds: Int) {
    let victim = probes[index - 1]
    let others = probes.indices.filter { $0 != index - 1 }.map { probes[$0] }
    try cluster.kill(index)
    let killedAt = SystemClock.milliseconds
    context.console.error(
      "node \(index) is down; waiting until the others delete the history that it missed")
    func wait(_ description: String, until condition: () -> Bool) throws {
      try context.signals.wait(
        for: description, milliseconds: timeoutMilliseconds, until: condition)
    }
    // If queried before the kill, the node could still receive more bundles and then need no
    // snapshot. After the kill, it cannot have more of a lane than the lane's author.
    var laneHeads: [String: Int64] = [:]
    for other in others {
      try wait("the lanes of the others") {
        guard let lanes = Lane.all(at: other) else { return false }
        for lane in lanes { laneHeads[lane.name] = max(laneHeads[lane.name] ?? 0, lane.number) }
        return true
      }
    }
    try wait("the others to delete what node \(index) missed") {
      others.allSatisfy { other in
        (Lane.all(at: other) ?? []).contains { lane in
          guard let head = laneHeads[lane.name] else { return false }
          return head < lane.base
        }
      }
    }
    let restartedAt = SystemClock.milliseconds
    try cluster.start([index])
    try wait("node \(index) to rejoin from a snapshot") {
      FinalityView(querying: victim).map { $0.joinedHeight > 0 } ?? false
    }
    let target = FinalityView(querying: others[0])?.executedHeight ?? 0
    try wait("node \(index) to execute height \(target)") {
      FinalityView(querying: victim).map { $0.executedHeight >= target } ?? false
    }
    let rejoinTime = SystemClock.milliseconds - restartedAt
    context.console.error("it caught up after \(rejoinTime) ms")
    return (restartedAt - killedAt, rejoinTime)
  }
}

/// The range of a lane that a node stores.
struct Lane {
  let name: String
  /// The number of the last bundle.
  let number: Int64
  /// The number of the last pruned bundle.
  let base: Int64

  /// Queries a node's lanes; `nil` if it does not respond, such as when it is down or starting.
  static func all(at node: APIClient) -> [Lane]? {
    guard let response = try? node.get("/v1/lanes") else { return nil }
    return response["lanes"]?.array?.compactMap { lane in
      guard let name = lane["lane"]?.string, let number = lane["number"]?.integer,
        let base = lane["base"]?.integer
      else { return nil }
      return Lane(name: name, number: number, base: base)
    }
  }
}
