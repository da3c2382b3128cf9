internal import Drills
internal import Platform
package import ProgramKit

/// `simulate failures`: loses each node and each region of a cluster in a whole-node simulation.
package enum SimulateFailuresCommand {
  /// A function that reads the layout of the running cluster that the arguments name.
  package typealias LayoutReader = @Sendable (ArgumentList) throws -> ClusterLayout

  /// The seed that `simulate FILE --full` uses by default, so that it replays a saved scenario.
  private static let seed: UInt64 = 1

  private static let details = """
    Takes the members, roles, regions and measured round trips of a running cluster,
    which it only reads, or a layout from --regions or --nodes; 2 to 16 nodes. It then
    simulates whole nodes, and silently loses each node and each region in turn. For
    each consistency level it prints whether the surviving nodes serve it, the outage,
    and the p50 and p99 latency, and for a lost level the reason and the remedy.

    --save writes each scenario for `drill` and `simulate --full`. For a running cluster
    it adds NAME.deployed.txt for `drill --api`, without the roles and distances.

    A lost level is a result. Exits 1 if a run violates a guarantee.
    """

  /// Returns the command.
  package static func command(_ readLayout: @escaping LayoutReader) -> Subcommand {
    Subcommand(
      "simulate failures", group: .check,
      summary: "Show which consistency levels survive the loss of each node and region",
      details: details,
      options: [
        .value(
          "regions", "LAYOUT", "simulate these regions and numbers of nodes: eu=2,us=2,asia=1"),
        .value("nodes", "N", "simulate N nodes at one site"),
        .value(
          "round-trip", "MS",
          "round trip between regions, unless measured "
            + "(default: \(FailureModel.defaultRoundTripMilliseconds))"),
        .value("save", "DIR", "write each failure's scenario to DIR"),
        .value("picture", "FILE", "write the table to FILE as an HTML page"),
        .value("threads", "N", "number of parallel runs (default: 2)"),
        APIOptions.api, APIOptions.tokenFile, APIOptions.caFile, .output,
      ],
      examples: [
        Subcommand.Example("simulate failures", "the cluster in ./swarm"),
        Subcommand.Example(
          "simulate failures --regions eu=2,us=2,asia=1 --picture failures.html",
          "a planned cluster"),
        Subcommand.Example(
          "simulate failures --api 192.0.2.1:8001 --save failures",
          "a deployed cluster, with scenarios for drills"),
      ]
    ) { try run($0, $1, readLayout) }
  }

  private static func run(
    _ arguments: ArgumentList, _ console: Console, _ readLayout: LayoutReader
  ) throws -> Int32 {
    let threads = try arguments.integer("threads", in: 1...64, default: 2)
    let model = try model(arguments, readLayout)
    let scenarios = model.failures.map { FailureScenario($0, of: model) }
    if let directory = arguments.value("save") {
      let isRunning = !["regions", "nodes"].contains(where: arguments.has)
      try save(scenarios, in: directory, isRunning: isRunning)
    }
    // A path that cannot be written is reported before the runs, not after them.
    if let path = arguments.value("picture") { try Files.save(path, []) }
    let report = FailureReport(model, try simulate(scenarios, threads: threads, console))
    if arguments.wantsJSON {
      console.write(report.json)
    } else {
      console.write(report.text(console))
    }
    if let path = arguments.value("picture") { try Files.save(path, Array(report.html.utf8)) }
    return report.isPassed ? ExitStatus.success : ExitStatus.failure
  }

  private static func model(
    _ arguments: ArgumentList, _ readLayout: LayoutReader
  ) throws -> FailureModel {
    let sources = ["regions", "nodes", "api", "dir", "context"].filter(arguments.has)
    guard sources.count <= 1 else {
      throw UsageError("--\(sources[0]) and --\(sources[1]) are mutually exclusive")
    }
    let roundTrip = try arguments.integer(
      "round-trip", in: 1...FailureModel.roundTripMillisecondsMax,
      default: FailureModel.defaultRoundTripMilliseconds)
    if let text = arguments.value("regions") {
      return try FailureModel(regions: text, roundTripMilliseconds: roundTrip)
    }
    if let text = arguments.value("nodes") {
      guard !arguments.has("round-trip") else {
        throw UsageError("--round-trip applies between regions: use --regions instead of --nodes")
      }
      return try FailureModel(nodes: ArgumentList.integer(text, "--nodes", in: FailureModel.sizes))
    }
    let target = try ClusterTarget(arguments)
    guard target.isNamed || target.directory != nil else {
      throw UsageError(
        "no cluster specified: pass --api URL for a running one, or a layout such as "
          + "--regions eu=2,us=2,asia=1 or --nodes 5")
    }
    return try FailureModel(measured: readLayout(arguments), roundTripMilliseconds: roundTrip)
  }

  private static func save(
    _ scenarios: [FailureScenario], in directory: String, isRunning: Bool
  ) throws {
    func save(_ lines: [String], as name: String) throws {
      try Files.save("\(directory)/\(name).txt", lines.flatMap { "\($0)\n".utf8 })
    }
    try Files.makeDirectory(directory)
    for scenario in scenarios {
      let name = scenario.failure.name
      try save(scenario.statements, as: name)
      if isRunning { try save(scenario.deployedStatements, as: "\(name).deployed") }
    }
  }

  private static func simulate(
    _ scenarios: [FailureScenario], threads: Int, _ console: Console
  ) throws -> [FailureOutcome] {
    let inputs = scenarios.map {
      FullScenario(name: $0.failure.name, seed: seed, statements: $0.statements)
    }
    for input in inputs { try input.validate() }
    console.error("simulating \(inputs.count) failures")
    let runs = try SimulationProgress.reporting(on: console) { progress in
      progress.begin("failures")
      progress.expect(runs: inputs.count)
      return try FullRun.all(inputs, threads: threads, nil, console, progress: progress)
    }
    return try zip(scenarios, runs).map { try FailureOutcome($0, result: $1.result) }
  }
}
