internal import Platform
internal import Configuration
internal import Histories
internal import JSONText
internal import ProgramKit
internal import ScenarioKit
internal import ScenarioLanguage

extension DrillCommands {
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
        + DrillContext.reportOptions + [
          .value("history", "FILE", "write the control plane's client history as JSON Lines"),
          .value("picture", "FILE", "write a timeline to FILE.html and FILE.svg"),
          DrillContext.directoryOption,
          .value("api", "URL", "run against the deployed cluster of these nodes, comma-separated"),
          .value("context", "NAME", "run against the deployed cluster of this context"),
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
    // Never read from the environment, so that a cluster cannot be partitioned by accident.
    let api = arguments.value("api") ?? arguments.value("context")
    var arguments = arguments
    if arguments.has("context") { try arguments.loadContext() }
    let refusals = ScenarioPlan.refusals(of: file.scenario, isDeployed: api != nil)
    guard refusals.isEmpty else {
      throw UsageError(
        "\(file.path): not supported on \(api == nil ? "real processes" : "a deployed cluster"): "
          + "\(refusals.joined(separator: ", ")); use simulate instead"
          + (api == nil ? "" : ", or kill and pause nodes in a drill without --api"))
    }
    let seed = UInt64(try arguments.integer("seed", in: 0...Int.max, default: 1))
    let targetOptions = ["api", "context", "token-file", "ca-file"].compactMap { name in
      arguments.value(name).map { " --\(name) \($0)" }
    }
    let command = "\(ThisProgram.name) drill \(file.path) --seed \(seed)" + targetOptions.joined()
    let report = try DrillReport(arguments)
    let result = try DrillContext.with(arguments, launcher, console) { context in
      let drill = ScenarioDrill(file.scenario, command: command, seed: seed, context)
      guard api != nil else { return try drill.run() }
      return try drill.run(
        on: DeployedCluster(arguments, nodeCount: file.scenario.nodeCount, console))
    }
    console.line(
      arguments.wantsJSON
        ? String(decoding: result.verdict.json, as: UTF8.self) : result.verdict.text)
    try write(result, arguments)
    try publish(result.verdict, report, console)
    return result.verdict.outcome == .pass ? ExitStatus.success : ExitStatus.failure
  }

  private static func publish(
    _ verdict: ControlVerdict, _ report: DrillReport?, _ console: Console
  ) throws {
    guard let report else { return }

    report.publish(
      verdict.scenario, isPassed: verdict.outcome == .pass, failures: verdict.failures,
      metrics: try JSONValue.parse(verdict.json), console)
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

  /// Returns the HTML and SVG paths for a name, with or without either extension.
  package static func pictureFiles(_ path: String) -> (html: String, svg: String) {
    var base = path
    for suffix in [".html", ".svg"] where path.hasSuffix(suffix) {
      base = String(path.dropLast(suffix.count))
    }
    return ("\(base).html", "\(base).svg")
  }
}

extension ControlVerdict {
  /// The violated guarantees and unmet expectations.
  var failures: [String] {
    let violations = statistics.filter(\.isFailure).map { "\($0.name): \($0.value)" }
    return violations + expectations.filter { !$0.isMet }.map { "\($0.text): \($0.actual)" }
  }
}
