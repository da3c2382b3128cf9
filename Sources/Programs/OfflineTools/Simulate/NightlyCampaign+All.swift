internal import FinalitySimulator
internal import ProgramKit
internal import ScenarioKit
internal import Simulator
internal import Synchronization

extension NightlyCampaign {
  /// Every campaign: the scenarios of whole clusters and plans of operations, those of agreement on
  /// blocks, planted bugs in both, and what is tried without drawing.
  static func all(
    _ files: [ScenarioFile], seeds: ClosedRange<UInt64>, threads: Int
  ) -> [NightlyCampaign] {
    let clusters = (files.map(SimulationSubject.scenario) + [.usualOperations, .generated]).map {
      subject in
      NightlyCampaign(name: "\(subject.name), \(text(seeds))") {
        SimulationRuns.run(
          subject, seeds: seeds, options: Simulation.Options(), threads: threads
        ).failures
      }
    }
    return [hunts(files, threads: threads)] + clusters + finality(seeds, threads: threads)
  }

  private static func text(_ seeds: ClosedRange<UInt64>) -> String {
    "seeds \(seeds.lowerBound)..\(seeds.upperBound)"
  }

  /// Hunts for the bugs that can be planted beside the cores of whole clusters.
  private static func hunts(
    _ files: [ScenarioFile], threads: Int
  ) -> NightlyCampaign {
    let hunts = MutantCase.all
    return NightlyCampaign(name: "\(hunts.count) planted cluster-level bugs") {
      let failures = Mutex<[Failure]>([])
      Threads.forEach(hunts.count, threads: threads) { index in
        guard let failure = failure(of: hunts[index], files) else { return }
        failures.withLock { $0.append(failure) }
      }
      return failures.withLock { $0 }
    }
  }

  private static func failure(
    of hunt: MutantCase, _ files: [ScenarioFile]
  ) -> Failure? {
    let place = files.first { $0.scenario.name == hunt.scenario }
    // A scenario that is missing is reported as a bug that is not found.
    let verdict = try? hunt.run { try (place ?? ScenarioFile($0)).scenario }
    let checker = verdict?.violation?.checker
    if let checker, hunt.checkers.contains(checker) { return nil }
    return Failure(
      finding: "\(hunt) is "
        + (checker.map { "found by \($0.rawValue) instead of its own checker" } ?? "not found"),
      command: "\(ThisProgram.name) simulate \(place?.path ?? hunt.scenario) --plant \(hunt) "
        + "--\(text(hunt.seeds))")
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

  /// What `simulate-finality` runs under a name; of twins every schedule of three views.
  private static func finality(
    _ name: String, validators: Int, _ seeds: ClosedRange<UInt64>?, threads: Int
  ) -> NightlyCampaign {
    let detail = seeds.map { ", \(text($0))" } ?? ""
    return NightlyCampaign(name: "finality: \(name), \(validators) validators\(detail)") {
      let report = FinalityRuns.run(
        name, validators: validators, seeds: seeds ?? 1...1, rounds: 3,
        executor: { Threads.forEach($0, threads: threads, $1) })
      guard let report else { preconditionFailure("there is no campaign \(name)") }
      return report.failures.map {
        Failure(
          finding: $0.finding, command: "\(ThisProgram.name) simulate-finality \($0.arguments)")
      }
    }
  }
}
