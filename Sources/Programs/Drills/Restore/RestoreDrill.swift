internal import ControlCore
internal import Configuration
internal import JSONText
internal import LoadKit
internal import Platform
internal import ProgramKit

/// A drill that destroys every node of a cluster, and restores a new cluster from the archives.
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
  static let help = CommandHelp(
    "drill restore", summary: "Destroy a cluster, restore it from backups and check for data loss",
    details: """
      Starts a temporary cluster, loads it, and creates backups while clients write. It
      then kills every node and deletes its directory, including the keys. Next it
      verifies the backups, creates nodes with new keys and addresses from them (cluster
      plan --from) and starts those. Every write that was final when the last backup was
      requested must be present on all nodes, and an agent must be able to finalize an
      answer with its old token. Every node must read and recall all memories except the
      erased ones, and a backup of the restored cluster must contain them again. Exits 1
      if a check fails or recovery takes longer than --objective. Removes the cluster
      afterwards. Use a release build.
      """,
    examples: [
      "drill restore": "four nodes, 20 MB",
      "drill restore --megabytes 1000": "a long run that needs 10 GB of disk",
    ])

  private typealias Archive = DrillBackups.Archive
  /// One timed step between the loss and the first final write.
  private typealias Step = (name: String, milliseconds: Int)

  /// The cluster that was destroyed.
  private struct Loss {
    let atMilliseconds: Int
    /// The questions and the number of answers that were final when the last backup was requested.
    let questions: [ScenarioLog.LaneWrite]
    let answers: Int64
    let agent: RestoredAgent
    let memories: RestoredMemories
  }

  /// The timeout for one step.
  private static let timeoutMilliseconds = 3_600_000
  /// The duration of the load between two size checks.
  private static let loadSeconds = 5
  /// Bytes of each answer's text.
  private static let answerBytes = 1_000
  /// The number of clients that ask questions, all of which are recorded for read-back.
  private static let askers = 4

  private static let steps: [ReportField<Step>] = [
    ReportField("step", "STEP", .left) { .text($0.name) },
    ReportField("milliseconds", "MS") { .number($0.milliseconds) },
  ]

  private static let archives: [ReportField<Archive>] = [
    ReportField("full") { .bool($0.isFull) }, ReportField("height") { .number($0.height) },
    ReportField("bytes") { .number($0.bytes) },
    ReportField("milliseconds") { .number($0.milliseconds) },
  ]

  let nodes: Int
  private let megabytes: Int
  private let clients: Int
  private let objectiveSeconds: Int
  private let environment: SwarmEnvironment?

  init(_ options: inout OptionReader) {
    nodes = options.nodes("number of nodes, at least 1; the first ten validate", default: 4)
    megabytes = options.integer(
      "megabytes", "megabytes of lanes per node", in: 1...1_000_000, default: 20, placeholder: "MB")
    clients = options.clients("how many clients load it at once", atMost: 100, default: 16)
    let option = Option.value(
      "environment", "E", choices: SwarmEnvironment.allCases.map { "\($0)" },
      "restore one swarm, against this environment's objective")
    environment =
      options.value(option) { text in SwarmEnvironment.allCases.first { "\($0)" == text } } ?? nil
    objectiveSeconds = options.integer(
      "objective", "recovery time objective: seconds until a final write", in: 1...1_000_000,
      default: Int(environment?.recoverySeconds ?? 900), placeholder: "S")
  }

  func configure(_ settings: inout NodeSettings) {
    if environment != nil, settings.name == "node-1" {
      settings.backup = BackupSettings(directory: "backups")
    }
  }

  func run(_ cluster: inout LocalCluster, _ context: DrillContext) throws -> DrillVerdict {
    if let environment {
      return try SwarmRestoreDrill(
        environment: environment, megabytes: megabytes, clients: clients,
        objectiveSeconds: objectiveSeconds
      ).run(cluster, context)
    }
    var verdict = DrillVerdict()
    let backups = DrillBackups(context)
    let loss = try fillAndDestroy(cluster, backups, &verdict, context)
    let directory = Files.resolve("restored", in: context.directory)
    var memoryCount: Int64 = 0
    var steps = [
      try step("backups verified") { memoryCount = try backups.verify() },
      try step("initial members created") { try backups.restore(nodes: nodes, in: directory) },
    ]
    var restored = try LocalCluster(opening: directory, launcher: context.launcher)
    do {
      steps += [
        try step("nodes ready") {
          try restored.start(restored.indices)
          try restored.waitUntilReady(
            restored.indices, withQuorum: true, milliseconds: Self.timeoutMilliseconds)
        }, try step("first final answer") { try loss.agent.answer(at: restored.endpoints) },
      ]
      let time = SystemClock.milliseconds - loss.atMilliseconds
      context.console.error("an answer became final \(time) ms after the loss")
      verdict.addTable("steps", steps, Self.steps)
      verdict.add("restoredMilliseconds", .number(time), "from the loss to a final write, ms")
      verdict.add("objectiveMilliseconds", .number(objectiveSeconds * 1_000), "objective, ms")
      try compare(restored, with: loss, verifiedMemories: memoryCount, &verdict, context)
      verdict.require(
        time / 1_000 < objectiveSeconds,
        else: "the restore took \(time / 1_000) s; the limit is \(objectiveSeconds) s")
      try verdict.addShutdown(of: restored)
    } catch {
      try restored.killAll()
      throw error
    }
    return verdict
  }

  // MARK: Before the loss

  private func fillAndDestroy(
    _ cluster: LocalCluster, _ backups: DrillBackups, _ verdict: inout DrillVerdict,
    _ context: DrillContext
  ) throws -> Loss {
    let (endpoints, node) = (cluster.endpoints, cluster.file.nodes[0])
    let agent = try RestoredAgent(endpoints)
    var memories = try RestoredMemories(endpoints)
    try memories.write(at: endpoints)
    let writers = try DrillLoad(agents: Self.askers, cluster)
    defer { writers.threads.stop() }
    writers.startAskers(Self.askers)
    let fullBackup = try load(cluster, backups.directory, context)
    verdict.add("nodes", .number(nodes))
    verdict.add("laneBytes", .number(Self.laneBytes(of: node)), "lanes per node, bytes")
    let answers = try Self.answerCount(at: node.api)
    try memories.erase(at: endpoints)
    try memories.write(at: endpoints)
    let questions = writers.acknowledged
    let archives = try backups.create(
      at: node, through: Self.executedHeight(of: cluster), after: fullBackup)
    try cluster.killAll()
    let lostAt = SystemClock.milliseconds
    writers.threads.stop()
    for node in cluster.file.nodes { try Files.removeTree(node.dir) }
    context.console.error("killed all nodes and deleted their directories")
    verdict.add("archives", .rows(Self.archives, archives))
    verdict.add("archiveBytes", .number(archives.map(\.bytes).reduce(0, +)), "backups, bytes")
    verdict.add(
      "fullMilliseconds", .number(archives.first?.milliseconds), "full backup under load, ms")
    verdict.add(
      "incrementMilliseconds", .number(archives.last?.milliseconds),
      "incremental backup under load, ms")
    return Loss(
      atMilliseconds: lostAt, questions: questions, answers: answers, agent: agent,
      memories: memories
    )
  }

  /// Loads the cluster, and continues while a node creates its first archive.
  private func load(
    _ cluster: LocalCluster, _ archives: String, _ context: DrillContext
  ) throws -> [Archive] {
    let node = cluster.file.nodes[0]
    var answers = try AnswerLoad(
      endpoints: cluster.endpoints, clientCount: clients,
      bytes: RestoreDrill.answerBytes)
    while true {
      let bytes = RestoreDrill.laneBytes(of: node)
      context.console.error("\(bytes / 1_000_000) MB of lanes")
      if bytes >= megabytes * 1_000_000 { break }
      try answers.submitFinal(seconds: RestoreDrill.loadSeconds, inBatches: true)
      try context.signals.pause(milliseconds: 10)
    }
    context.console.error("creating a backup while clients write")
    let fullBackup = Computation { try DrillBackups.create(at: node, in: archives, isFull: true) }
    try answers.submitFinal(seconds: RestoreDrill.loadSeconds, inBatches: true)
    return try fullBackup.value().map { [$0] } ?? []
  }

  /// Returns the size of the lane database, including its WAL.
  private static func laneBytes(of node: ClusterFile.Node) -> Int {
    let database = Files.resolve("data/main/log.db", in: node.dir)
    return Int(Files.byteCount(of: database)) + Int(Files.byteCount(of: "\(database)-wal"))
  }

  /// Returns the total number of answers that a node lists.
  private static func answerCount(at endpoint: String) throws -> Int64 {
    var count: Int64 = 0
    let client = APIClient(endpoints: [endpoint]).workingLocally()
    try client.forEachPage(of: "questions", at: "/v1/questions") { page in
      count += page.reduce(0) { $0 + ($1["answers"]?.integer ?? 0) }
      return true
    }
    return count
  }

  private static func executedHeight(of cluster: LocalCluster) -> UInt64 {
    cluster.probes().compactMap { FinalityView(querying: $0)?.executedHeight }.max() ?? 0
  }

  // MARK: After the loss

  /// Reads everything at every restored node, adds memories, and backs them up again.
  private func compare(
    _ cluster: LocalCluster, with loss: Loss, verifiedMemories: Int64,
    _ verdict: inout DrillVerdict,
    _ context: DrillContext
  ) throws {
    let endpoints = cluster.endpoints
    let view = try verdict.requireSettlement(of: cluster, context)
    let target = try DrillTarget(cluster, allowsPlainConnections: true)
    let missing = try target.missing(loss.questions, at: target.founders)
    verdict.require(noneMissing: missing)
    for (node, endpoint) in zip(1..., endpoints) {
      // Exclude the answer submitted after the restore.
      let count = try Self.answerCount(at: endpoint) - 1
      verdict.require(
        count == loss.answers, else: "node \(node) has \(count) of \(loss.answers) answers")
    }
    var memories = loss.memories
    try memories.write(at: endpoints)
    let faults = try zip(1..., endpoints).flatMap { node, endpoint in
      try memories.faults(at: endpoint).map { "node \(node) \($0)" }
    }
    verdict.failures += faults
    verdict.require(
      verifiedMemories == loss.memories.count,
      else: "the backup has \(verifiedMemories) of \(loss.memories.count) memories")
    let backedUpCount = try backUpAgain(cluster, context)
    verdict.require(
      backedUpCount == memories.count,
      else: "a backup of the restored cluster has \(backedUpCount) of \(memories.count) memories")
    verdict.add("questions", .number(loss.questions.count), "final questions before the loss")
    verdict.add("answers", .number(loss.answers), "final answers before the loss")
    verdict.add("memories", .number(loss.memories.count), "final memories before the loss")
    verdict.add("memoryFaults", .faults(faults.count), "memories read or recalled incorrectly")
    verdict.add("lost", .faults(missing.joined().count), "lost")
    verdict.add(
      "executedRoot", .text(view?.rootText, none: "differs"),
      "root on every node")
  }

  /// Returns the number of memories in a backup of the restored cluster.
  private func backUpAgain(_ cluster: LocalCluster, _ context: DrillContext) throws -> Int64 {
    let height = Self.executedHeight(of: cluster)
    let writers = try DrillLoad(agents: 1, cluster)
    defer { writers.threads.stop() }
    writers.startAskers(1)
    let backups = DrillBackups(context, named: "archives-of-restored")
    _ = try backups.create(at: try cluster.node(nodes), through: height)
    return try backups.verify()
  }

  private func step(_ name: String, _ body: () throws -> Void) throws -> Step {
    let start = SystemClock.milliseconds
    try body()
    return (name, SystemClock.milliseconds - start)
  }
}
