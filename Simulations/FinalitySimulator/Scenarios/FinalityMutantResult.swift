internal import Primitives

/// The result of testing one mutant.
package struct FinalityMutantResult: Sendable {
  package let mutant: FinalityMutant
  /// The run and rule that killed the mutant; `nil` if it survived every run.
  package let kill: (scenario: String, validators: Int, seed: UInt64, rule: FinalityRule)?
  /// The number of runs performed.
  package let runs: Int
  /// The reason for using more validators than requested.
  var note: String?

  /// A one-line summary.
  package var line: String {
    guard let kill else { return "\(mutant.rawValue): SURVIVES \(runs) runs" }
    return "\(mutant.rawValue): \(kill.rule.rawValue) broken in \(kill.scenario) of "
      + "\(kill.validators), seed \(kill.seed)" + (note.map { " (\($0))" } ?? "")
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
            mutant: mutant, kill: (scenario.name, validators, seed, violation.rule), runs: runs,
            note: note)
        }
      }
    }
    return FinalityMutantResult(mutant: mutant, kill: nil, runs: runs)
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
