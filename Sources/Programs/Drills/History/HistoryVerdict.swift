internal import ProgramKit

/// What a drill of history found, and whether that is good enough.
struct HistoryVerdict: DrillVerdict {
  /// How many bundles a node holds, and how many there were.
  struct Held {
    let held: Int64
    let written: Int64

    init(_ lanes: [Lane]) {
      held = lanes.reduce(0) { $0 + $1.number - $1.base }
      written = lanes.reduce(0) { $0 + $1.number }
    }
  }

  let plan: HistoryDrillPlan
  /// What each node held once all had let go of something.
  var held: [Held] = []
  /// For how long a node was away until nobody had what it lacked, in milliseconds.
  var awayMilliseconds = 0
  /// From its start until it had joined again by a snapshot and caught up; `nil` when it never had.
  var returnMilliseconds: Int?
  /// What became of the writes.
  var finals = FinalityOutcome()

  init(_ plan: HistoryDrillPlan) {
    self.plan = plan
  }

  /// What was promised and not kept; empty when all is well.
  var failures: [String] {
    var failures: [String] = []
    if returnMilliseconds == nil { failures.append("the killed node did not rejoin") }
    return failures + finals.failures(nodes: plan.nodes)
  }

  private static let nodes: [ReportField<(offset: Int, element: Held)>] = [
    ReportField("node", "NODE") { .number($0.offset + 1) },
    ReportField("bundlesHeld", "BUNDLES HELD") { .number($0.element.held) },
    ReportField("bundlesWritten", "OF") { .number($0.element.written) },
  ]

  var table: Table { HistoryVerdict.nodes.table(of: Array(held.enumerated())) }

  var figures: [ReportField<HistoryVerdict>] {
    let course: [ReportField<HistoryVerdict>] = [
      ReportField(
        "awayMilliseconds", "node \(plan.nodes) down until its missed history was deleted, ms"
      ) {
        .number($0.awayMilliseconds)
      },
      ReportField("returnMilliseconds", "rejoined from a snapshot and caught up, ms") {
        .number($0.returnMilliseconds, none: "never")
      },
    ]
    return [ReportField("nodes") { .rows(HistoryVerdict.nodes, Array($0.held.enumerated())) }]
      + FinalityOutcome.writes.map { $0.of(\.finals) } + course
      + FinalityOutcome.end.map { $0.of(\.finals) }
  }
}
