/// The outcome of a campaign.
package struct FinalityReport: Sendable {
  /// A row with a failing run.
  package struct Failure: Sendable {
    /// A description of the run and its violation.
    package let finding: String
    /// The `simulate-finality` arguments that reproduce it.
    package let arguments: String
  }

  /// The formatted table.
  package let text: String
  /// The first failure of each row.
  package let failures: [Failure]

  package var isPassed: Bool { failures.isEmpty }

  /// Reports scenarios over seeds.
  init(_ rows: [FinalityRow]) {
    text = FinalityRow.table(rows)
    failures = rows.filter { !$0.isPassed }.map { row in
      let seed = row.firstFailingSeed ?? 0
      return Failure(
        finding: "\(row.name), \(row.validators) validators, seed \(seed): "
          + (row.firstViolation?.description ?? ""),
        arguments: "\(FinalityRuns.argument(forScenario: row.name)) "
          + "--validators \(row.validators) --seeds \(seed)..\(seed)")
    }
  }

  /// Reports mutation test results.
  init(_ results: [FinalityMutantResult], replayWith arguments: String) {
    text = results.map(\.line).joined(separator: "\n")
    failures = results.filter { $0.kill == nil }.map {
      Failure(finding: $0.line, arguments: arguments)
    }
  }

  /// Reports Twins schedules; sampled ones include their seed.
  init(_ rows: [TwinsRow], replayWith arguments: String) {
    text = TwinsRow.table(rows)
    failures = rows.filter { !$0.isPassed }.map { row in
      Failure(
        finding: "\(row.name): \(row.firstFailure ?? "no schedule was run")",
        arguments: arguments + (row.firstFailingSeed.map { " --seeds \($0)..\($0)" } ?? ""))
    }
  }

  /// Reports crashes at every point.
  init(_ rows: [CrashRow], replayWith arguments: String) {
    text = CrashRow.table(rows)
    failures = rows.filter { !$0.isPassed }.map {
      Failure(
        finding: "\($0.name): \($0.firstFailure ?? "no point was found")", arguments: arguments)
    }
  }
}
