internal import Configuration
internal import JSONText
internal import Platform
internal import ProgramKit

/// Has nodes let go of their history while clients write, and one come back that missed it.
///
/// ```
/// start ─ load ─ all let go ─ kill one ─ what it lacks is gone ─ start it ─ joined again ─┐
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

  /// The bundles that a node holds, and all that were written.
  private typealias Held = (node: Int, held: Int64, written: Int64)

  /// Blocks between two snapshots: few, so that there is one soon.
  private static let snapshotBlocks = 32
  private static let columns: [ReportField<Held>] = [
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

  func change(_ settings: inout NodeSettings) {
    settings.limits.snapshotBlocks = HistoryDrill.snapshotBlocks
    settings.historySeconds = historySeconds
    settings.absenceSeconds = absenceSeconds
  }

  func run(_ cluster: inout LocalCluster, _ ground: DrillGround) throws -> DrillVerdict {
    let looks = cluster.probes()
    let writers = try FinalWriters(clients, cluster.endpoints)
    defer { writers.threads.stop() }
    ground.console.error("\(nodes) nodes retain \(historySeconds) s of history")
    var held: [Held] = []
    try ground.signals.wait(
      for: "every node to delete some history", milliseconds: timeoutMilliseconds
    ) {
      held = zip(1..., looks.compactMap(Lane.all)).map { node, lanes in
        let written = lanes.map(\.number).reduce(0, +)
        return (node, written - lanes.map(\.base).reduce(0, +), written)
      }
      return held.count == looks.count && held.allSatisfy { $0.held < $0.written }
    }
    let (away, back) = try leaveAndReturn(nodes, looks, &cluster, ground)
    var verdict = DrillVerdict()
    verdict.addTable("nodes", held, Self.columns)
    writers.finish(&verdict)
    verdict.add(
      "awayMilliseconds", .number(away),
      "node \(nodes) down until its missed history was deleted, ms")
    verdict.add("returnMilliseconds", .number(back), "rejoined from a snapshot and caught up, ms")
    try writers.judge(&verdict, cluster, ground, timeout: timeoutMilliseconds)
    return verdict
  }

  /// Kills a node, waits until the others have let go of what it lacks, and brings it back.
  private func leaveAndReturn(
    _ index: Int, _ looks: [APIClient], _ cluster: inout LocalCluster, _ ground: DrillGround
  ) throws -> (awayMilliseconds: Int, returnMilliseconds: Int) {
    let own = looks[index - 1]
    let others = looks.indices.filter { $0 != index - 1 }.map { looks[$0] }
    try cluster.kill(index)
    let killed = SystemClock.milliseconds
    ground.console.error(
      "node \(index) is down; waiting until the others delete the history that it missed")
    func wait(_ what: String, until condition: () -> Bool) throws {
      try ground.signals.wait(for: what, milliseconds: timeoutMilliseconds, until: condition)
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
    let started = SystemClock.milliseconds
    try cluster.start([index])
    try wait("node \(index) to rejoin from a snapshot") {
      FinalityView(asking: own).map { $0.joinedHeight > 0 } ?? false
    }
    let goal = FinalityView(asking: others[0])?.executedHeight ?? 0
    try wait("node \(index) to execute height \(goal)") {
      FinalityView(asking: own).map { $0.executedHeight >= goal } ?? false
    }
    let back = SystemClock.milliseconds - started
    ground.console.error("it caught up after \(back) ms")
    return (started - killed, back)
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
