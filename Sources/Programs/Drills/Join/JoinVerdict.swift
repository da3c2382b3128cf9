internal import Configuration
internal import JSONText
internal import ProgramKit

/// What a drill of joining found, and whether that is good enough.
struct JoinVerdict: DrillVerdict {
  /// One fresh node's way to what the others have.
  struct Join {
    /// How it was told to come there.
    let way: Bootstrap
    /// The height of the snapshot that it fetched; `nil` when it fetched none.
    var snapshotHeight: Int64?
    /// From the start of its process until it had the cluster's lanes, rows and root; `nil` when it
    /// never had.
    var milliseconds: Int?
    /// Whether it ended when it was told to.
    var hasEndedWell = false
  }

  let plan: JoinDrillPlan
  /// Operations that were final before the first fresh node came.
  var operations: Int64 = 0
  /// The height and the root at that moment.
  var height: UInt64 = 0
  var root = ""
  /// How long giving them took, in milliseconds.
  var loadMilliseconds = 0
  var joins: [Join] = []

  init(_ plan: JoinDrillPlan) {
    self.plan = plan
  }

  /// What was promised and not kept; empty when all is well.
  var failures: [String] {
    var failures: [String] = []
    for join in joins {
      if join.milliseconds == nil {
        failures.append("the node that joined by \(join.way.rawValue) never converged")
      }
      if (join.snapshotHeight != nil) != (join.way == .snapshot) {
        failures.append(
          join.way == .snapshot
            ? "no peer sent the new node a snapshot"
            : "a node configured to replay fetched a snapshot")
      }
      if !join.hasEndedWell {
        failures.append("the node that joined by \(join.way.rawValue) did not shut down cleanly")
      }
    }
    let times = joins.compactMap(\.milliseconds)
    if times.count == 2, times[0] >= times[1] {
      failures.append("the snapshot was not faster than the replay")
    }
    return failures
  }

  var isPassed: Bool { joins.count == 2 && failures.isEmpty }

  private static let joins: [ReportField<Join>] = [
    ReportField("way", "NEW NODE", .left) {
      FigureValue(.string($0.way.rawValue), "by \($0.way.rawValue)")
    },
    ReportField("milliseconds", "CONVERGED, ms") { .number($0.milliseconds, none: "never") },
    ReportField("snapshotHeight", "FROM", .left) {
      FigureValue(
        .number($0.snapshotHeight),
        $0.snapshotHeight.map { "a snapshot at height \($0), and later blocks" }
          ?? "every bundle and block")
    },
  ]

  var table: Table { JoinVerdict.joins.table(of: joins) }

  var figures: [ReportField<JoinVerdict>] {
    [
      ReportField("nodes", "# nodes, ") { .number($0.plan.nodes) },
      ReportField("operations", "# operations final ") { .number($0.operations) },
      ReportField("height", "at height #, ") { .number($0.height) },
      ReportField("root", "root #, ") { .text($0.root) },
      ReportField("loadMilliseconds", "loaded in # s\n") {
        FigureValue(.number($0.loadMilliseconds), "\($0.loadMilliseconds / 1_000)")
      },
      ReportField("joins") { .rows(JoinVerdict.joins, $0.joins) },
    ]
  }

  func text(_ console: Console) -> String {
    (isPassed ? "PASS\n" : "FAIL\n") + failures.map { "  \($0)\n" }.joined()
      + figures.prose(of: self) + table.text(console)
  }
}
