internal import Primitives

/// The outcome of one scenario with one number of validators over many seeds.
package struct FinalityRow: Hashable, Sendable {
  package let name: String
  package let validators: Int
  package var seeds = 0
  /// Runs with a safety violation.
  package var violations = 0
  /// Runs in which the chain stalled.
  package var stuck = 0
  /// The longest wait for a final block on a stable network, in tenths of the network delay.
  package var slowestTenths: UInt64 = 0
  package var firstFailingSeed: UInt64?
  package var firstViolation: FinalityViolation?

  /// Counts a run.
  package mutating func add(_ run: FinalityRun, seed: UInt64, delay: UInt64) {
    seeds += 1
    if !run.safetyViolations.isEmpty { violations += 1 }
    if run.isStuck { stuck += 1 }
    slowestTenths = max(slowestTenths, run.slowestNanoseconds / max(delay / 10, 1))
    if firstFailingSeed == nil, let violation = run.violations.first {
      firstFailingSeed = seed
      firstViolation = violation
    }
  }

  package var isPassed: Bool { violations == 0 && stuck == 0 }
}

/// Runs over many seeds. Runs share no state, so callers may distribute seeds across threads.
package enum FinalityCampaign<Engine: FinalityEngine> {
  /// The scenarios of the matrix, which cover the main Byzantine behaviors.
  package static var matrixNames: [String] {
    ["happy-path", "silent-leader", "twins", "chaos", "conflicter", "withheld-votes"]
  }

  /// Runs a scenario with one seed.
  package static func run(
    _ scenario: FinalityScenario, validators: Int, seed: UInt64, mutant: FinalityMutant? = nil
  ) -> FinalityRun {
    precondition(scenario.sizes.contains { $0 <= validators }, "\(validators) are too few")
    var setup = scenario.setup(validators: validators, seed: seed)
    setup.mutant = mutant
    var world = FinalityWorld<Engine>(setup, seed: seed)
    return world.run()
  }

  /// Runs a scenario with each seed.
  package static func scenario(
    _ scenario: FinalityScenario, validators: Int, seeds: ClosedRange<UInt64>,
    executor: ParallelFor? = nil
  ) -> FinalityRow {
    let runs = Parallel.map(seeds.count, executor ?? Parallel.serial) { index in
      run(scenario, validators: validators, seed: seeds.lowerBound + UInt64(index))
    }
    var row = FinalityRow(name: scenario.name, validators: validators)
    for (seed, run) in zip(seeds, runs) {
      let setup = scenario.setup(validators: validators, seed: seed)
      row.add(run, seed: seed, delay: setup.network.delay.nanoseconds)
    }
    return row
  }

  /// Runs the matrix with each seed.
  package static func matrix(
    validators: [Int], seeds: ClosedRange<UInt64>, executor: ParallelFor? = nil
  ) -> [FinalityRow] {
    let scenarios = matrixNames.compactMap { FinalityScenario.named($0) }
    return validators.flatMap { count in
      scenarios.map { scenario($0, validators: count, seeds: seeds, executor: executor) }
    }
  }
}

extension FinalityRow {
  /// Formats rows as a table.
  package static func table(_ rows: [FinalityRow]) -> String {
    var lines = [line(["scenario", "n", "seeds", "broken", "stuck", "slowest", "first bad seed"])]
    for row in rows {
      let failure = row.firstFailingSeed.map { seed in
        "\(seed) \(row.firstViolation?.description ?? "")"
      }
      let slowest = "\(row.slowestTenths / 10).\(row.slowestTenths % 10) d"
      lines.append(
        line([
          row.name, "\(row.validators)", "\(row.seeds)", "\(row.violations)", "\(row.stuck)",
          slowest, failure ?? "-",
        ]))
    }
    return lines.joined(separator: "\n")
  }

  private static func line(_ cells: [String]) -> String {
    let widths = [24, 3, 6, 7, 6, 9, 0]
    return zip(cells, widths).map { cell, width in
      cell + String(repeating: " ", count: max(0, width - cell.count))
    }.joined(separator: " ")
  }
}
