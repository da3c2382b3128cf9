internal import Configuration
internal import Glibc
internal import JSONText
internal import LoadKit
internal import Platform
internal import ProgramKit

/// A drill that joins new nodes to a cluster with much data, and compares their catch-up times.
///
/// ```
/// start ─ load ─ all final ─┬─ token ── fresh node ─ equal? ─ stop ─┬─ verdict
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

  /// The result of one new node's join.
  private struct Join {
    let method: Bootstrap
    /// The height of the snapshot that it fetched, if it did.
    let snapshotHeight: Int64?
    /// The time from process start until the node had the cluster's lanes, rows and root.
    let milliseconds: Int
    /// Whether the node exited after SIGTERM.
    let exitedCleanly: Bool
  }

  /// The duration of the load between two checks of the operation count.
  private static let loadSeconds = 5
  /// The timeout for all writes to become final, and for a new node to converge.
  private static let timeoutMilliseconds = 3_600_000

  private static let columns: [ReportField<Join>] = [
    ReportField("way", "NEW NODE", .left) {
      ReportValue(.string($0.method.rawValue), "by \($0.method.rawValue)")
    },
    ReportField("milliseconds", "CONVERGED, ms") { .number($0.milliseconds) },
    ReportField("snapshotHeight", "FROM", .left) {
      ReportValue(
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

  /// The snapshot interval: about a tenth of all blocks, which are few because batches make them
  /// large.
  private var snapshotBlocks: Int { min(max(operations / 8_192, 32), 1_024) }
  /// The height by which a snapshot is guaranteed to exist.
  private var heightMin: UInt64 { 3 * UInt64(snapshotBlocks) }

  func configure(_ settings: inout NodeSettings) { settings.limits.snapshotBlocks = snapshotBlocks }

  func run(_ cluster: inout LocalCluster, _ context: DrillContext) throws -> DrillVerdict {
    var verdict = DrillVerdict()
    try load(cluster, &verdict, context)
    let joins = try [Bootstrap.snapshot, .replay].map { method in
      context.console.error("a new node joins by \(method.rawValue)")
      let join = try join(method, cluster, context)
      verdict.require(
        (join.snapshotHeight != nil) == (method == .snapshot),
        else: method == .snapshot
          ? "no peer sent the new node a snapshot"
          : "a node configured to replay fetched a snapshot")
      verdict.require(
        join.exitedCleanly,
        else: "the node that joined by \(method.rawValue) did not shut down cleanly"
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
      + verdict.metrics.prose(of: ()) + verdict.table.text(console)
  }

  // MARK: Load

  private func load(
    _ cluster: LocalCluster, _ verdict: inout DrillVerdict, _ context: DrillContext
  ) throws {
    let start = SystemClock.milliseconds
    let endpoints = cluster.endpoints
    let inspection = NodeInspection(endpoints)
    let probes = cluster.probes()
    var answers = try AnswerLoad(endpoints: endpoints, clientCount: clients, bytes: 64)
    while true {
      let count = try inspection.state(0).operations
      let height = FinalityView(querying: probes[0])?.height ?? 0
      context.console.error("\(count) operations, height \(height)")
      if count >= Int64(operations), height >= heightMin { break }
      // Use small blocks once only the height is still too low.
      let isEnough = count >= Int64(operations)
      try answers.submitFinal(
        seconds: isEnough ? 1 : JoinDrill.loadSeconds, inBatches: !isEnough)
      try context.signals.pause(milliseconds: 10)
    }
    guard
      let settlement = FinalitySettlement.wait(
        endpoints, timeoutMilliseconds: Self.timeoutMilliseconds)
    else { throw WorkFailure("the nodes did not execute the same blocks") }
    // Snapshots in progress would slow down the first new node but not the second.
    try context.signals.wait(
      for: "the nodes to write their snapshots", milliseconds: Self.timeoutMilliseconds
    ) {
      probes.allSatisfy { probe in
        guard let view = FinalityView(querying: probe) else { return false }
        return !view.isWritingSnapshot
      }
    }
    verdict.add("nodes", .number(nodes), "# nodes, ")
    verdict.add("operations", .number(try inspection.state(0).operations), "# operations final ")
    verdict.add("height", .number(settlement.views[0].executedHeight), "at height #, ")
    verdict.add("root", .text(settlement.views[0].rootText), "root #, ")
    let time = SystemClock.milliseconds - start
    verdict.add(
      "loadMilliseconds", ReportValue(.number(time), "\(time / 1_000)"), "loaded in # s\n")
  }

  // MARK: Joining

  private func join(
    _ method: Bootstrap, _ cluster: LocalCluster, _ context: DrillContext
  ) throws -> Join {
    let directory = Files.resolve("fresh-\(method.rawValue)", in: context.directory)
    let api = try prepare(method, cluster, in: directory)
    let start = SystemClock.milliseconds
    let process = try context.launcher.start(directory)
    do {
      let endpoints = [cluster.file.nodes[0].api, api]
      let check = DrillCheck(endpoints: endpoints)
      let probes = endpoints.map { APIClient(probing: $0, milliseconds: 2_000) }
      try context.signals.wait(
        for: "the new node to converge", milliseconds: Self.timeoutMilliseconds
      ) {
        guard process.isAlive else { throw WorkFailure("the new node exited; see \(directory)") }
        guard check.waitUntilEqual(milliseconds: 0) != nil else { return false }
        let views = probes.compactMap { FinalityView(querying: $0) }
        return views.count == 2 && views[0].agrees(with: views[1])
      }
    } catch {
      process.send(SIGKILL)
      _ = process.waitForExit(milliseconds: LocalCluster.shutdownMilliseconds)
      throw error
    }
    let time = SystemClock.milliseconds - start
    process.send(SIGTERM)
    let exitedCleanly = process.waitForExit(milliseconds: LocalCluster.shutdownMilliseconds)
    if !exitedCleanly { process.send(SIGKILL) }
    context.console.error("it converged after \(time) ms")
    return Join(
      method: method, snapshotHeight: try snapshotHeight(directory), milliseconds: time,
      exitedCleanly: exitedCleanly)
  }

  /// Creates a node directory with a join token for the cluster, and returns the node's API URL.
  private func prepare(
    _ method: Bootstrap, _ cluster: LocalCluster, in directory: String
  ) throws -> String {
    let token = try OperatorToken(contentsOf: cluster.file.operatorTokenFile)
    let client = APIClient(
      endpoints: [cluster.file.nodes[0].api], token: token.text, retryPolicy: .faultTolerant)
    let reply = try client.post("/v1/tickets", ["role": "learner"])
    let joinToken = try JoinToken(text: reply["ticket"]?.string ?? "")
    try Files.makeDirectory(directory, mode: 0o700)
    _ = try NodeKey.create(at: Files.resolve(NodeKey.fileName, in: directory))
    let reservation = PortReservation()
    let (api, quic) = (try reservation.reserve(.tcp), try reservation.reserve(.udp))
    guard let apiAddress = NetworkAddress("127.0.0.1:\(api)"),
      let quicAddress = NetworkAddress("127.0.0.1:\(quic)")
    else { preconditionFailure("ports \(api) and \(quic) are invalid") }
    var settings = NodeSettings(
      name: "fresh-\(method.rawValue)", transport: quicAddress, api: apiAddress)
    settings.bootstrap = method
    settings.limits.snapshotBlocks = snapshotBlocks
    try NodeConfiguration.write(
      settings, genesis: joinToken.genesis, operatorToken: .generate(), joinToken: joinToken,
      in: directory)
    return "http://\(apiAddress)"
  }

  /// Returns the height of the snapshot from which a node joined, according to its log.
  private func snapshotHeight(_ directory: String) throws -> Int64? {
    let log = try Files.read(Files.resolve(LocalCluster.logName, in: directory), limit: 64 << 20)
    let line = String(decoding: log, as: UTF8.self).split(separator: "\n")
      .first { $0.contains("joined by a snapshot") }
    guard let line else { return nil }
    let field = line.split(separator: " ").first { $0.hasPrefix("height=") }
    return field.flatMap { Int64($0.dropFirst("height=".count).filter(\.isNumber)) }
  }
}
