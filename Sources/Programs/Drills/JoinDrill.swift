internal import Configuration
internal import Glibc
internal import JSONText
internal import LoadKit
internal import Platform
internal import ProgramKit

/// Has fresh nodes join a cluster that holds much, and compares how soon they are equal.
///
/// ```
/// start ─ load ─ all final ─┬─ ticket ─ fresh node ─ equal? ─ ends ─┬─ verdict
///                           └───── by snapshot, then by replay ─────┘
/// ```
struct JoinDrill: Drill {
  static let help = CommandHelp(
    "drill snapshot-join",
    summary: "Check that a new node joins correctly, and faster, from a snapshot",
    details: """
      Starts a temporary cluster and loads it with the requested number of final
      operations. A new node then joins with a join token and fetches a snapshot; a second
      one replays everything since genesis. Both must reach the cluster's rows, lanes and
      root, and the first must be faster. Exits 1 otherwise. Removes the cluster
      afterwards. A million operations take several minutes and about 1 GB of RAM per
      node. Use a release build.
      """,
    examples: [
      "drill snapshot-join": "four nodes, 500,000 operations",
      "drill snapshot-join --operations 1000000": "about ten minutes",
    ])

  /// One fresh node's way to what the others have.
  private struct Join {
    let way: Bootstrap
    /// The height of the snapshot that it fetched, if it did.
    let snapshotHeight: Int64?
    /// From the start of its process until it had the cluster's lanes, rows and root.
    let milliseconds: Int
    /// Whether it ended when it was told to.
    let hasEndedWell: Bool
  }

  /// Seconds of load between two looks at how much there is.
  private static let loadSeconds = 5
  /// How long all may take to become final, and a fresh node to become equal, in milliseconds.
  private static let timeoutMilliseconds = 3_600_000

  private static let columns: [ReportField<Join>] = [
    ReportField("way", "NEW NODE", .left) {
      FigureValue(.string($0.way.rawValue), "by \($0.way.rawValue)")
    },
    ReportField("milliseconds", "CONVERGED, ms") { .number($0.milliseconds) },
    ReportField("snapshotHeight", "FROM", .left) {
      FigureValue(
        .number($0.snapshotHeight),
        $0.snapshotHeight.map { "a snapshot at height \($0), and later blocks" }
          ?? "every bundle and block")
    },
  ]

  let nodes: Int
  private let operations: Int
  private let clients: Int

  init(_ options: inout OptionReader) {
    nodes = options.nodes(
      "number of nodes, at least 2; the first ten validate", atLeast: 2, default: 4)
    operations = options.integer(
      "operations", "number of operations", in: 1_000...100_000_000, default: 500_000)
    clients = options.clients(atMost: 100, default: 64)
  }

  /// Blocks between two snapshots: few, since batches make large blocks, and about a tenth of all.
  private var snapshotBlocks: Int { min(max(operations / 8_192, 32), 1_024) }
  /// Blocks after which there is a snapshot for sure.
  private var heightMin: UInt64 { 3 * UInt64(snapshotBlocks) }

  func change(_ settings: inout NodeSettings) { settings.limits.snapshotBlocks = snapshotBlocks }

  func run(_ cluster: inout LocalCluster, _ ground: DrillGround) throws -> DrillVerdict {
    var verdict = DrillVerdict()
    try load(cluster, &verdict, ground)
    let joins = try [Bootstrap.snapshot, .replay].map { way in
      ground.console.error("a new node joins by \(way.rawValue)")
      let join = try join(way, cluster, ground)
      verdict.require(
        (join.snapshotHeight != nil) == (way == .snapshot),
        else: way == .snapshot
          ? "no peer sent the new node a snapshot"
          : "a node configured to replay fetched a snapshot")
      verdict.require(
        join.hasEndedWell, else: "the node that joined by \(way.rawValue) did not shut down cleanly"
      )
      return join
    }
    verdict.require(
      joins[0].milliseconds < joins[1].milliseconds,
      else: "the snapshot was not faster than the replay")
    verdict.addTable("joins", joins, Self.columns)
    try cluster.stop(cluster.indices)
    return verdict
  }

  func text(of verdict: DrillVerdict, _ console: Console) -> String {
    (verdict.isPassed ? "PASS\n" : "FAIL\n") + verdict.failures.map { "  \($0)\n" }.joined()
      + verdict.figures.prose(of: ()) + verdict.table.text(console)
  }

  // MARK: What there is to have

