internal import Configuration
internal import JSONText
internal import LoadKit
internal import ProgramKit
internal import StorageThreads

/// What a drill of restoring does.
struct RestoreDrillPlan {
  /// Nodes of the cluster, before and after.
  let nodes: Int
  /// Megabytes of lanes that each node holds in the end.
  let megabytes: Int
  /// Clients that load it at once.
  let clients: Int
  /// Seconds that may pass from the loss until a write is final again.
  let objectiveSeconds: Int
}

/// Loses every node of a cluster, and makes another one of the archives.
///
/// ```
/// start ─ load ─┬─ full archive ─┬─ increment ─ kill all ─ remove all ─┐
///               └── more load ───┘                                     │
///   stop ─ read back ─ same root? ─ final answer ─ start ─ plan ─ verify ┘
/// ```
struct RestoreDrill: Drill {
  static let name = "restore"

  /// How long one step may take, in milliseconds.
  private static let patienceMilliseconds = 3_600_000
  /// Seconds of load between two looks at how much there is.
  private static let loadSeconds = 5
  /// Bytes of each answer's text.
  private static let answerBytes = 1_000
  /// Clients that ask questions, each of which is remembered.
  private static let askers = 4

  let plan: RestoreDrillPlan

  var nodes: Int { plan.nodes }

  func run(_ cluster: inout LocalCluster, _ ground: DrillGround) throws -> RestoreVerdict {
    var verdict = RestoreVerdict(plan)
    let archives = Files.resolve("archives", in: ground.directory)
    let endpoints = cluster.file.nodes.map(\.api)
    let agent = try RestoredAgent(endpoints)
    let books = Monitor(FinalityDrillBooks())
    let clients = try FinalClients(RestoreDrill.askers, endpoints, books)
    do {
      try load(cluster, archives, &verdict, ground)
      let height = goal(books, cluster, &verdict)
      // The last block may be final through the next one, and is in an archive with that.
      try ground.signals.wait(
        for: "an archive up to height \(height)", milliseconds: RestoreDrill.patienceMilliseconds
      ) {
        let made = try archive(cluster.file.nodes[0], to: archives, isFull: false)
        if let made { verdict.archives.append(made) }
        return verdict.archives.last.map { $0.height >= height } ?? false
      }
    } catch {
      clients.end()
      throw error
    }
    for index in cluster.indices { try cluster.kill(index) }
    let lost = MonotonicClock.milliseconds
    clients.end()
    for node in cluster.file.nodes { try Files.removeTree(node.dir) }
    ground.console.error("all nodes are killed, and their directories are gone")
    verdict.steps.append(
      try step("archives checked") { try command(["backup", "verify", archives], ground) })
    let place = Files.resolve("restored", in: ground.directory)
    verdict.steps.append(
      try step("founders made") { try command(founders(of: archives, in: place), ground) })
    try restart(place, agent, since: lost, &verdict, ground)
    return verdict
  }

  // MARK: What there is to lose

  /// Loads the cluster, the last time while a node makes its first archive.
  private func load(
    _ cluster: LocalCluster, _ archives: String, _ verdict: inout RestoreVerdict,
    _ ground: DrillGround
  ) throws {
    let node = cluster.file.nodes[0]
    var answers = try AnswerLoad(
      endpoints: cluster.file.nodes.map(\.api), processes: [], clientCount: plan.clients,
      bytes: RestoreDrill.answerBytes)
    while true {
      let bytes = RestoreDrill.laneBytes(of: node)
      ground.console.error("\(bytes / 1_000_000) MB of lanes")
      if bytes >= plan.megabytes * 1_000_000 { break }
      try answers.giveFinal(seconds: RestoreDrill.loadSeconds, inBatches: true)
      try ground.signals.pause(milliseconds: 10)
    }
    ground.console.error("a node makes an archive while clients write")
    let full = Computation { try archive(node, to: archives, isFull: true) }
    try answers.giveFinal(seconds: RestoreDrill.loadSeconds, inBatches: true)
    if let full = try full.value() { verdict.archives.append(full) }
    verdict.laneBytes = RestoreDrill.laneBytes(of: node)
    verdict.answers = try RestoreDrill.answerCount(at: node.api)
  }

