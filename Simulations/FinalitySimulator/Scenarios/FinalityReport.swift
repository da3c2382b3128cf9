/// The outcome of a campaign.
package struct FinalityReport: Sendable {
  /// A row with a run that broke a rule.
  package struct Failure: Sendable {
    /// The run and the broken rule, for people.
    package let finding: String
    /// The arguments of `simulate-finality` that show it again.
    package let arguments: String
  }

  /// The table for people.
  package let text: String
  /// The first failure of each row.
  package let failures: [Failure]

  /// Whether everything was as it must be.
  package var isPassed: Bool { failures.isEmpty }

  /// Reports scenarios over seeds.
  init(_ rows: [FinalityRow]) {
    text = FinalityRow.table(rows)
    failures = rows.filter { !$0.isPassed }.map { row in
      let seed = row.firstBadSeed ?? 0
      return Failure(
        finding: "\(row.name), \(row.validators) validators, seed \(seed): "
          + (row.firstViolation?.description ?? ""),
        arguments: "\(FinalityRuns.argument(forScenario: row.name)) "
          + "--validators \(row.validators) --seeds \(seed)..\(seed)")
    }
  }

  /// Reports the hunts for planted bugs.
  init(_ hunts: [FinalityMutantHunt], again arguments: String) {
    text = hunts.map(\.line).joined(separator: "\n")
    failures = hunts.filter { $0.found == nil }.map {
      Failure(finding: $0.line, arguments: arguments)
    }
  }

  /// Reports schedules of twins; those that were drawn name their seed.
  init(_ rows: [TwinsRow], again arguments: String) {
    text = TwinsRow.table(rows)
    failures = rows.filter { !$0.isPassed }.map { row in
      Failure(
        finding: "\(row.name): \(row.firstBad ?? "no schedule was run")",
        arguments: arguments + (row.firstBadSeed.map { " --seeds \($0)..\($0)" } ?? ""))
    }
  }

  /// Reports crashes at every point.
  init(_ rows: [CrashRow], again arguments: String) {
    text = CrashRow.table(rows)
    failures = rows.filter { !$0.isPassed }.map {
      Failure(finding: "\($0.name): \($0.firstBad ?? "no point was found")", arguments: arguments)
    }
  }
}
