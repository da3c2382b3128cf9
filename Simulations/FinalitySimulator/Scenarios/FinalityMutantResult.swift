internal import Primitives

/// The result of testing one mutant.
package struct FinalityMutantResult: Sendable {
  package let mutant: FinalityMutant
  /// The run and rule that killed the mutant; `nil` if it survived every run.
  package let found: (scenario: String, validators: Int, seed: UInt64, rule: FinalityRule)?
  /// The number of runs performed.
  package let runs: Int
  /// The reason for using more validators than requested.
  var note: String?

  /// A one-line summary.
  package var line: String {
    guard let found else { return "\(mutant.rawValue): SURVIVES \(runs) runs" }
    return "\(mutant.rawValue): \(found.rule.rawValue) broken in \(found.scenario) of "
      + "\(found.validators), seed \(found.seed)" + (note.map { " (\($0))" } ?? "")
  }
}

extension FinalityCampaign {
  /// Injects a mutant and searches for the first run with a violation, using at least
  /// `validatorsMin` validators.
  package static func detect(
    _ mutant: FinalityMutant, validators requested: Int, seeds: ClosedRange<UInt64>
  ) -> FinalityMutantResult {
    var runs = 0
    let validators = max(requested, mutant.validatorsMin)
    let note = validators > requested ? "with \(requested) it is not a bug" : nil
    for scenario in mutant.scenarios.compactMap({ FinalityScenario.named($0) }) {
      for seed in seeds {
        runs += 1
        let run = run(scenario, validators: validators, seed: seed, mutant: mutant)
        if let violation = run.violations.first {
          return FinalityMutantResult(
            mutant: mutant, found: (scenario.name, validators, seed, violation.rule), runs: runs,
            note: note)
        }
      }
    }
    return FinalityMutantResult(mutant: mutant, found: nil, runs: runs)
  }

  /// Tests every mutant.
  package static func mutants(
    validators: Int, seeds: ClosedRange<UInt64>, executor: ParallelFor? = nil
  ) -> [FinalityMutantResult] {
    let mutants = FinalityMutant.allCases
    return Parallel.map(mutants.count, executor ?? Parallel.serial) { index in
      detect(mutants[index], validators: validators, seeds: seeds)
    }
  }
}
