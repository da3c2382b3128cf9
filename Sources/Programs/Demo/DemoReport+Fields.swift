internal import JSONText
internal import ProgramKit

/// A row of the accuracy table: one agent, or an aggregate of all.
private struct Accuracy: Sendable {
  let name: String
  /// The agent; `nil` for an aggregate.
  let agent: DemoAgent?
  let answered: Int
  let correct: Share
  var color: Console.Color?

  static let accuracyFields: [ReportField<Accuracy>] = [
    ReportField("right", "CORRECT") { .number($0.correct.part, $0.color) },
    ReportField("accuracy", "ACCURACY") { $0.correct.reportValue($0.color) },
    ReportField("interval", "95 % INTERVAL") {
      let bounds = [$0.correct.interval.lowerBound, $0.correct.interval.upperBound]
      return ReportValue(
        .array(bounds.map { .fixedPoint(Int64($0), scale: 3) }), $0.correct.intervalText, $0.color)
    },
  ]

  static let reportFields: [ReportField<Accuracy>] =
    [
      ReportField("name", "AGENT", .left) { .text($0.name, $0.color) },
      ReportField("id") { .text($0.agent?.id) },
      ReportField("node", "NODE", .left) {
        let index = $0.agent.map { $0.home + 1 }
        return ReportValue(.number(index), index.map { "node-\($0)" } ?? "-")
      },
      ReportField("answered", "ANSWERED") { .number($0.answered, $0.color) },
    ] + accuracyFields
}

/// One node's state at the end of the run.
private struct FinalNodeState: Sendable {
  let index: Int
  let state: NodeState
  let view: FinalityView?
  let isEqual: Bool

  static let reportFields: [ReportField<FinalNodeState>] = [
    ReportField("index", "NODE", .left) { ReportValue(.number($0.index), "node-\($0.index)") },
    ReportField("bundles", "BUNDLES") { .number($0.state.bundles) },
    ReportField("operations", "OPERATIONS") { .number($0.state.operations) },
    ReportField("lanesRoot", "LANES ROOT", .left) {
      ReportValue(.string($0.state.lanesRoot), String($0.state.lanesRoot.prefix(12)))
    },
    ReportField("rowsDigest", "ROWS", .left) {
      ReportValue(.string($0.state.rowsDigest), String($0.state.rowsDigest.prefix(12)))
    },
    ReportField("executedHeight", "HEIGHT") { .number($0.view?.executedHeight) },
    ReportField("executedRoot", "LEDGER ROOT", .left) { .text($0.view?.rootText) },
    ReportField("equal", "EQUAL", .left) {
      ReportValue(.bool($0.isEqual), $0.isEqual ? "yes" : "no", $0.isEqual ? .green : .red)
    },
  ]
}

extension DemoReport {
  private static let throughputFields: [ReportField<DemoReport>] = [
    ReportField("operations", "operations   # in ") { .number($0.operations) },
    ReportField("seconds", "# s, ") {
      ReportValue(
        .fixedPoint(Int64($0.milliseconds), scale: 3), Share.tenths($0.milliseconds / 100))
    },
    ReportField("operationsPerSecond", "# per second\n") {
      .fixedPoint($0.operationTenthsPerSecond, 1)
    },
  ]

  private static let outageFields: [ReportField<DemoReport>] = [
    ReportField("node", "outage       node-# killed with SIGKILL ") { .number($0.outage.node) },
    ReportField("question", "at question #, ") { .number($0.outage.question) },
    ReportField("killedMilliseconds", "# s into the run; ") {
      ReportValue(
        .number($0.outage.killedMilliseconds), Share.tenths($0.outage.killedMilliseconds / 100))
    },
    ReportField("downMilliseconds", "restarted after # ms, ") {
      .number($0.outage.downMilliseconds)
    },
    ReportField("readyMilliseconds", "ready in # ms\n") { .number($0.outage.readyMilliseconds) },
    ReportField("bundlesMissed", "             # bundles missed, ") {
      .number($0.outage.bundlesMissed)
    },
    ReportField("catchUpMilliseconds", "caught up # ms after the restart\n") {
      .number($0.outage.catchUpMilliseconds)
    },
    ReportField("answersMeanwhile", "             # answers finalized meanwhile, ") {
      .number($0.outage.answersDuringOutage)
    },
    ReportField("failovers", "# agent failovers\n") { .number($0.failovers) },
    ReportField("answersAcknowledged") { .number($0.acknowledged) },
  ]

