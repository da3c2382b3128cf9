internal import Primitives

/// The result of crashing one scenario at each of its crash points.
package struct CrashRow: Hashable, Sendable {
  /// The scenario, and which nodes crash.
  package let name: String
  /// Journal steps in the crash-free run.
  package var steps = 0
  /// Crash points tested, one per run.
  package var points = 0
  /// Runs with a safety violation.
  package var violations = 0
  /// Runs in which the chain stalled.
  package var stuck = 0
  /// The first failing crash point and its violation.
  package var firstFailure: String?

  package var isPassed: Bool { points > 0 && violations == 0 && stuck == 0 }
}

/// Exhaustive crash testing of journal writes.
///
/// A step is a batch of records that become durable together. The node loses power before the first
/// record is written, between any two, after the sync but before sending, and after sending its
/// votes. It then restarts, and the run must satisfy every rule and make progress.
package enum CrashCampaign<Engine: FinalityEngine> {
  /// The scenarios to crash.
  package static var names: [String] {
    ["steady", "silent-leader", "epochs", "checkpoints"]
  }

  /// Tests every crash point of every scenario, crashing one node and all nodes at once.
  package static func exhaustive(
    validators: Int, mutant: FinalityMutant? = nil, executor: ParallelFor? = nil
  ) -> [CrashRow] {
    let names = names
    return Parallel.map(2 * names.count, executor ?? Parallel.serial) { index in
      row(
        names[index / 2], validators: validators, allNodes: !index.isMultiple(of: 2),
        mutant: mutant)
    }
  }

  /// Tests every crash point of one scenario, or only those of `host`.
  package static func row(
    _ name: String, validators: Int, allNodes: Bool, only host: Int? = nil,
    mutant: FinalityMutant? = nil
  ) -> CrashRow {
    let setup = setup(name, validators: validators, mutant: mutant)
    var row = CrashRow(name: name + (allNodes ? ", all nodes" : ", one node"))
    var baseline = FinalityWorld<Engine>(setup, seed: 1)
    let run = baseline.run()
    guard run.violations.isEmpty else {
      row.firstFailure = "without a crash: \(run.violations[0])"
      row.violations = 1
      return row
    }
    for journal in baseline.hosts where journal.isHonest {
      if let host, journal.index != host { continue }
      row.steps += journal.stepRecords.count
      for (step, records) in journal.stepRecords.enumerated() {
        for var plan in points(of: journal.index, step: step + 1, records: records) {
          plan.crashesAllNodes = allNodes
          row.points += 1
          crash(setup, plan, &row)
        }
      }
    }
    return row
  }

  private static func points(
    of host: Int, step: Int, records: Int
  ) -> [FinalitySetup.PlannedCrash] {
    func plan(_ point: CrashPoint, torn: Int = 0) -> FinalitySetup.PlannedCrash {
      var plan = FinalitySetup.PlannedCrash(
        host: host, point: point, step: step, downFor: .milliseconds(50))
      plan.survivors = torn
      return plan
    }
    let torn = (0..<max(records, 1)).map { plan(.beforeJournal, torn: $0) }
    return torn + [plan(.afterJournal), plan(.afterSend)]
  }

  private static func crash(
    _ setup: FinalitySetup, _ plan: FinalitySetup.PlannedCrash, _ row: inout CrashRow
  ) {
    var setup = setup
    setup.crashes.append(plan)
    var world = FinalityWorld<Engine>(setup, seed: 1)
    let run = world.run()
    if !run.safetyViolations.isEmpty { row.violations += 1 }
    if run.isStuck { row.stuck += 1 }
    if row.firstFailure == nil, let violation = run.violations.first {
      row.firstFailure =
        "node \(plan.host), step \(plan.step), \(plan.point.rawValue), "
        + "\(plan.survivors) records: \(violation)"
    }
  }

  private static func setup(_ name: String, validators: Int, mutant: FinalityMutant?)
    -> FinalitySetup
  {
    var setup = FinalitySetup(validators: validators)
    setup.targetBlocks = 8
    setup.hasForgers = false
    setup.mutant = mutant
    switch name {
    case "silent-leader": setup.adversaries = [(0, .silent)]
    case "epochs": setup.epochLength = 3
    case "checkpoints":
      setup.checkpointRecords = 8
      setup.adversaries = [(validators - 1, .silent)]
    // open set: names of runs
    default: break
    }
    return setup
  }
}

extension CrashRow {
  /// Formats rows as a table.
  package static func table(_ rows: [CrashRow]) -> String {
    var lines = [line(["run", "steps", "points", "broken", "stuck", "first bad"])]
    for row in rows {
      lines.append(
        line([
          row.name, "\(row.steps)", "\(row.points)", "\(row.violations)", "\(row.stuck)",
          row.firstFailure ?? "-",
        ]))
    }
    return lines.joined(separator: "\n")
  }

  private static func line(_ cells: [String]) -> String {
    let widths = [26, 6, 7, 7, 6, 0]
    return zip(cells, widths).map { cell, width in
      cell + String(repeating: " ", count: max(0, width - cell.count))
    }.joined(separator: " ")
  }
}
