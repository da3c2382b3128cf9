internal import JSONText
internal import ProgramKit

/// What a drill of restoring found, and whether that is good enough.
struct RestoreVerdict: DrillVerdict {
  typealias Archive = DrillBackups.Archive

  /// A part of the way from the loss to a write that is final.
  struct Step {
    let name: String
    let milliseconds: Int
  }

  let plan: RestoreDrillPlan
  /// Bytes of lanes that each node held.
  var laneBytes = 0
  /// The questions that were final when the last archive was asked for.
  var questions: [String] = []
  /// The answers that were.
  var answers: Int64 = 0
  /// The memories that were final and not erased.
  var memories = 0
  /// The memories that `backup verify` found with their texts.
  var verifiedMemories: Int64 = 0
  /// For each new node, what it gets wrong about memories.
  var memoryFaults: [[String]] = []
  /// The memories of the restored cluster, and how many of them its own backup has.
  var secondBackup: (memories: Int, verified: Int64) = (0, 0)
  var archives: [Archive] = []
  var steps: [Step] = []
  /// From the loss until a write was final; `nil` when none was.
  var restoredMilliseconds: Int?
  /// What every new node has executed; `nil` when they did not come to the same.
  var settlement: FinalitySettlement?
  /// For each new node, how many of the questions it lacks.
  var missing: [Int] = []
  /// For each new node, how many answers it has.
  var restoredAnswers: [Int64] = []
  /// How the new nodes ended, and what their directories hold.
  var ending = DrillEnding()

  init(_ plan: RestoreDrillPlan) {
    self.plan = plan
  }

  /// What was promised and not kept; empty when all is well.
  var failures: [String] {
    var failures: [String] = []
    for (index, count) in missing.enumerated() where count > 0 {
      failures.append("node \(index + 1) is missing \(count) questions that were final")
    }
    for (index, count) in restoredAnswers.enumerated() where count != answers {
      failures.append("node \(index + 1) has \(count) of \(answers) answers")
    }
    for (index, faults) in memoryFaults.enumerated() {
      failures += faults.map { "node \(index + 1) \($0)" }
    }
    if verifiedMemories != memories {
      failures.append("the backup has \(verifiedMemories) of \(memories) memories")
    }
    if secondBackup.verified != secondBackup.memories {
      failures.append(
        "a backup of the restored cluster has \(secondBackup.verified) of "
          + "\(secondBackup.memories) memories")
    }
    if settlement == nil {
      failures.append("the restored nodes did not execute the same blocks to the same root")
    }
    let seconds = (restoredMilliseconds ?? .max) / 1_000
    if seconds >= plan.objectiveSeconds {
      failures.append("the restore took \(seconds) s; the limit is \(plan.objectiveSeconds) s")
    }
    return failures + ending.failures(nodes: plan.nodes)
  }

  private static let steps: [ReportField<Step>] = [
    ReportField("step", "STEP", .left) { .text($0.name) },
    ReportField("milliseconds", "MS") { .number($0.milliseconds) },
  ]

  private static let archives: [ReportField<Archive>] = [
    ReportField("full") { .bool($0.isFull) }, ReportField("height") { .number($0.height) },
    ReportField("bytes") { .number($0.bytes) },
    ReportField("milliseconds") { .number($0.milliseconds) },
  ]

  var table: Table { RestoreVerdict.steps.table(of: steps) }

  var figures: [ReportField<RestoreVerdict>] {
    let before: [ReportField<RestoreVerdict>] = [
      ReportField("nodes") { .number($0.plan.nodes) },
      ReportField("laneBytes", "lanes per node, bytes") { .number($0.laneBytes) },
      ReportField("archives") { .rows(RestoreVerdict.archives, $0.archives) },
      ReportField("archiveBytes", "backups, bytes") {
        .number($0.archives.reduce(0) { $0 + $1.bytes })
      },
      ReportField("fullMilliseconds", "full backup under load, ms") {
        .number($0.archives.first?.milliseconds)
      },
      ReportField("incrementMilliseconds", "incremental backup under load, ms") {
        .number($0.archives.last?.milliseconds)
      },
    ]
    return before + [
      ReportField("steps") { .rows(RestoreVerdict.steps, $0.steps) },
      ReportField("restoredMilliseconds", "from the loss to a final write, ms") {
        .number($0.restoredMilliseconds, none: "never")
      },
      ReportField("objectiveMilliseconds", "objective, ms") {
        .number($0.plan.objectiveSeconds * 1_000)
      },
      ReportField("questions", "final questions before the loss") { .number($0.questions.count) },
      ReportField("answers", "final answers before the loss") { .number($0.answers) },
      ReportField("memories", "final memories before the loss") { .number($0.memories) },
      ReportField("memoryFaults", "memories read or recalled incorrectly") {
        .faults($0.memoryFaults.joined().count)
      },
      ReportField("lost", "lost") { .faults($0.missing.reduce(0, +)) },
      ReportField("executedRoot", "root on every node") {
        .text($0.settlement?.views.first?.rootText, none: "differs")
      },
      ReportField("directoriesVerified", "directories verified") { .number($0.ending.verified) },
    ]
  }
}
