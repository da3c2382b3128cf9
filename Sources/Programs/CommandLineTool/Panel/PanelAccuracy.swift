internal import JSONText
internal import ProgramKit

/// `panel report`: a panel's accuracy beside that of its members, on resolved questions.
struct PanelAccuracy {
  static let command = Subcommand(
    "panel report", group: .panel,
    summary: "Compare a panel with each member on resolved questions",
    details: """
      Declare correct answers with ask --truth or panel resolve. A member is judged by its
      first draft, before any debate, and no draft counts as wrong. ONLY PANEL and ONLY
      MEMBER count the questions that just one of the two got right; unless they differ by
      more than twice the square root of their sum, the difference may be chance.
      Unanimous means that all who were asked answered, and alike.

      The charts show the track record that panel calibrate builds: accuracy against model
      calls, cross-validated, and against the confidence that replies report. The strategies
      are the best member alone, adaptive, everyone by WEIGHT (1,000 times its odds of being
      right), and equal votes. Calibration itself decides adaptively, whatever the rule.
      """,
    options: [.value("limit", "N", "the last N resolved questions (default: 1000)")]
      + PanelHome.options,
    examples: [.init("panel report", "the panel in ./swarm")]
  ) { arguments, console in
    let home = try PanelHome(arguments)
    let limit = try arguments.integer("limit", in: 1...1_000_000, default: 1_000)
    var report = PanelAccuracy()
    let client = try home.client(arguments, needsToken: false)
    try client.forEachPage(
      of: "consultations", at: "/v1/panels/\(home.name)/consultations?resolved=true",
      cursor: "after"
    ) { page in
      for consultation in page.prefix(limit - report.panel.questions) { report.add(consultation) }
      return report.panel.questions < limit
    }
    let records = try TrackRecordReport.all(of: home.name, client)
    let shown = records.prefix(1) + records.dropFirst().filter { $0.truthCount > 0 }
    console.write(
      arguments, report.json.merging(["record": records.first?.json]),
      report.text(console) + shown.map { "\n" + $0.text(console) }.joined())
    return ExitStatus.success
  }

  private struct Tally {
    let name: String
    var agent: String?
    var questions = 0
    var correct = 0
    var onlyPanel = 0
    var onlyMember = 0

    mutating func add(_ isRight: Bool, panel isPanelRight: Bool) {
      questions += 1
      correct += isRight ? 1 : 0
      onlyPanel += isPanelRight && !isRight ? 1 : 0
      onlyMember += isRight && !isPanelRight ? 1 : 0
    }
  }

  private var panel = Tally(name: "(panel)")
  private var members: [Tally] = []
  private var agreement = ["unanimous", "majority", "no majority"].map { Tally(name: $0) }

  private static func columns(_ title: String) -> [ReportField<Tally>] {
    [
      ReportField("name", title, .left) {
        ReportValue(.string($0.name), ScreenText.sanitized($0.name))
      },
      ReportField("questions", "QUESTIONS") { .number($0.questions) },
      ReportField("correct", "CORRECT") { .number($0.correct) },
      ReportField("percent", "%") { .decimal(100 * Double($0.correct) / Double($0.questions), 1) },
    ]
  }

  private static let memberColumns =
    columns("MEMBER") + [
      ReportField("agent") { .text($0.agent) },
      ReportField("onlyPanel", "ONLY PANEL") { .number($0.agent == nil ? nil : $0.onlyPanel) },
      ReportField("onlyMember", "ONLY MEMBER") { .number($0.agent == nil ? nil : $0.onlyMember) },
    ]

  private mutating func add(_ consultation: JSONValue) {
    let isRight = consultation["correct"]?.bool == true
    panel.add(isRight, panel: isRight)
    let (agreeing, answered) = (
      consultation["agreeing"]?.integer ?? 0, consultation["answered"]?.integer ?? 0
    )
    agreement[agreeing == consultation["asked"]?.integer ? 0 : agreeing > answered / 2 ? 1 : 2].add(
      isRight, panel: isRight)
    for member in consultation["members"]?.array ?? [] where member["correct"] != nil {
      let index = members.firstIndex { $0.agent == member["agent"]?.string } ?? members.count
      if index == members.count {
        members.append(Tally(name: member["name"]?.string ?? "", agent: member["agent"]?.string))
      }
      members[index].add(member["correct"]?.bool == true, panel: isRight)
    }
  }

  private var json: JSONValue {
    [
      "panel": Self.columns("").json(of: panel),
      "members": ReportValue.rows(Self.memberColumns, members).json,
      "agreement": ReportValue.rows(Self.columns(""), agreement).json,
    ]
  }

  private func text(_ console: Console) -> String {
    guard panel.questions > 0 else {
      return "no resolved questions; declare answers with ask --truth or panel resolve\n"
    }
    return "resolved questions of every kind, also those from before a calibration's restart\n\n"
      + Self.memberColumns.table(of: [panel] + members).text(console) + "\n"
      + Self.columns("AGREEMENT").table(of: agreement).text(console)
  }
}
