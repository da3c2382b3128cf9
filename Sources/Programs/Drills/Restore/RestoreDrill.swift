internal import Configuration
internal import JSONText
internal import LoadKit
internal import Platform
internal import ProgramKit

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
///
/// Memories are written before each archive, and some of the first are erased before the second.
/// The restored cluster is backed up again, and that backup must have them all.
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
    let backups = DrillBackups(ground)
    try backups.setRecipient(cluster)
    let endpoints = cluster.file.nodes.map(\.api)
    let agent = try RestoredAgent(endpoints)
    var memories = try RestoredMemories(endpoints)
    try memories.write(at: endpoints)
    let books = Monitor(FinalityDrillBooks())
    let clients = try FinalClients(RestoreDrill.askers, endpoints, books)
    do {
      try load(cluster, backups.directory, &verdict, ground)
      try memories.erase(at: endpoints)
      try memories.write(at: endpoints)
      verdict.memories = memories.count
      let height = goal(books, cluster, &verdict)
      verdict.archives = try backups.create(
        at: cluster.file.nodes[0], through: height, after: verdict.archives)
    } catch {
      clients.end()
      throw error
    }
    for index in cluster.indices { try cluster.kill(index) }
    let lost = MonotonicClock.milliseconds
    clients.end()
    for node in cluster.file.nodes { try Files.removeTree(node.dir) }
    ground.console.error("killed all nodes and deleted their directories")
    var verified: Int64 = 0
    verdict.steps.append(
      try step("backups verified") { verified = try backups.verify() })
    verdict.verifiedMemories = verified
    let place = Files.resolve("restored", in: ground.directory)
    verdict.steps.append(
      try step("initial members created") { try backups.restore(nodes: plan.nodes, in: place) })
    try restart(place, agent, &memories, since: lost, &verdict, ground)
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
    ground.console.error("creating a backup while clients write")
    let full = Computation { try DrillBackups.create(at: node, in: archives, isFull: true) }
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
    return RestoreDrill.executedHeight(of: cluster)
  }

  private static func executedHeight(of cluster: LocalCluster) -> UInt64 {
    let looks = cluster.file.nodes.map { APIClient(lookingAt: $0.api, milliseconds: 2_000) }
    return looks.compactMap { FinalityView(asking: $0)?.executedHeight }.max() ?? 0
  }

  // MARK: What is made of it

  /// Starts the new founders, and compares them with what was lost.
  private func restart(
    _ place: String, _ agent: RestoredAgent, _ memories: inout RestoredMemories, since lost: Int,
    _ verdict: inout RestoreVerdict, _ ground: DrillGround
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
      verdict.steps.append(try step("first final answer") { try agent.answer(at: endpoints) })
      verdict.restoredMilliseconds = MonotonicClock.milliseconds - lost
      ground.console.error(
        "an answer became final \(verdict.restoredMilliseconds ?? 0) ms after the loss")
      verdict.settlement = FinalitySettlement.wait(
        endpoints, patience: DrillCheck.patienceMilliseconds)
      verdict.missing = try DrillCheck(endpoints: endpoints).missing(questions: verdict.questions)
      // The one that was given since.
      verdict.restoredAnswers = try endpoints.map { try RestoreDrill.answerCount(at: $0) - 1 }
      try check(&memories, in: cluster, &verdict, ground)
      verdict.ending = try DrillEnding(stopping: cluster)
    } catch {
      for index in cluster.running { try cluster.kill(index) }
      throw error
    }
  }

  /// Reads and recalls the memories at every restored node, adds some, and backs them up again.
  private func check(
    _ memories: inout RestoredMemories, in cluster: LocalCluster, _ verdict: inout RestoreVerdict,
    _ ground: DrillGround
  ) throws {
    let endpoints = cluster.file.nodes.map(\.api)
    try memories.write(at: endpoints)
    verdict.memoryFaults = try endpoints.map(memories.faults)
    let height = RestoreDrill.executedHeight(of: cluster)
    let clients = try FinalClients(1, endpoints, Monitor(FinalityDrillBooks()))
    defer { clients.end() }
    let backups = DrillBackups(ground, named: "archives-of-restored")
    _ = try backups.create(at: try cluster.node(plan.nodes), through: height)
    verdict.secondBackup = (memories: memories.count, verified: try backups.verify())
  }

  private func step(_ name: String, _ body: () throws -> Void) throws -> RestoreVerdict.Step {
    let start = MonotonicClock.milliseconds
    try body()
    return RestoreVerdict.Step(name: name, milliseconds: MonotonicClock.milliseconds - start)
  }
}
