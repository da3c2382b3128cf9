internal import AnswerCore
internal import Configuration
internal import Database
internal import Glibc
internal import LoadKit
internal import Platform
internal import Primitives
internal import ProgramKit
internal import Records

/// The part of `bench finality` that counts all the work that a write causes, also after its reply.
struct LifecycleBench: Sendable {
  /// The cost of one load.
  struct Cost: Sendable {
    let name: String
    let count: Int
    let seconds: Double
    /// The CPU time per operation and node.
    let microseconds: Double
    /// The bytes that a node wrote per operation; `dirtiedBytes` counts the page cache bytes that
    /// it dirtied.
    let writtenBytes: Double
    let dirtiedBytes: Double
    /// The mean anonymous memory of a node afterwards.
    var heapBytes = 0
    /// The snapshots that the first node finished meanwhile.
    var snapshots: UInt64 = 0
  }

  /// The point up to which work counts.
  private enum End {
    /// Everything is final: enough for a load that spans many flushes.
    case final
    /// Buffered rows and a snapshot in progress are written, too.
    case flushed
    /// Like `flushed`, after first waiting for closed questions to end.
    case quiescent
  }

  static let columns: [ReportField<Cost>] = [
    ReportField("load", "LOAD", .left) { .text($0.name) },
    ReportField("operations", "COUNT") { .number($0.count) },
    ReportField("operationsPerSecond", "PER SECOND") { .decimal(Double($0.count) / $0.seconds, 0) },
    ReportField("microsecondsPerOperationAndNode", "CPU µS/NODE") { .decimal($0.microseconds, 1) },
    ReportField("bytesPerOperationAndNode", "WRITTEN B") { .decimal($0.writtenBytes, 0) },
    ReportField("dirtiedBytesPerOperationAndNode", "DIRTIED B") { .decimal($0.dirtiedBytes, 0) },
    ReportField("heapMegabytes", "HEAP MB") { .number($0.heapBytes / 1_000_000) },
    ReportField("snapshots", "SNAPSHOTS") { .number($0.snapshots) },
  ]

  private static let nodeCount = 4
  /// Large blocks are infrequent, so with the default interval a run would include no snapshot.
  private static let snapshotBlocks = 128

  let settings: AnswerSettings
  /// The answers that the ledger holds before the measurement.
  let history: Int

  /// Measures single questions: isolated ones on four nodes, and 24 at a time on three.
  func measureQuestions(_ context: BenchContext) throws -> [Cost] {
    let isolated = try context.withCluster(of: LifecycleBench.nodeCount) { cluster in
      let load = try LifecycleLoad(cluster, settings)
      return try measure("lone final question", cluster, context.console) {
        for _ in 0..<10 * settings.seconds {
          try load.ask(1, level: "final", at: 0)
          SystemClock.pause(milliseconds: 200)
        }
        return 10 * settings.seconds
      }
    }
    return try [isolated]
      + ["local", "final"].map { level in
        try context.withCluster(of: 3) { cluster in
          let load = try LifecycleLoad(cluster, settings)
          return try measure(
            "\(level) question, 3 nodes", cluster, context.console, until: .flushed
          ) {
            try Threads.map([0, 1, 2]) {
              try load.ask(600 * settings.seconds, level: level, at: $0).count
            }.reduce(0, +)
          }
        }
      }
  }

  /// Fills a ledger, then measures adding another third. Continues to ten times the answers of the
  /// first phase, to compare heap sizes, and finally measures resolving the questions of the
  /// history.
  func measureAnswers(_ context: BenchContext) throws -> [Cost] {
    var context = context
    context.configure = { $0.limits.snapshotBlocks = LifecycleBench.snapshotBlocks }
    let costs = try context.withCluster(of: LifecycleBench.nodeCount) {
      [console = context.console] cluster in
      var load = try LifecycleLoad(cluster, settings)
      func fill(_ name: String, to target: Int) throws -> Cost {
        try measure(name, cluster, console, until: .quiescent) {
          let before = load.answerCount
          try load.run(until: max(target, before + 1))
          return load.answerCount - before
        }
      }
      let answers = try [
        fill("history, first fifth", to: history / 5), fill("history, rest", to: history),
        fill("answer, whole life", to: history + history / 3),
        fill("history, doubled", to: 2 * history),
      ]
      let questions = load.unresolved.prefix(history / LifecycleLoad.agentCount)
      return try answers + [
        measure("truth over 100 answers", cluster, console) {
          try load.resolve(questions)
          return questions.count
        }
      ]
    }
    return try costs + [baseline(count: costs[2].count, context.console)]
  }

