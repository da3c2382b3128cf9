internal import ProgramKit

/// What a drill of kills found, and whether that is good enough.
struct KillVerdict: DrillVerdict {
  /// How soon after the last restart all nodes must be equal, in milliseconds.
  static let equalMillisecondsMax = 5_000

  let plan: KillPlan
  /// What the clients saw.
  var books = DrillLedger.State(answers: [], busyClients: 0)
  var loadMilliseconds = 0
  /// How long after the last victims were started all nodes were equal; `nil` when they never were.
  var equalMilliseconds: Int?
  /// How long after that everything had been read back.
  var readMilliseconds = 0
  /// Whether the nodes were still the same after that.
  var isStable = false
  /// For each node the confirmed writes that it does not have.
  var missing: [[String]] = []
  /// How the nodes ended, and what their directories hold.
  var ending = DrillEnding()

  /// Starts without findings.
  init(_ plan: KillPlan) {
    self.plan = plan
  }

  /// What was promised and not kept; empty when all is well.
  var failures: [String] {
    var failures = DrillLedger.failures(missing: missing)
    if books.quorum.acknowledged + books.quorum.undecided + books.surpriseCount < plan.answers {
      failures.append("not every answer was submitted")
    }
    let undecided = books.quorum.undecided + books.local.undecided
    if undecided > 0 { failures.append("\(undecided) writes were never decided") }
    if books.surpriseCount > 0 {
      failures.append("\(books.surpriseCount) unexpected responses")
    }
    failures += books.surprises.map { "  \($0)" }
    if let equalMilliseconds {
      if equalMilliseconds > KillVerdict.equalMillisecondsMax {
        failures.append("the nodes converged only after \(equalMilliseconds) ms")
      }
    } else {
      failures.append("the nodes never converged")
    }
    if !isStable { failures.append("the nodes' state changed while it was being read") }
    return failures + ending.failures(nodes: plan.nodes)
  }

  private static let tiers: [ReportField<DrillLedger.Tier>] = [
    ReportField("acknowledged", "acknowledged") { .number($0.acknowledged) },
    ReportField("retriedRequests", "retried requests") { .number($0.retried) },
    ReportField("unknownOutcomes", "unknown outcomes") { .number($0.unknown) },
    ReportField("undecided", "undecided writes") { .number($0.undecided) },
    ReportField("longestGapMilliseconds", "longest gap, ms") { .number($0.longestGapMilliseconds) },
  ]

  var table: Table {
    KillVerdict.tiers.columns("", [("QUORUM", books.quorum), ("LOCAL", books.local)])
  }

  var figures: [ReportField<KillVerdict>] {
    [
      ReportField("nodes") { .number($0.plan.nodes) },
      ReportField("answers") { .number($0.plan.answers) },
      ReportField("kills", "kills") { .number($0.plan.kills) },
      ReportField("clients") { .number($0.plan.clients) },
      ReportField("seed") { .number($0.plan.seed) },
      ReportField("quorum") { FigureValue(KillVerdict.tiers.json(of: $0.books.quorum)) },
      ReportField("local") { FigureValue(KillVerdict.tiers.json(of: $0.books.local)) },
      ReportField("loadMilliseconds", "load, ms") { .number($0.loadMilliseconds) },
      ReportField("lost", "lost") { .faults(DrillLedger.lost($0.missing)) },
      ReportField("equalMilliseconds", "converged after last restart, ms") {
        .number($0.equalMilliseconds, none: "never")
      },
      ReportField("readBackMilliseconds", "read back on every node, ms") {
        .number($0.readMilliseconds)
      },
      ReportField("directoriesVerified", "directories verified") { .number($0.ending.verified) },
    ]
  }

  func text(_ console: Console) -> String {
    table.text(console) + "\n" + figures.facts(of: self).text(console) + conclusion(console)
  }
}
