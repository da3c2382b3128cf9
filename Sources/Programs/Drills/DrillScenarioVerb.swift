internal import Platform
internal import Configuration
internal import Histories
internal import JSONText
internal import ProgramKit
internal import ScenarioKit
internal import Simulator

extension DrillVerbs {
  static func scenario(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "drill", group: .check, summary: "Run a scenario's faults against real processes",
      usage: "SCENARIO",
      details: """
        SCENARIO is a file or the name of a built-in scenario; an unknown name lists them.
        Starts a temporary cluster and injects the scenario's process and network faults
        while clients write and answer questions through all nodes. It then heals all faults
        and reports availability, lost writes, refused answers, the recovery time, whether
        the control plane was linearizable, and the statements that it skipped.

        With --api it runs against a deployed cluster instead: the load goes to a scratch
        swarm, and only network faults are injected. They affect all traffic between the
        nodes, and expire within 10 s if the drill dies. This needs the operator token, and
        "remoteFaults": true in every node.json.

        Exits 1 if a guarantee was violated, or 64 if the scenario cannot run on real
        processes. Removes the temporary cluster or the scratch swarm afterwards.
        """,
      options: [.value("seed", "S", "random seed for the clients (default: 1)")]
        + DrillGround.reportOptions + [
          .value("history", "FILE", "write the control plane's client history as JSON Lines"),
          .value("picture", "FILE", "write a timeline to FILE.html and FILE.svg"),
          DrillGround.directoryOption,
          .value("api", "URL", "run against the deployed cluster of these nodes, comma-separated"),
          APIOptions.tokenFile, APIOptions.caFile,
        ], positionalMax: 1,
      examples: [
        Subcommand.Example("drill leader-crash-20", "kill -9 of the leader, twenty times"),
        Subcommand.Example(
          "drill split-2-3 --picture split.html --json split.json",
          "a 30-second partition, with a timeline and a JSON verdict"),
      ]
    ) { arguments, console in try runScenario(arguments, launcher, console) }
  }

  private static func runScenario(
    _ arguments: ArgumentList, _ launcher: NodeLauncher, _ console: Console
  ) throws -> Int32 {
    let file = try ScenarioFile(try arguments.argument(0, "SCENARIO"))
    // Never from the environment: nobody must partition a cluster by accident.
    let api = arguments.value("api")
    let refusals = ScenarioPlan.refusals(of: file.scenario, isDeployed: api != nil)
    guard refusals.isEmpty else {
      throw UsageError(
        "\(file.path): not supported on \(api == nil ? "real processes" : "a deployed cluster"): "
          + "\(refusals.joined(separator: ", ")); use simulate instead"
          + (api == nil ? "" : ", or kill and pause nodes in a drill without --api"))
    }
    let seed = UInt64(try arguments.integer("seed", in: 0...Int.max, default: 1))
    let place = ["api", "token-file", "ca-file"].compactMap { name in
      arguments.value(name).map { " --\(name) \($0)" }
    }
    let command = "\(ThisProgram.name) drill \(file.path) --seed \(seed)" + place.joined()
    let report = try DrillReport(arguments)
    let result = try DrillGround.with(arguments, launcher, console) { ground in
      let drill = ScenarioDrill(file.scenario, command: command, seed: seed, ground)
      guard api != nil else { return try drill.run() }
      return try drill.run(
        on: DeployedCluster(arguments, nodeCount: file.scenario.nodeCount, console))
    }
    console.line(result.verdict.text)
    try write(result, arguments)
    try tell(result.verdict, report, console)
    return result.verdict.outcome == .pass ? ExitStatus.success : ExitStatus.failure
  }

  private static func tell(
    _ verdict: ControlVerdict, _ report: DrillReport?, _ console: Console
  ) throws {
    guard let report else { return }
    let broken = verdict.figures.filter(\.isBad).map { "\($0.name): \($0.value)" }
    let unmet = verdict.expectations.filter { !$0.isMet }.map { "\($0.text): \($0.found)" }
    report.tell(
      verdict.scenario, isPassed: verdict.outcome == .pass, failures: broken + unmet,
      figures: try JSONValue.parse(verdict.json), console)
  }

  private static func write(_ result: ScenarioDrill.Result, _ arguments: ArgumentList) throws {
    if let path = arguments.value("json") {
      try Files.save(path, result.verdict.json + [0x0A])
    }
    if let path = arguments.value("history") {
      var writer = HistoryWriter()
      try Files.save(path, writer.text(of: result.history))
    }
    if let path = arguments.value("picture") {
      let (html, svg) = pictureFiles(try Files.absolute(path))
      try Files.save(html, Array(result.timeline.html.utf8))
      try Files.save(svg, Array(result.timeline.svg.utf8))
    }
  }

  /// The page and the picture that belong to one name, whose ending may be there or not.
  package static func pictureFiles(_ path: String) -> (html: String, svg: String) {
    var base = path
    for ending in [".html", ".svg"] where path.hasSuffix(ending) {
      base = String(path.dropLast(ending.count))
    }
    return ("\(base).html", "\(base).svg")
  }
}
