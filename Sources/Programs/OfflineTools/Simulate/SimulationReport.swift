internal import Histories
internal import JSONText
internal import Primitives
internal import ProgramKit
internal import Simulator

/// The results of one scenario's runs.
struct SimulationReport: Sendable {
  private static let failuresShownMax = 10

  let subject: SimulationSubject
  let mutant: Mutant?
  /// One per seed, in ascending order.
  let verdicts: [Verdict]
  let wallNanoseconds: UInt64

  var isPassed: Bool { failedRuns.isEmpty }

  /// The runs that violated an invariant.
  private var failedRuns: [Verdict] { verdicts.filter { $0.violation != nil } }

  private var probes: ProbeCounts {
    verdicts.reduce(into: ProbeCounts()) { $0.add($1.probes) }
  }

  private var workload: WorkloadReport {
    verdicts.reduce(into: WorkloadReport()) { $0.add($1.workload) }
  }

  private var simulatedNanoseconds: UInt64 {
    verdicts.reduce(0) { $0 + $1.simulated.nanoseconds }
  }

  // MARK: Report fields

  private static let summaryFields: [ReportField<SimulationReport>] = [
    ReportField("scenario", " #: ") { .text($0.subject.name) },
    ReportField("passed") { .bool($0.isPassed) },
    ReportField("seeds", "#, ") {
      let count = $0.verdicts.count
      return ReportValue(.number(count), count == 1 ? "1 seed" : "\(count) seeds")
    },
    ReportField("violations", "# violations\n") { .number($0.failedRuns.count) },
    ReportField("virtualMilliseconds", "     # virtual seconds ") {
      ReportValue(
        .number($0.simulatedNanoseconds / 1_000_000),
        "\($0.simulatedNanoseconds / 1_000_000_000)")
    },
    ReportField("wallMilliseconds", "in # s: ") { time($0.wallNanoseconds) },
    ReportField("virtualSecondsPerSecond", "# times real time\n") {
      .number($0.simulatedNanoseconds / max(1, $0.wallNanoseconds))
    },
    ReportField("probes") { report in
      let probes = report.probes
      return ReportValue(
        .object(Probe.allCases.map { JSONMember(key: $0.rawValue, value: .number(probes[$0])) }))
    },
    ReportField("runs") { report in ReportValue(.array(report.verdicts.map(report.json))) },
  ]

  /// A count of one run or the sum over several.
  private static func sum(
    _ key: String, _ label: String, _ read: @escaping @Sendable (Verdict) -> Int
  ) -> ReportField<[Verdict]> {
    ReportField(key, label) { .number($0.reduce(0) { $0 + read($1) }) }
  }

  private static let writes = [
    sum("submitted", "     writes: # submitted, ") { $0.writes.submitted },
    sum("local", "# local, ") { $0.writes.local }, sum("quorum", "# quorum, ") { $0.writes.quorum },
    sum("final", "# final, ") { $0.writes.final },
    sum("undecided", "# undecided, ") { $0.writes.undecided },
    sum("refused", "# rejected, ") { $0.writes.overloaded },
    sum("cutOff", "# interrupted\n") { $0.writes.interrupted },
  ]

  private static let commands =
    [
      sum("commandsConfirmed", "     commands: # confirmed, ") { $0.commands.confirmed },
      sum("commandsRead", "# read, ") { $0.commands.read },
      sum("commandsUnknown", "# unknown, ") { $0.commands.unknown },
      sum("commandsRefused", "# rejected; ") { $0.commands.refused },
    ] + [
      ReportField<[Verdict]>("longestGapMilliseconds", "longest gap between confirmations # s\n") {
        time($0.map(\.commands.longestGap.nanoseconds).max() ?? 0)
      }
    ]

  /// Formats a duration: milliseconds in JSON, seconds in text.
  private static func time(_ nanoseconds: UInt64) -> ReportValue {
    ReportValue(.number(nanoseconds / 1_000_000), seconds(nanoseconds))
  }

  private static func seconds(_ nanoseconds: UInt64) -> String {
    let milliseconds = nanoseconds / 1_000_000
    let fraction = String(1_000 + milliseconds % 1_000).dropFirst()
    return "\(milliseconds / 1_000).\(fraction)"
  }

  // MARK: Text output

