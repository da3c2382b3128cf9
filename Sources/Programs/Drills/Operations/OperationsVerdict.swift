internal import JSONText
internal import ProgramKit
internal import Simulator

/// The result of `drill operations`.
struct OperationsVerdict: DrillVerdict {
  /// An episode that was begun.
  struct Episode {
    let number: Int
    let plan: OperationsPlan.Episode
    /// Reads of acknowledged writes that held by its end.
    let reads: Int
    let milliseconds: Int
  }

  let plan: OperationsPlan
  var episodes: [Episode] = []
  /// What was promised and not kept in the last episode.
  var failures: [String] = []
  /// The troubles of the nodes at that time.
  var troubles: [String] = []

  private static let columns: [ReportField<Episode>] = [
    ReportField("episode", "EPISODE") { .number($0.number) },
    ReportField("procedure", "PROCEDURE", .left) { .text($0.plan.procedure.rawValue) },
    ReportField("load", "LOAD", .left) {
      FigureValue(.bool($0.plan.isLoaded), $0.plan.isLoaded ? "yes" : "idle")
    },
    ReportField("fault", "FAULT", .left) {
      .text($0.plan.disturbance?.kind.description, none: "none")
    },
    ReportField("members", "MEMBERS") { .number($0.plan.roster.members.count) },
    ReportField("reads", "READ BACK") { .number($0.reads) },
    ReportField("milliseconds", "MS") { .number($0.milliseconds) },
  ]

  var table: Table { Self.columns.table(of: episodes) }

  var figures: [ReportField<OperationsVerdict>] {
    [
      ReportField("seed", "seed") { .number($0.plan.seed) },
      ReportField("nodes", "initial nodes") { .number($0.plan.founderCount) },
      ReportField("episodes") { .rows(Self.columns, $0.episodes) },
      ReportField("sequence") { FigureValue(.strings($0.plan.lines(through: $0.episodes.count))) },
      ReportField("troubles") { FigureValue(.strings($0.troubles)) },
      ReportField("command", "reproduce with") {
        .text(
          "\(ThisProgram.name) drill operations \($0.plan.arguments(through: $0.episodes.count))")
      },
    ]
  }

  func text(_ console: Console) -> String {
    let details = isPassed ? [] : plan.lines(through: episodes.count) + troubles
    return table.text(console) + figures.facts(of: self).text(console)
      + details.map { $0 + "\n" }.joined() + conclusion(console)
  }
}
