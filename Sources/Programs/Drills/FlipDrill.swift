internal import Configuration
internal import Histories
internal import LaneStorage
internal import Platform
internal import Primitives
internal import ProgramKit

/// Flips a byte of each database of a running node under load and checks the recovery.
///
/// ```
/// start ─ prepare ─┬─ load ──────────────────────────────── all answered ─ equal? ─┬─ read back
///                  │    flip ─ found ─ repaired ─ serving        │                 │
///                  └──────────────────── for log.db, then state.db ────────────────┘
/// ```
struct FlipDrill: Drill {
  static let help = CommandHelp(
    "drill flip-byte",
    summary: "Corrupt a byte in a node's databases and check that it is repaired",
    details: """
      Starts a temporary cluster whose nodes scrub their databases every few seconds.
      While clients write through all nodes, the drill flips one byte on disk in a row in
      the middle of a node's log.db, then one in state.db. The node must detect the
      corruption, repair itself and converge with the others within 60 s, without losing
      an acknowledged write. Exits 1 otherwise. Removes the cluster afterwards.
      """,
    examples: [
      "drill flip-byte": "four nodes, one byte in each database",
      "drill flip-byte --scrub 1 --seed 7": "faster detection, on different nodes",
    ])

  /// The maximum time from the flip until all nodes have converged.
  private static let convergenceMillisecondsMax = 60_000

  /// One flipped byte and its recovery times, measured from the flip.
  private struct Flip {
    let file: String
    let node: Int
    let offset: Int
    let old: UInt8
    let new: UInt8
    let atMilliseconds: Int
    /// The time until the node recorded the corruption.
    var detectedMilliseconds: Int?
    /// The time until the node served again, with repaired databases.
    var servingMilliseconds: Int?
    /// The time until all nodes had the same roots and digests.
    var convergedMilliseconds: Int?

    var failures: [String] {
      var failures: [String] = []
      if detectedMilliseconds == nil {
        failures.append("\(file): the corruption was never detected")
      }
      if servingMilliseconds == nil { failures.append("\(file): the node never served again") }
      if let convergedMilliseconds {
        if convergedMilliseconds > FlipDrill.convergenceMillisecondsMax {
          failures.append("\(file): the nodes converged only after \(convergedMilliseconds) ms")
        }
      } else {
        failures.append("\(file): the nodes never converged again")
      }
      return failures
    }
  }

  private static let columns: [ReportField<Flip>] = [
    ReportField("file", "FILE", .left) { .text($0.file) },
    ReportField("node", "NODE") { .number($0.node) },
    ReportField("offset", "OFFSET") { .number($0.offset) },
    ReportField("byte", "BYTE", .left) { .text("\($0.old) to \($0.new)") },
    ReportField("detectedMilliseconds", "DETECTED, ms") {
      .number($0.detectedMilliseconds, none: "never")
    },
    ReportField("servingMilliseconds", "SERVING, ms") {
      .number($0.servingMilliseconds, none: "never")
    },
    ReportField("equalMilliseconds", "CONVERGED, ms") {
      .number($0.convergedMilliseconds, none: "never")
    },
  ]

  private static let files: [DatabaseFile] = [.log, .state]

  let nodes: Int
  private let answers: Int
  private let seconds: Int
  private let clients: Int
  private let scrubSeconds: Int
  private let seed: UInt64

  init(_ options: inout OptionReader) {
    nodes = options.nodes("number of nodes, at least 3", atLeast: 3, default: 4)
    answers = options.integer("answers", "number of answers", in: 200...1_000_000, default: 3_000)
    seconds = options.integer("seconds", "total duration of the writes", in: 4...3_600, default: 30)
    clients = options.clients(atMost: 50, default: 8)
    scrubSeconds = options.integer("scrub", "seconds between scrubs", in: 1...3_600, default: 5)
    seed = options.seed("random seed for which nodes are corrupted")
  }

  func configure(_ settings: inout NodeSettings) { settings.scrubSeconds = scrubSeconds }

