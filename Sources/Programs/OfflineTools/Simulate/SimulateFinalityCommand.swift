internal import FinalitySimulator
package import ProgramKit

/// `simulate-finality`: simulates BFT consensus with Byzantine validators in virtual time.
package enum SimulateFinalityCommand {
  package static let command = Subcommand(
    "simulate-finality", group: .check,
    summary: "Simulate BFT consensus with Byzantine validators",
    usage: "[WHAT]",
    details: """
      WHAT is `matrix` (the default: every kind of Byzantine fault), `mutants` (every
      planted bug must be detected), `twins`, `crash-points` or a scenario; an unknown
      name lists the scenarios. `twins` tries every partition schedule for four
      validators, one of which runs twice (30 CPU minutes for four rounds, one or two for
      three); with more validators, it samples schedules by seed. `crash-points` crashes
      fixed runs at every journal write. The engine is the one that nodes run; network,
      disks, clocks and lanes are simulated. Exits 1 if an invariant is violated, progress
      stops or a planted bug goes undetected.
      """,
    options: [
      .value("seeds", "A..B", "run every seed from A to B (default: 1..20)"),
      .value("validators", "N", "number of validators (default: 4)"),
      .value("rounds", "N", "views that `twins` scripts before the network heals (default: 4)"),
      .value("threads", "N", "number of parallel runs (default: 2)"),
    ], positionalMax: 1,
    examples: [
      Subcommand.Example("simulate-finality --seeds 1..100", "every kind of Byzantine fault"),
      Subcommand.Example("simulate-finality mutants --validators 7", "every planted bug"),
      Subcommand.Example("simulate-finality twins --rounds 3", "every schedule of three views"),
      Subcommand.Example(
        "simulate-finality twins --validators 7 --seeds 1..500", "randomly sampled schedules"),
    ]
  ) { arguments, console in
    let name = arguments.positional.first ?? "matrix"
    let validators = try arguments.integer("validators", in: 3...16, default: 4)
    let seeds = try SimulateCommand.seeds(arguments)
    let rounds = try arguments.integer("rounds", in: 1...8, default: 4)
    let threads = try arguments.integer("threads", in: 1...64, default: 2)
    let report = SimulationProgress.reporting(on: console) { progress in
      progress.begin(name)
      return FinalityRuns.run(
        name, validators: validators, seeds: seeds, rounds: rounds,
        executor: { progress.forEach($0, threads: threads, $1) })
    }
    guard let report else {
      throw UsageError(
        "'\(name)' is not one of "
          + (FinalityRuns.campaigns + FinalityRuns.scenarios)
          .joined(separator: ", ") + ", or requires more than \(validators) validators")
    }
    console.line(report.text)
    for failure in report.failures {
      console.line("reproduce with: \(ThisProgram.name) simulate-finality \(failure.arguments)")
    }
    return report.isPassed ? ExitStatus.success : ExitStatus.failure
  }
}
