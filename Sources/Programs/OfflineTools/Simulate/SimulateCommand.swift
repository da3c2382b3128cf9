package import Drills
internal import Platform
package import ProgramKit
internal import ScenarioKit
internal import ScenarioLanguage
internal import Simulator

/// `simulate`: runs seeded simulations of entire clusters in virtual time.
package enum SimulateCommand {
  private static let details = """
    SCENARIO is a file or the name of a built-in scenario; an unknown name lists them.
    Network, disks and clocks are simulated, and a seed reproduces its run exactly. If
    an invariant is violated, the command prints how to reproduce the run and exits 1.

    With --full, whole nodes run under a drill's clients and checks, and disks can lose
    power, flip bits, fill up or hang. The first failing seed is shrunk to a short file,
    failure-NAME-SEED.txt. Without it only the protocols' state machines run, which is
    faster and allows hundreds of nodes and Byzantine ones.

    `generated` makes a scenario from each seed; without --full, 200 consecutive seeds
    pair every workload with every fault. A failure prints its scenario.

    `operations` generates a sequence of documented procedures from each seed: rolling
    restarts, disk replacements, membership and validator changes, leader transfers,
    backup and restore, mixed with crashes, pauses and partitions. After each episode,
    every kind of write must succeed on every node, and every acknowledged write must be
    readable. A failure prints its sequence.

    `membership` grows one node to four, replaces one and drains one, under faults. Then a
    Byzantine member tries to change the validators without the operator key.

    `simulate failures` shows what a cluster survives; it has its own help.

    `--nightly` runs the campaigns that are too slow for every commit: core scenarios and
    `operations` over many seeds, the scenarios and campaigns of `simulate-finality`,
    and a search for every planted bug. It takes hours on two cores.
    """

  /// Returns the command. With `--full`, its simulated processes run `program`.
  package static func command(_ program: @escaping SimulatedDrill.Program) -> Subcommand {
    Subcommand(
      "simulate", group: .check,
      summary: "Simulate clusters in virtual time and check all invariants",
      usage: "[SCENARIO | generated | operations | membership]",
      details: details,
      options: [
        .flag("full", "run whole nodes: stores, recovery, QUIC and the API"),
        .flag("no-shrink", "with --full: do not shrink a failure"),
        .value("seed", "S", "run one seed"),
        .value("seeds", "A..B", "run every seed from A to B (default: 1..20; with --full, 1)"),
        .value(
          "nodes", "N", "operations: start with N nodes, 3 to 7 (default: chosen by the seed)"),
        .value("episodes", "N", "operations: run N episodes (default: 10)"),
        .flag("all", "run every built-in scenario that this mode supports"),
        .flag("nightly", "run every long campaign (default seeds: 1..100)"),
        .flag("trace", "print every event; for one seed"),
        .value("threads", "N", "number of seeds to run in parallel (default: 2)"),
        .value(
          "plant", "BUG", choices: Mutant.allCases.map(\.rawValue),
          "plant a bug that the checkers must find; not with --full"),
        .value("history", "FILE", "write the history of keys to FILE; for one seed"),
        .value("picture", "FILE", "write an HTML timeline of the run to FILE; for one seed"),
        .output,
      ], positionalMax: 1,
      examples: [
        Subcommand.Example("simulate generated --full --seeds 1..20", "random features and faults"),
        Subcommand.Example(
          "simulate partition-heals --seeds 1..200", "200 runs of a partition scenario"),
        Subcommand.Example("simulate chaos --seed 7 --trace", "one run, event by event"),
        Subcommand.Example(
          "simulate leader-crash --seed 3 --history run.jsonl --picture run.html",
          "export a run for external checkers and for viewing"),
        Subcommand.Example("simulate operations --seeds 1..500", "random sequences of procedures"),
        Subcommand.Example("simulate --all", "every scenario"),
        Subcommand.Example("simulate --nightly", "every long campaign"),
      ]
    ) { arguments, console in
      guard let slot = Environment.value(SimulatedDrill.slotVariable).flatMap({ Int32($0) }) else {
        return try run(arguments, console)
      }
      try SimulatedDrill.run(
        name: arguments.argument(0, "SCENARIO"), slot: Int(slot), isTraced: arguments.has("trace"),
        program)
      return ExitStatus.success
    }
  }

  private static func run(_ arguments: ArgumentList, _ console: Console) throws -> Int32 {
    let subjects = try subjects(arguments)
    let threads = try arguments.integer("threads", in: 1...64, default: 2)
    if arguments.has("full") {
      return try FullSimulation(arguments: arguments, console: console, threads: threads).run(
        subjects)
    }
    for case .scenario(let file) in subjects {
      if let first = file.scenario.fullStatements.first {
        throw UsageError("\(file.path): '\(first)' requires --full")
      }
    }
    if arguments.has("nightly") { return try runNightly(arguments, console) }
    let seeds = try seeds(arguments)
    var options = Simulation.Options()
    options.mutant = arguments.value("plant").flatMap { Mutant(rawValue: $0) }
    options.isTraced = arguments.has("trace")
    options.keepsHistory = arguments.value("history") != nil
    options.drawsTimeline = arguments.value("picture") != nil
    try checkSingleRun(arguments, runCount: seeds.count * subjects.count)
    var reports: [SimulationReport] = []
    for subject in subjects {
      let report = SimulationProgress.reporting(on: console) { progress in
        progress.begin(subject.name)
        return SimulationRuns.run(
          subject, seeds: seeds, options: options, threads: threads, progress: progress)
      }
      if let verdict = report.verdicts.first { try saveArtifacts(verdict, arguments) }
      if !arguments.wantsJSON { report.show(on: console) }
      reports.append(report)
    }
    if arguments.wantsJSON { console.write(SimulationReport.json(reports)) }
    return reports.allSatisfy(\.isPassed) ? ExitStatus.success : ExitStatus.failure
  }

  static func checkSingleRun(_ arguments: ArgumentList, runCount: Int) throws {
    if runCount > 1, let name = ["trace", "history", "picture"].first(where: arguments.has) {
      throw UsageError("--\(name) requires one scenario and one --seed")
    }
  }

  private static func runNightly(
    _ arguments: ArgumentList, _ console: Console
  ) throws -> Int32 {
    for name in ["trace", "plant", "history", "picture", "output"]
    where arguments.has(name) {
      throw UsageError("--nightly and --\(name) are mutually exclusive")
    }
    let campaigns = NightlyCampaign.all(
      try shipped(arguments), seeds: try seeds(arguments, default: 1...100),
      threads: try arguments.integer("threads", in: 1...64, default: 2))
    return try NightlyCampaign.run(campaigns, on: console)
  }

  /// Writes the history and timeline of a single run, if requested.
  private static func saveArtifacts(_ verdict: Verdict, _ arguments: ArgumentList) throws {
    if let file = arguments.value("history") { try Files.save(file, verdict.history) }
    if let file = arguments.value("picture"), let picture = verdict.timeline {
      try Files.save(file, Array(picture.utf8))
    }
  }

  static func seeds(
    _ arguments: ArgumentList, default fallback: ClosedRange<UInt64> = 1...20
  ) throws -> ClosedRange<UInt64> {
    if let text = arguments.value("seed") {
      guard arguments.value("seeds") == nil else {
        throw UsageError("--seed and --seeds are mutually exclusive")
      }
      guard let seed = UInt64(text) else {
        throw UsageError("--seed is '\(text)': expected a whole number")
      }
      return seed...seed
    }
    guard let text = arguments.value("seeds") else {
      let isSingleRun =
        arguments.has("trace") || arguments.value("history") != nil
        || arguments.value("picture") != nil
      return isSingleRun ? 1...1 : fallback
    }
    guard let dots = text.firstRange(of: ".."), let first = UInt64(text[..<dots.lowerBound]),
      let last = UInt64(text[dots.upperBound...]), first <= last, last - first < 1_000_000
    else {
      throw UsageError("--seeds is '\(text)': expected a range such as 1..200")
    }
    return first...last
  }

  private static func subjects(_ arguments: ArgumentList) throws -> [SimulationSubject] {
    let all = ["nightly", "all"].first(where: arguments.has)
    if let all, !arguments.positional.isEmpty {
      throw UsageError("--\(all) and SCENARIO are mutually exclusive")
    }
    if arguments.positional.first == OperationsPlan.name { return [try operations(arguments)] }
    if let name = ["nodes", "episodes"].first(where: arguments.has) {
      throw UsageError("--\(name) applies only to `simulate operations`")
    }
    guard all == nil else { return try shipped(arguments).map(SimulationSubject.scenario) }
    if arguments.positional.first == ScenarioGenerator.name { return [.generated] }
    if arguments.positional.first == Simulation.membershipName { return [.membership] }
    return [.scenario(try ScenarioFile(try arguments.argument(0, "SCENARIO")))]
  }

  /// Returns the shipped scenarios; those that need whole nodes only with `--full`.
  private static func shipped(_ arguments: ArgumentList) throws -> [ScenarioFile] {
    try ScenarioFile.all().filter { arguments.has("full") || $0.scenario.fullStatements.isEmpty }
  }

  private static func operations(_ arguments: ArgumentList) throws -> SimulationSubject {
    if let name = ["history", "picture"].first(where: arguments.has) {
      throw UsageError(
        "--\(name) requires a SCENARIO: an operations plan may span several clusters")
    }
    let sizes = OperationsPlan.sizes
    let nodes = try arguments.integer("nodes", in: sizes, default: sizes.lowerBound)
    return .operations(
      nodes: arguments.has("nodes") ? nodes : nil,
      episodes: try arguments.integer(
        "episodes", in: 1...OperationsPlan.episodesMax, default: OperationsPlan.defaultEpisodeCount)
    )
  }
}