  private func load(
    _ cluster: LocalCluster, _ verdict: inout DrillVerdict, _ ground: DrillGround
  ) throws {
    let start = SystemClock.milliseconds
    let endpoints = cluster.endpoints
    let inspection = NodeInspection(endpoints)
    let looks = cluster.probes()
    var answers = try AnswerLoad(endpoints: endpoints, clientCount: clients, bytes: 64)
    while true {
      let held = try inspection.state(0).operations
      let height = FinalityView(asking: looks[0])?.height ?? 0
      ground.console.error("\(held) operations, height \(height)")
      if held >= Int64(operations), height >= heightMin { break }
      // Small blocks, when only their number is wanting.
      let isEnough = held >= Int64(operations)
      try answers.giveFinal(
        seconds: isEnough ? 1 : JoinDrill.loadSeconds, inBatches: !isEnough)
      try ground.signals.pause(milliseconds: 10)
    }
    guard
      let settled = FinalitySettlement.wait(
        endpoints, patience: Self.timeoutMilliseconds)
    else { throw WorkFailure("the nodes did not execute the same blocks") }
    // What they write now would be in the way of the first fresh node, and not of the second.
    try ground.signals.wait(
      for: "the nodes to write their snapshots", milliseconds: Self.timeoutMilliseconds
    ) {
      looks.allSatisfy { FinalityView(asking: $0)?.isWritingSnapshot == false }
    }
    verdict.add("nodes", .number(nodes), "# nodes, ")
    verdict.add("operations", .number(try inspection.state(0).operations), "# operations final ")
    verdict.add("height", .number(settled.views[0].executedHeight), "at height #, ")
    verdict.add("root", .text(settled.views[0].rootText), "root #, ")
    let time = SystemClock.milliseconds - start
    verdict.add(
      "loadMilliseconds", FigureValue(.number(time), "\(time / 1_000)"), "loaded in # s\n")
  }

  // MARK: Joining

  private func join(
    _ way: Bootstrap, _ cluster: LocalCluster, _ ground: DrillGround
  ) throws -> Join {
    let place = Files.resolve("fresh-\(way.rawValue)", in: ground.directory)
    let api = try prepare(way, cluster, in: place)
    let start = SystemClock.milliseconds
    let process = try ground.launcher.start(place)
    do {
      let endpoints = [cluster.file.nodes[0].api, api]
      let check = DrillCheck(endpoints: endpoints)
      let looks = endpoints.map { APIClient(probing: $0, milliseconds: 2_000) }
      try ground.signals.wait(
        for: "the new node to converge", milliseconds: Self.timeoutMilliseconds
      ) {
        guard process.isAlive else { throw WorkFailure("the new node exited; see \(place)") }
        guard check.waitUntilEqual(milliseconds: 0) != nil else { return false }
        let views = looks.compactMap { FinalityView(asking: $0) }
        return views.count == 2 && views[0].agrees(with: views[1])
      }
    } catch {
      process.send(SIGKILL)
      _ = process.waitForEnd(milliseconds: LocalCluster.endMilliseconds)
      throw error
    }
    let time = SystemClock.milliseconds - start
    process.send(SIGTERM)
    let hasEndedWell = process.waitForEnd(milliseconds: LocalCluster.endMilliseconds)
    if !hasEndedWell { process.send(SIGKILL) }
    ground.console.error("it converged after \(time) ms")
    return Join(
      way: way, snapshotHeight: try snapshotHeight(place), milliseconds: time,
      hasEndedWell: hasEndedWell)
  }

  /// Makes the directory of a node with a ticket of the cluster; returns its API.
  private func prepare(
    _ way: Bootstrap, _ cluster: LocalCluster, in place: String
  ) throws -> String {
    let token = try OperatorToken(contentsOf: cluster.file.operatorTokenFile)
    let client = APIClient(
      endpoints: [cluster.file.nodes[0].api], token: token.text, retryPolicy: .faultTolerant)
    let reply = try client.post("/v1/tickets", ["role": "learner"])
    let ticket = try JoinToken(text: reply["ticket"]?.string ?? "")
    try Files.makeDirectory(place, mode: 0o700)
    _ = try NodeKey.create(at: Files.resolve(NodeKey.fileName, in: place))
    let reservation = PortReservation()
    let (api, quic) = (try reservation.reserve(.tcp), try reservation.reserve(.udp))
    guard let apiAddress = NetworkAddress("127.0.0.1:\(api)"),
      let quicAddress = NetworkAddress("127.0.0.1:\(quic)")
    else { preconditionFailure("ports \(api) and \(quic) make no address") }
    var settings = NodeSettings(
      name: "fresh-\(way.rawValue)", transport: quicAddress, api: apiAddress)
    settings.bootstrap = way
    settings.limits.snapshotBlocks = snapshotBlocks
    try NodeConfiguration.write(
      settings, genesis: ticket.genesis, operatorToken: .generate(), joinToken: ticket, in: place)
    return "http://\(apiAddress)"
  }

  /// The height of the snapshot by which a node's log says that it joined.
  private func snapshotHeight(_ place: String) throws -> Int64? {
    let log = try Files.read(Files.resolve(LocalCluster.logName, in: place), limit: 64 << 20)
    let line = String(decoding: log, as: UTF8.self).split(separator: "\n")
      .first { $0.contains("joined by a snapshot") }
    guard let line else { return nil }
    let field = line.split(separator: " ").first { $0.hasPrefix("height=") }
    return field.flatMap { Int64($0.dropFirst("height=".count).filter(\.isNumber)) }
  }
}
