internal import JSONText
internal import ProgramKit

/// A row of the table of accuracies: an agent, or what all of them come to.
private struct Accuracy: Sendable {
  let name: String
  /// The agent; `nil` for all of them.
  let agent: DemoAgent?
  let answered: Int
  let right: Share
  var color: Console.Color?

  static let part: [ReportField<Accuracy>] = [
    ReportField("right", "CORRECT") { .number($0.right.part, $0.color) },
    ReportField("accuracy", "ACCURACY") { $0.right.figure($0.color) },
    ReportField("interval", "95 % INTERVAL") {
      let bounds = [$0.right.interval.lowerBound, $0.right.interval.upperBound]
      return FigureValue(
        .array(bounds.map { .fixedPoint(Int64($0), scale: 3) }), $0.right.intervalText, $0.color)
    },
  ]

  static let figures: [ReportField<Accuracy>] =
    [
      ReportField("name", "AGENT", .left) { .text($0.name, $0.color) },
      ReportField("id") { .text($0.agent?.id) },
      ReportField("node", "NODE", .left) {
        let index = $0.agent.map { $0.home + 1 }
        return FigureValue(.number(index), index.map { "node-\($0)" } ?? "-")
      },
      ReportField("answered", "ANSWERED") { .number($0.answered, $0.color) },
    ] + part
}

/// What one node holds in the end.
private struct NodeEnd: Sendable {
  let index: Int
  let state: NodeState
  let view: FinalityView?
  let isEqual: Bool

  static let figures: [ReportField<NodeEnd>] = [
    ReportField("index", "NODE", .left) { FigureValue(.number($0.index), "node-\($0.index)") },
    ReportField("bundles", "BUNDLES") { .number($0.state.bundles) },
    ReportField("operations", "OPERATIONS") { .number($0.state.operations) },
    ReportField("lanesRoot", "LANES ROOT", .left) {
      FigureValue(.string($0.state.lanesRoot), String($0.state.lanesRoot.prefix(12)))
    },
    ReportField("rowsDigest", "ROWS", .left) {
      FigureValue(.string($0.state.rowsDigest), String($0.state.rowsDigest.prefix(12)))
    },
    ReportField("executedHeight", "HEIGHT") { .number($0.view?.executedHeight) },
    ReportField("executedRoot", "LEDGER ROOT", .left) { .text($0.view?.rootText) },
    ReportField("equal", "EQUAL", .left) {
      FigureValue(.bool($0.isEqual), $0.isEqual ? "yes" : "no", $0.isEqual ? .green : .red)
    },
  ]
}

extension DemoReport {
  private static let work: [ReportField<DemoReport>] = [
    ReportField("operations", "operations   # in ") { .number($0.operations) },
    ReportField("seconds", "# s, ") {
      FigureValue(
        .fixedPoint(Int64($0.milliseconds), scale: 3), Share.tenths($0.milliseconds / 100))
    },
    ReportField("operationsPerSecond", "# per second\n") {
      .fixedPoint($0.operationTenthsPerSecond, 1)
    },
  ]

  private static let outageFigures: [ReportField<DemoReport>] = [
    ReportField("node", "outage       node-# killed with SIGKILL ") { .number($0.outage.node) },
    ReportField("question", "at question #, ") { .number($0.outage.question) },
    ReportField("killedMilliseconds", "# s into the run; ") {
      FigureValue(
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
      .number($0.outage.answersMeanwhile)
    },
    ReportField("failovers", "# agent failovers\n") { .number($0.failovers) },
    ReportField("answersAcknowledged") { .number($0.acknowledged) },
  ]

  private var verdictFigures: [ReportField<DemoVerdict>] {
    [
      ReportField(panel.subject) { .text($0.question.subject) },
      ReportField("truth") { .text($0.question.truth) }, ReportField("swarm") { .text($0.winner) },
      ReportField("equalVotes") { .text($0.plurality) },
      ReportField("margin") { .fixedPoint($0.marginMillionths, 6) },
    ]
  }

  private static let checkFigures: [ReportField<DemoCheck>] = [
    ReportField("claim") { .text($0.claim) }, ReportField("holds") { .bool($0.holds) },
    ReportField("faults") { FigureValue(.strings($0.faults)) },
  ]

  private func accuracy(_ name: String, _ right: Int, _ color: Console.Color? = nil) -> Accuracy {
    Accuracy(
      name: name, agent: nil, answered: verdicts.count, right: share(right), color: color)
  }

  private var equalVotes: Accuracy { accuracy("equal votes", pluralityRight) }
  private var swarm: Accuracy { accuracy("the swarm", swarmRight, .bold) }

  private var agents: [Accuracy] {
    tallies.map {
      Accuracy(
        name: $0.agent.program.name, agent: $0.agent, answered: $0.answered,
        right: share($0.right))
    }
  }

  private var nodes: [NodeEnd] {
    states.enumerated().map { place, state in
      let view = views.indices.contains(place) ? views[place] : nil
      return NodeEnd(
        index: place + 1, state: state, view: view,
        isEqual: state.agrees(with: states[0]) && view != nil)
    }
  }

  private static let figures: [ReportField<DemoReport>] =
    [
      ReportField("succeeded") { .bool($0.succeeded) },
      ReportField("questions") { .number($0.verdicts.count) },
      ReportField("seed") { .number($0.settings.seed) },
      ReportField("agents") { .rows(Accuracy.figures, $0.agents) },
      ReportField("equalVotes") { FigureValue(Accuracy.part.json(of: $0.equalVotes)) },
      ReportField("swarm") { FigureValue(Accuracy.part.json(of: $0.swarm)) },
      ReportField("gain") {
        .fixedPoint(
          Int64($0.share($0.swarmRight).permille - $0.share($0.pluralityRight).permille), 3)
      },
      ReportField("nodes") { .rows(NodeEnd.figures, $0.nodes) },
    ] + work + [
      ReportField("outage") { FigureValue(outageFigures.json(of: $0)) },
      ReportField("checks") { .rows(checkFigures, $0.checks) },
      ReportField("verdicts") { .rows($0.verdictFigures, $0.verdicts) },
    ]

  /// The report for programs.
  var json: [UInt8] { DemoReport.figures.json(of: self).compact }

  /// The report for people.
  func text(_ console: Console) -> String {
    var text =
      "\n" + Accuracy.figures.table(of: agents + [equalVotes, swarm]).text(console) + "\n"
      + conclusion + "\n" + gainSentence + "\n"
    text += "\n" + NodeEnd.figures.table(of: nodes).text(console) + "\n"
    text += DemoReport.work.prose(of: self) + DemoReport.outageFigures.prose(of: self) + "\n"
    for check in checks {
      let mark = check.holds ? console.colored("ok    ", .green) : console.colored("FAILED", .red)
      text += "\(mark) \(check.claim)\n"
      for fault in check.faults.prefix(5) { text += "       \(fault)\n" }
      if check.faults.count > 5 { text += "       and \(check.faults.count - 5) more\n" }
    }
    return text
  }
}

extension Share {
  /// The share as results tell it.
  func figure(_ color: Console.Color? = nil) -> FigureValue {
    FigureValue(.fixedPoint(Int64(permille), scale: 3), "\(self)", color)
  }
}
