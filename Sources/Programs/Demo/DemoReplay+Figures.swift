internal import JSONText
internal import ProgramKit

extension DemoReplay {
  private static let runFigures: [ReportField<Run>] = [
    ReportField("seed", "SEED") { .number($0.seed) },
    ReportField("best", "BEST AGENT") { $0.best.figure() },
    ReportField("equalVotes", "EQUAL VOTES") { $0.equalVotes.figure() },
    ReportField("swarm", "THE SWARM") { $0.swarm.figure() },
  ]

  private static let recordFigures: [ReportField<Record>] = [
    ReportField("name", "AGENT (ALL RUNS)", .left) { .text($0.name) },
    ReportField("answered", "ANSWERED") { $0.answered.figure() },
    ReportField("accuracy", "ACCURACY") { $0.correct.figure() },
  ]

  private static let figures: [ReportField<DemoReplay>] = [
    ReportField("agents") { .rows(recordFigures, $0.records) },
    ReportField("runs") { .rows(runFigures, $0.runs) },
    ReportField("aboveBest") { .number($0.wins(\.best).part) },
    ReportField("aboveEqualVotes") { .number($0.wins(\.equalVotes).part) },
  ]

  /// The results as JSON.
  var json: [UInt8] { DemoReplay.figures.json(of: self).compact }

  /// Returns the results as text.
  func text(_ console: Console) -> String {
    DemoReplay.recordFigures.table(of: records).text(console) + "\n"
      + DemoReplay.runFigures.table(of: runs).text(console) + "\n"
      + sentence("the run's best agent", \.best) + sentence("equal votes", \.equalVotes)
  }

  private func wins(_ other: KeyPath<Run, Share>) -> Share {
    Share(runs.count { $0.swarm.part > $0[keyPath: other].part }, of: runs.count)
  }

  private func sentence(_ name: String, _ other: KeyPath<Run, Share>) -> String {
    let wins = wins(other)
    let ties = runs.count { $0.swarm.part == $0[keyPath: other].part }
    return "The swarm beats \(name) in \(wins.part) of \(wins.whole) runs and ties in "
      + "\(ties); 95 % interval: \(wins.intervalText).\n"
  }
}