  /// Prints the report, after the trace when there is one.
  func show(on console: Console) {
    for line in verdicts.flatMap(\.trace) { console.line(line) }
    let verdict = isPassed ? console.colored("PASS", .green) : console.colored("FAIL", .red)
    console.write(verdict + SimulationReport.summaryFields.prose(of: self))
    console.write(SimulationReport.writes.prose(of: verdicts))
    if verdicts.contains(where: { $0.commands.hasAttempts }) {
      console.write(SimulationReport.commands.prose(of: verdicts))
    }
    for line in workload.lines { console.line("     " + line) }
    let times = verdicts.compactMap { $0.convergedAfter?.nanoseconds }.sorted()
    if let worst = times.last {
      let median = SimulationReport.seconds(times[times.count / 2])
      console.line(
        "     time to heal: converged after \(median) s (p50), "
          + "\(SimulationReport.seconds(worst)) s (max)")
    }
    showProbes(on: console)
    if verdicts.count == 1, let run = verdicts.first { console.line("     audit \(run.audit)") }
    for failure in failures.prefix(SimulationReport.failuresShownMax) {
      let parts = failure.finding.split(separator: ":", maxSplits: 1)
      console.line(console.colored("     \(parts[0])", .red) + ":\(parts[1])")
      for line in failure.details { console.line(line) }
    }
    let omittedCount = failures.count - SimulationReport.failuresShownMax
    if omittedCount > 0 { console.line("     and \(omittedCount) more") }
  }

  private func showProbes(on console: Console) {
    let probes = probes
    let hit = Probe.allCases.filter { probes[$0] > 0 }
    let missed = Probe.allCases.filter { probes[$0] == 0 }
    console.line(
      "     hit: " + hit.map { "\($0.rawValue) \(probes[$0])" }.joined(separator: ", "))
    if !missed.isEmpty {
      console.line("     never hit: " + missed.map(\.rawValue).joined(separator: ", "))
    }
  }

  /// Returns the command that reproduces a run.
  private func command(_ verdict: Verdict) -> String {
    let plant = mutant.map { " --plant \($0.rawValue)" } ?? ""
    return "\(ThisProgram.name) simulate \(subject.arguments(of: verdict))\(plant) --trace"
  }

  /// The failed runs, each with its violation and the command that reproduces it.
  var failures: [NightlyCampaign.Failure] {
    verdicts.compactMap { verdict in
      verdict.violation.map { violation in
        let node = violation.node.map { ", node \($0 + 1)" } ?? ""
        let at = SimulationReport.seconds(violation.at.nanoseconds)
        return NightlyCampaign.Failure(
          finding: "seed \(verdict.seed): \(violation.checker.rawValue) at \(at) s\(node): "
            + violation.detail,
          sequence: subject.sequence(of: verdict), command: command(verdict))
      }
    }
  }

  // MARK: JSON output

  /// All reports as one document.
  static func json(_ reports: [SimulationReport]) -> JSONValue {
    [
      "passed": .bool(reports.allSatisfy(\.isPassed)),
      "scenarios": .array(reports.map { summaryFields.json(of: $0) }),
    ]
  }

  private func json(of verdict: Verdict) -> JSONValue {
    var fields = [
      JSONMember(key: "seed", value: .number(verdict.seed)),
      JSONMember(key: "audit", value: .string(verdict.audit)),
      JSONMember(key: "events", value: .number(verdict.events)),
      JSONMember(key: "bundles", value: .number(verdict.bundles)),
    ]
    fields += (SimulationReport.writes + SimulationReport.commands).members(of: [verdict])
    fields += verdict.workload.json
    if let converged = verdict.convergedAfter {
      fields.append(
        JSONMember(
          key: "convergedAfterMilliseconds", value: .number(converged.nanoseconds / 1_000_000)))
    }
    if verdict.episodeCount > 0 {
      let lines = subject.sequence(of: verdict).map(JSONValue.string)
      fields.append(JSONMember(key: "episodes", value: .array(lines)))
    }
    if let violation = verdict.violation {
      let details: JSONValue = [
        "checker": .string(violation.checker.rawValue),
        "atMilliseconds": .number(violation.at.nanoseconds / 1_000_000),
        "node": .number(violation.node.map { $0 + 1 }), "detail": .string(violation.detail),
        "replay": .string(command(verdict)),
      ]
      fields.append(JSONMember(key: "violation", value: details))
    }
    return .object(fields)
  }
}

extension Verdict.Commands {
  /// Whether any client sent a control plane request.
  fileprivate var hasAttempts: Bool { confirmed + read + unknown + refused > 0 }
}
