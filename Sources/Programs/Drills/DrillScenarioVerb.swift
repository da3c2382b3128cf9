internal import Configuration
internal import Histories
internal import JSONText
internal import ProgramKit
internal import ScenarioKit

extension DrillVerbs {
  static func scenario(_ launcher: NodeLauncher) -> Verb {
    Verb(
      "drill", group: .check, summary: "Carry out a scenario's faults on real processes",
      usage: "SCENARIO",
      details: """
        SCENARIO is a file, or the name of one that the program has; a wrong name lists
        them. Starts a cluster of its own, lets clients write at the levels local, quorum
        and ordered through all nodes while the scenario's faults happen to the processes
        and the packets between them, heals everything, and judges: acknowledged writes
        lost, the longest gaps, the time to heal, whether the control state was
        linearizable.
        Exit status 1 when a promise was broken, 64 when processes cannot be made to do
        what the scenario asks. Stops and removes what it made.
        """,
      options: [
        .value("seed", "S", "chooses what clients do (default: 1)"),
        .value("json", "FILE", "write the verdict as JSON too"), DrillReport.option,
        .value("history", "FILE", "write what the clients of the control state did, as JSON lines"),
        .value("picture", "FILE", "write a timeline: FILE.html, and FILE.svg beside it"),
        .value("dir", letter: "d", "DIR", "a directory that does not exist yet (default: in /tmp)"),
      ], positionalMax: 1,
      examples: [
        Verb.Example("drill leader-crash-20", "kill -9 of the leader, twenty times"),
        Verb.Example(
          "drill split-2-3 --picture split.html --json split.json", "thirty seconds of two worlds"),
      ]
    ) { arguments, console in
      let file = try ScenarioFile(try arguments.argument(0, "SCENARIO"))
      let refusals = ScenarioPlan.refusals(of: file.scenario)
      guard refusals.isEmpty else {
        throw UsageError(
          "\(file.path): processes cannot be made to do this: \(refusals.joined(separator: ", ")); "
            + "simulate can")
      }
      let seed = UInt64(try arguments.integer("seed", in: 0...Int.max, default: 1))
      let command = "\(ThisProgram.name) drill \(file.path) --seed \(seed)"
      let report = try DrillReport(arguments)
      let result = try DrillGround.with(arguments, launcher, console) { ground in
        try ScenarioDrill(file.scenario, command: command, seed: seed, ground).run()
      }
      console.line(result.verdict.text)
      try write(result, arguments)
      try tell(result.verdict, report, console)
      return result.verdict.outcome == .pass ? ExitStatus.success : ExitStatus.failure
    }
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