  private var verdictFields: [ReportField<DemoVerdict>] {
    [
      ReportField(panel.subject) { .text($0.question.subject) },
      ReportField("truth") { .text($0.question.truth) }, ReportField("swarm") { .text($0.winner) },
      ReportField("equalVotes") { .text($0.plurality) },
      ReportField("margin") { .fixedPoint($0.marginMillionths, 6) },
    ]
  }

  private static let checkFields: [ReportField<DemoCheck>] = [
    ReportField("claim") { .text($0.claim) }, ReportField("holds") { .bool($0.holds) },
    ReportField("faults") { ReportValue(.strings($0.violations)) },
  ]

  private func accuracy(_ name: String, _ correct: Int, _ color: Console.Color? = nil) -> Accuracy {
    Accuracy(
      name: name, agent: nil, answered: verdicts.count, correct: share(correct), color: color)
  }

  private var equalVotes: Accuracy { accuracy("equal votes", pluralityCorrect) }
  private var swarm: Accuracy { accuracy("the swarm", swarmCorrect, .bold) }

  private var agents: [Accuracy] {
    tallies.map {
      Accuracy(
        name: $0.agent.program.name, agent: $0.agent, answered: $0.answered,
        correct: share($0.correct))
    }
  }

  private var nodes: [FinalNodeState] {
    states.enumerated().map { index, state in
      let view = views.indices.contains(index) ? views[index] : nil
      return FinalNodeState(
        index: index + 1, state: state, view: view,
        isEqual: state.agrees(with: states[0]) && view != nil)
    }
  }

  private static let reportFields: [ReportField<DemoReport>] =
    [
      ReportField("succeeded") { .bool($0.succeeded) },
      ReportField("questions") { .number($0.verdicts.count) },
      ReportField("seed") { .number($0.settings.seed) },
      ReportField("agents") { .rows(Accuracy.reportFields, $0.agents) },
      ReportField("equalVotes") { ReportValue(Accuracy.accuracyFields.json(of: $0.equalVotes)) },
      ReportField("swarm") { ReportValue(Accuracy.accuracyFields.json(of: $0.swarm)) },
      ReportField("gain") {
        .fixedPoint(
          Int64($0.share($0.swarmCorrect).permille - $0.share($0.pluralityCorrect).permille), 3)
      },
      ReportField("nodes") { .rows(FinalNodeState.reportFields, $0.nodes) },
    ] + throughputFields + [
      ReportField("outage") { ReportValue(outageFields.json(of: $0)) },
      ReportField("checks") { .rows(checkFields, $0.checks) },
      ReportField("verdicts") { .rows($0.verdictFields, $0.verdicts) },
      ReportField("warning") { _ in .text(ThisProgram.quickBuildWarning) },
    ]

  /// The report as JSON.
  var json: [UInt8] { DemoReport.reportFields.json(of: self).compact }

  /// Returns the report as text.
  func text(_ console: Console) -> String {
    var text =
      "\n" + Accuracy.reportFields.table(of: agents + [equalVotes, swarm]).text(console) + "\n"
      + conclusion + "\n" + gainSentence + "\n"
    text += "\n" + FinalNodeState.reportFields.table(of: nodes).text(console) + "\n"
    text +=
      DemoReport.throughputFields.prose(of: self) + DemoReport.outageFields.prose(of: self) + "\n"
    for check in checks {
      let mark = check.holds ? console.colored("ok    ", .green) : console.colored("FAILED", .red)
      text += "\(mark) \(check.claim)\n"
      for fault in check.violations.prefix(5) { text += "       \(fault)\n" }
      if check.violations.count > 5 { text += "       and \(check.violations.count - 5) more\n" }
    }
    if let warning = ThisProgram.quickBuildWarning {
      text += "\n\(console.colored("note:", .yellow)) \(warning)\n"
    }
    return text
  }
}

extension Share {
  /// Formats the share as a report value.
  func reportValue(_ color: Console.Color? = nil) -> ReportValue {
    ReportValue(.fixedPoint(Int64(permille), scale: 3), "\(self)", color)
  }
}