  private func measure(
    _ name: String, _ cluster: LocalCluster, _ console: Console, until end: End = .final,
    _ load: () throws -> Int
  ) throws -> Cost {
    let snapshots = try cluster.settle().views[0].snapshots
    var cost = try LifecycleBench.cost(name, of: cluster.processIDs) {
      let count = try load()
      try cluster.settle()
      return count
    } afterwards: {
      guard end != .final else { return }
      if end == .quiescent {
        SystemClock.pause(
          milliseconds: Int(QuestionLifecycle.gracePeriod) + 1_500)
        try cluster.settle()
      }
      try cluster.waitForFlush()
    }
    cost.snapshots = try cluster.settle().views[0].snapshots - snapshots
    // The allocator takes a second to return the buffers of the last snapshot.
    if end == .quiescent { SystemClock.pause(milliseconds: 2_000) }
    cost.heapBytes =
      try cluster.processIDs.map(ProcessUsage.heapBytes).reduce(0, +) / cluster.processIDs.count
    console.error(
      "\(name): \(Int(cost.microseconds)) µs and \(Int(cost.writtenBytes)) bytes per node")
    return cost
  }

  private static func cost(
    _ name: String, of processes: [Int32], copies: Int = 1, _ load: () throws -> Int,
    afterwards: () throws -> Void = {}
  ) throws -> Cost {
    func usage() throws -> (seconds: Double, bytes: Int, dirtied: Int) {
      try (
        processes.map(ProcessUsage.seconds).reduce(0, +),
        processes.map(ProcessUsage.writtenBytes).reduce(0, +),
        processes.map(ProcessUsage.dirtiedBytes).reduce(0, +)
      )
    }
    let (before, start) = (try usage(), SystemClock.nanoseconds)
    let count = try load()
    let seconds = Double(SystemClock.nanoseconds - start) / 1e9
    try afterwards()
    let (after, shares) = (try usage(), Double(count * processes.count * copies))
    return Cost(
      name: name, count: count, seconds: seconds,
      microseconds: (after.seconds - before.seconds) * 1e6 / shares,
      writtenBytes: Double(after.bytes - before.bytes) / shares,
      dirtiedBytes: Double(after.dirtied - before.dirtied) / shares)
  }

  /// Commits the same answer rows to one plain database per node, each holding the same history.
  private func baseline(count: Int, _ console: Console) throws -> Cost {
    try TemporaryDirectory.with("swarmoracle-bench", console) { directory in
      let paths = (0..<LifecycleBench.nodeCount).map { "\(directory)/\($0).db" }
      try insert(0..<history, into: paths[0])
      for path in paths.dropFirst() { try Files.copyTree(paths[0], to: path) }
      return try LifecycleBench.cost("plain SQLite row", of: [getpid()], copies: paths.count) {
        _ = try Threads.map(paths) { try insert(history..<history + count, into: $0) }
        return count
      }
    }
  }

  private func insert(_ numbers: Range<Int>, into path: String) throws {
    let database = try SQLiteFile(path: path).open(.writer, cacheBytes: 16 << 20)
    try database.execute(
      "CREATE TABLE IF NOT EXISTS answer (question, agent, answer_key, content, confidence, time, "
        + "lane, PRIMARY KEY (question, agent))")
    let content = ColumnValue.text(String(repeating: "x", count: settings.bytes))
    func randomID(_ number: Int, count: Int = 16) -> ColumnValue {
      var random = Xoshiro256(seed: UInt64(number))
      return .bytes((0..<count).map { _ in UInt8(truncatingIfNeeded: random.next()) })
    }
    // As in the load, the open questions are answered agent by agent, a block's worth at a time.
    let openCount = LifecycleBench.nodeCount * settings.batchCount
    let key = randomID(0)
    let lane = randomID(0, count: 32)
    for start in stride(from: numbers.lowerBound, to: numbers.upperBound, by: 4 * openCount) {
      try database.transaction { () throws(SQLiteError) in
        for number in numbers[start...].prefix(4 * openCount) {
          let (round, agent) = (number / openCount).quotientAndRemainder(
            dividingBy: LifecycleLoad.agentCount)
          try database.run(
            "INSERT INTO answer VALUES (?, ?, ?, ?, 500000, ?, ?)",
            [
              randomID(round * openCount + number % openCount), randomID(agent), key, content,
              .integer(Int64(number)), lane,
            ])
        }
      }
      if database.walPages >= 16_384 { _ = try database.checkpointPassively() }
    }
    try database.checkpointAndTruncate()
  }
}
