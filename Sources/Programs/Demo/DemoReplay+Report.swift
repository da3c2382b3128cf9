internal import JSONText
internal import ProgramKit

extension DemoReplay {
  private static let runFields: [ReportField<Run>] = [
    ReportField("seed", "SEED") { .number($0.seed) },
    ReportField("best", "BEST AGENT") { $0.best.reportValue() },
    ReportField("equalVotes", "EQUAL VOTES") { $0.equalVotes.reportValue() },
    ReportField("swarm", "THE SWARM") { $0.swarm.reportValue() },
  ]

  private static let recordFields: [ReportField<Record>] = [
    ReportField("name", "AGENT (ALL RUNS)", .left) { .text($0.name) },
    ReportField("answered", "ANSWERED") { $0.answered.reportValue() },
    ReportField("accuracy", "ACCURACY") { $0.correct.reportValue() },
  ]

  private static let reportFields: [ReportField<DemoReplay>] = [
    ReportField("agents") { .rows(recordFields, $0.records) },
    ReportField("runs") { .rows(runFields, $0.runs) },
    ReportField("aboveBest") { .number($0.wins(\.best).part) },
    ReportField("aboveEqualVotes") { .number($0.wins(\.equalVotes).part) },
  ]

  /// The results as JSON.
  var json: [UInt8] { DemoReplay.reportFields.json(of: self).compact }

  /// Returns the results as text.
  func text(_ console: Console) -> String {
    DemoReplay.recordFields.table(of: records).text(console) + "\n"
      + DemoReplay.runFields.table(of: runs).text(console) + "\n"
      + sentence("the run's best agent", \.best) + sentence("equal votes", \.equalVotes)
  }

  private func wins(_ other: KeyPath<Run, Share>) -> Share {
    Share(runs.count { $0.swarm.part > $0[keyPath: other].part }, of: runs.count)
  }

  private func sentence(_ name: String, _ other: KeyPath<Run, Share>) -> String {
    let wins = wins(other)
    let ties = runs.count { $0.swarm.part == $0[keyPath: other].part }
    return "The swarm beats \(name) in \(wins.part) of \(wins.total) runs and ties in "
      + "\(ties); 95 % interval: \(wins.intervalText).\n"
  }
}
