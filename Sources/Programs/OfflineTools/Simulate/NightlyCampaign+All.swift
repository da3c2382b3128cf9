internal import FinalitySimulator
internal import Platform
internal import ProgramKit
internal import ScenarioKit
internal import ScenarioLanguage
internal import Simulator

extension NightlyCampaign {
  /// Returns every campaign: cluster scenarios, operations plans, BFT consensus scenarios, planted
  /// bugs at both levels, and exhaustive searches.
  static func all(
    _ files: [ScenarioFile], seeds: ClosedRange<UInt64>, threads: Int
  ) -> [NightlyCampaign] {
    let clusters =
      (files.map(SimulationSubject.scenario) + [.defaultOperations, .generated, .membership]).map {
        subject in
        NightlyCampaign(name: "\(subject.name), \(text(seeds))") {
          SimulationRuns.run(
            subject, seeds: seeds, options: Simulation.Options(), threads: threads, progress: $0
          ).failures
        }
      }
    return [mutants(files, threads: threads)] + clusters + finality(seeds, threads: threads)
  }

  private static func text(_ seeds: ClosedRange<UInt64>) -> String {
    "seeds \(seeds.lowerBound)..\(seeds.upperBound)"
  }

  /// Returns the campaign that searches for planted cluster-level bugs.
  private static func mutants(
    _ files: [ScenarioFile], threads: Int
  ) -> NightlyCampaign {
    let mutants = MutantCase.all
    return NightlyCampaign(name: "\(mutants.count) planted cluster-level bugs") { progress in
      let failures = Lock<[Failure]>([])
      progress.forEach(mutants.count, threads: threads) { index in
        guard let failure = failure(of: mutants[index], files) else { return }
        failures.withLock { $0.append(failure) }
      }
      return failures.withLock { $0 }
    }
  }

  private static func failure(
    of mutant: MutantCase, _ files: [ScenarioFile]
  ) -> Failure? {
    let file = files.first { $0.scenario.name == mutant.scenario }
    // A missing scenario is reported as an undetected bug.
    let verdict = try? mutant.run { try (file ?? ScenarioFile($0)).scenario }
    let checker = verdict?.violation?.checker
    if let checker, mutant.checkers.contains(checker) { return nil }
    return Failure(
      finding: "\(mutant) is "
        + (checker.map { "found by \($0.rawValue) instead of its own checker" } ?? "not found"),
      command: "\(ThisProgram.name) simulate \(file?.path ?? mutant.scenario) --plant \(mutant) "
        + "--\(text(mutant.seeds))")
  }

  private static func finality(
    _ seeds: ClosedRange<UInt64>, threads: Int
  ) -> [NightlyCampaign] {
    let scenarios = FinalityScenario.all.flatMap { scenario in
      let name = FinalityRuns.argument(forScenario: scenario.name)
      return scenario.sizes.map { finality(name, validators: $0, seeds, threads: threads) }
    }
    return scenarios + [
      finality("matrix", validators: 10, seeds, threads: threads),
      finality("mutants", validators: 4, seeds, threads: threads),
      finality("mutants", validators: 7, seeds, threads: threads),
      finality("crash-points", validators: 4, nil, threads: threads),
      finality("twins", validators: 4, nil, threads: threads),
      finality("twins", validators: 7, seeds, threads: threads),
      finality("day-long-outage", validators: 4, 1...1, threads: threads),
    ]
  }

  /// Returns the campaign that `simulate-finality` runs for `name`. Twins schedules span three
  /// views.
  private static func finality(
    _ name: String, validators: Int, _ seeds: ClosedRange<UInt64>?, threads: Int
  ) -> NightlyCampaign {
    let detail = seeds.map { ", \(text($0))" } ?? ""
    return NightlyCampaign(name: "finality: \(name), \(validators) validators\(detail)") {
      progress in
      let report = FinalityRuns.run(
        name, validators: validators, seeds: seeds ?? 1...1, rounds: 3,
        executor: { progress.forEach($0, threads: threads, $1) })
      guard let report else { preconditionFailure("there is no campaign \(name)") }
      return report.failures.map {
        Failure(
          finding: $0.finding, command: "\(ThisProgram.name) simulate-finality \($0.arguments)")
      }
    }
  }
}