  func run(_ cluster: inout LocalCluster, _ context: DrillContext) throws -> DrillVerdict {
    context.console.error("\(nodes) nodes are ready in \(context.directory)")
    let writers = try AnswerWriters(
      answers: answers, clients: clients, milliseconds: seconds * 1_000, cluster)
    let load = writers.load
    defer { load.threads.stop() }
    var random = Xoshiro256(seed: seed, purpose: "drill flip-byte")
    let answersPerFile = answers / Self.files.count / clients * clients
    var flips: [Flip] = []
    var gapMilliseconds = 0
    for (index, file) in Self.files.enumerated() {
      let end = index == Self.files.count - 1 ? answers : (index + 1) * answersPerFile
      let numbers = index * answersPerFile..<end
      let levels = try load.probing { _ in
        writers.start(numbers)
        // Halfway through this load, there are rows to corrupt and writes in flight.
        _ = try context.signals.wait(milliseconds: .max) {
          writers.acknowledged >= numbers.lowerBound + numbers.count / 2 || !writers.isBusy
        }
        flips.append(try flip(file, of: 1 + random.next(below: nodes), cluster, context))
        _ = try context.signals.wait(milliseconds: .max) { !writers.isBusy }
      }
      load.threads.join()
      gapMilliseconds = max(gapMilliseconds, levels(.quorum).longestGapMilliseconds)
      guard flips[index].servingMilliseconds != nil else { continue }
      let convergence = DrillCheck(endpoints: cluster.endpoints)
        .waitUntilEqual(milliseconds: Self.convergenceMillisecondsMax)
      let flippedAt = flips[index].atMilliseconds
      flips[index].convergedMilliseconds = convergence.map { $0.atMilliseconds - flippedAt }
    }
    var verdict = DrillVerdict()
    verdict.failures = flips.flatMap(\.failures)
    try verdict.requireSettlement(of: cluster, context)
    let missing = try load.missing()
    verdict.require(noneMissing: missing)
    for node in cluster.file.nodes {
      let count = try RepairLog(directory: Files.resolve("data/main", in: node.dir)).history().count
      let flipCount = flips.count { $0.node == node.index }
      verdict.require(
        count == flipCount,
        else: "node \(node.index) was repaired \(count) times for \(flipCount) flips")
    }
    load.checkResponses(&verdict)
    verdict.failures += try DrillShutdown(stopping: cluster).failures(nodes: nodes)
    verdict.addTable("flips", flips, Self.columns)
    verdict.add("acknowledged", .number(writers.acknowledged), "# writes acknowledged meanwhile, ")
    verdict.add(
      "longestGapMilliseconds", .number(gapMilliseconds), "longest pause # ms; ")
    verdict.add("lost", .number(Set(missing.joined()).count), "lost: #\n")
    return verdict
  }

  func text(of verdict: DrillVerdict, _ console: Console) -> String {
    verdict.table.text(console) + verdict.metrics.prose(of: ()) + verdict.conclusion(console)
  }

  /// Flips a byte, and waits for detection and repair.
  private func flip(
    _ file: DatabaseFile, of victim: Int, _ cluster: LocalCluster, _ context: DrillContext
  ) throws -> Flip {
    let signals = context.signals
    let console = context.console
    let timeout = Self.convergenceMillisecondsMax
    let directory = Files.resolve("data/main", in: try cluster.node(victim).dir)
    let repairLog = RepairLog(directory: directory)
    let oldCount = try repairLog.history().count
    // Rows use write-behind, so the file may have none yet. A persistent error is thrown below.
    _ = try signals.wait(milliseconds: timeout) { (try? FlipTarget(file, in: directory)) != nil }
    let target = try FlipTarget(file, in: directory)
    let start = SystemClock.milliseconds
    let (old, new) = try target.flip(in: directory)
    var flip = Flip(
      file: file.name, node: victim, offset: target.offset, old: old, new: new,
      atMilliseconds: start)
    console.error("flipped byte \(target.offset) of \(file.name) of node \(victim)")
    // Reading can fail while the repair log is being replaced; the next poll retries.
    let isDetected = try signals.wait(milliseconds: timeout) {
      guard let history = try? repairLog.history() else { return false }
      return history.count > oldCount
    }
    guard isDetected else { return flip }
    flip.detectedMilliseconds = SystemClock.milliseconds - start
    console.error("the node detected it after \(SystemClock.milliseconds - start) ms")
    let isRepaired = try signals.wait(milliseconds: timeout) {
      (try? repairLog.marker()) == .some(nil)
    }
    guard isRepaired else { return flip }
    try cluster.waitUntilReady([victim], withQuorum: true)
    flip.servingMilliseconds = SystemClock.milliseconds - start
    console.error("the node is serving again after \(SystemClock.milliseconds - start) ms")
    return flip
  }
}
