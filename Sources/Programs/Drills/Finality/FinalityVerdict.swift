internal import ProgramKit

/// What a finality drill found, and whether that is good enough.
struct FinalityVerdict: DrillVerdict {
  /// How one node's death and return went.
  struct Kill {
    /// The node.
    let node: Int
    /// The longest time without a final write from its death until it had caught up.
    let gapMilliseconds: Int
    /// From its start until it had executed what the others had when it started.
    let catchUpMilliseconds: Int
  }

  let plan: FinalityDrillPlan
  /// One node after the other.
  var kills: [Kill] = []
  /// Nodes that were down at once, so that finality had to stop.
  var stopped: [Int] = []
  /// For how long.
  var stoppedMilliseconds = 0
  /// From the start of one of them until a write sent since then was final.
  var resumedMilliseconds = 0
  /// What became of the writes.
  var finals = FinalityOutcome()

  init(_ plan: FinalityDrillPlan) {
    self.plan = plan
  }

  /// The longest time without a final write while at most as many nodes were down as may be.
  var longestGapMilliseconds: Int { kills.map(\.gapMilliseconds).max() ?? 0 }

  /// What was promised and not kept; empty when all is well.
  var failures: [String] {
    var failures: [String] = []
    if finals.books.impossible > 0 {
      failures.append(
        "\(finals.books.impossible) writes were acknowledged as final while nodes \(stopped) "
          + "were down")
    }
    if longestGapMilliseconds > plan.gapMillisecondsMax {
      failures.append(
        "nothing became final for \(longestGapMilliseconds) ms while one node was down; the "
          + "limit is \(plan.gapMillisecondsMax) ms")
    }
    return failures + finals.failures(nodes: plan.nodes)
  }

  private static let kills: [ReportField<Kill>] = [
    ReportField("node", "KILLED") { .number($0.node) },
    ReportField("longestGapMilliseconds", "LONGEST GAP, MS") { .number($0.gapMilliseconds) },
    ReportField("catchUpMilliseconds", "CAUGHT UP, MS") { .number($0.catchUpMilliseconds) },
  ]

  var table: Table { FinalityVerdict.kills.table(of: kills) }

  var figures: [ReportField<FinalityVerdict>] {
    let names = stopped.map { "\($0)" }.joined(separator: ", ")
    let course: [ReportField<FinalityVerdict>] = [
      ReportField("retriedRequests", "retried requests") { .number($0.finals.books.retried) },
      ReportField("unknownOutcomes", "unknown outcomes") { .number($0.finals.books.unknown) },
      ReportField("longestGapMilliseconds", "longest gap with one node down, ms") {
        .number($0.longestGapMilliseconds)
      },
      ReportField("stoppedMilliseconds", "finality stalled without nodes \(names), ms") {
        .number($0.stoppedMilliseconds)
      },
      ReportField("confirmedWhileStopped", "acknowledged meanwhile") {
        .faults($0.finals.books.impossible)
      },
      ReportField("resumedMilliseconds", "finality resumed after restart, ms") {
        .number($0.resumedMilliseconds)
      },
    ]
    return [
      ReportField("nodes") { .number($0.plan.nodes) },
      ReportField("clients") { .number($0.plan.clients) },
      ReportField("kills") { .rows(FinalityVerdict.kills, $0.kills) },
    ] + FinalityOutcome.writes.map { $0.of(\.finals) } + course
      + FinalityOutcome.end.map { $0.of(\.finals) }
  }
}