  /// Bytes of the database with the lanes, its log included.
  private static func laneBytes(of node: ClusterFile.Node) -> Int {
    let database = Files.resolve("data/main/log.db", in: node.dir)
    return Files.size(of: database) + Files.size(of: "\(database)-wal")
  }

  /// Answers to all questions, as a node lists them.
  private static func answerCount(at endpoint: String) throws -> Int64 {
    var count: Int64 = 0
    try APIClient(endpoints: [endpoint]).forEachPage(of: "questions", at: "/v1/questions") { page in
      count += page.reduce(0) { $0 + ($1["answers"]?.integer ?? 0) }
      return true
    }
    return count
  }

  /// Notes the questions that are final now; the height that has them.
  private func goal(
    _ books: Monitor<FinalityDrillBooks>, _ cluster: LocalCluster, _ verdict: inout RestoreVerdict
  ) -> UInt64 {
    verdict.questions = books.value.confirmed.map(\.id)
    let looks = cluster.file.nodes.map { APIClient(lookingAt: $0.api, milliseconds: 2_000) }
    return looks.compactMap { FinalityView(asking: $0)?.executedHeight }.max() ?? 0
  }

  /// Has a node make an archive; `nil` when nothing is new.
  private func archive(
    _ node: ClusterFile.Node, to archives: String, isFull: Bool
  ) throws -> RestoreVerdict.Archive? {
    let start = MonotonicClock.milliseconds
    let answer = try NodeOrders.send(
      NodeOrders.backup(to: archives, isFull: isFull, recipients: []), toNodeIn: node.dir,
      patience: RestoreDrill.patienceMilliseconds)
    guard let bytes = answer["bytes"]?.integer, let height = answer["height"]?.integer else {
      return nil
    }
    return RestoreVerdict.Archive(
      isFull: answer["full"]?.bool ?? false, height: height, bytes: bytes,
      milliseconds: MonotonicClock.milliseconds - start)
  }

  // MARK: What is made of it

  /// What makes as many founders as there were, each with an address of its own.
  private func founders(of archives: String, in place: String) throws -> [String] {
    let reservation = PortReservation()
    let (api, quic) = (try reservation.reserve(.tcp), try reservation.reserve(.udp))
    return ["cluster", "plan"] + (1...plan.nodes).map { "127.0.0.\($0)" }
      + [
        "--port", "\(quic)", "--api-port", "\(api)", "--dir", place, "--cluster", "restored",
        "--from", archives,
      ]
  }

  /// Starts the new founders, and compares them with what was lost.
  private func restart(
    _ place: String, _ agent: RestoredAgent, since lost: Int, _ verdict: inout RestoreVerdict,
    _ ground: DrillGround
  ) throws {
    var cluster = try LocalCluster(opening: place, launcher: ground.launcher)
    do {
      let endpoints = cluster.file.nodes.map(\.api)
      verdict.steps.append(
        try step("nodes ready") {
          try cluster.start(cluster.indices)
          try cluster.waitUntilReady(
            cluster.indices, withQuorum: true, milliseconds: RestoreDrill.patienceMilliseconds)
        })
      verdict.steps.append(try step("an answer final") { try agent.answer(at: endpoints) })
      verdict.restoredMilliseconds = MonotonicClock.milliseconds - lost
      ground.console.error(
        "an answer is final \(verdict.restoredMilliseconds ?? 0) ms after the loss")
      verdict.settlement = FinalitySettlement.wait(
        endpoints, patience: DrillCheck.patienceMilliseconds)
      verdict.missing = try DrillCheck(endpoints: endpoints).missing(questions: verdict.questions)
      // The one that was given since.
      verdict.restoredAnswers = try endpoints.map { try RestoreDrill.answerCount(at: $0) - 1 }
      verdict.ending = try DrillEnding(stopping: cluster)
    } catch {
      for index in cluster.running { try cluster.kill(index) }
      throw error
    }
  }

  private func step(_ name: String, _ body: () throws -> Void) throws -> RestoreVerdict.Step {
    let start = MonotonicClock.milliseconds
    try body()
    return RestoreVerdict.Step(name: name, milliseconds: MonotonicClock.milliseconds - start)
  }
}
