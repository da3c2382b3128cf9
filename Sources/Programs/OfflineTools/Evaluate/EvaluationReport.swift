internal import JSONText
internal import ProgramKit

extension Evaluation {
  private static let crowdFields: [ReportField<Evaluation>] = [
    ReportField("questions", "# questions, ") { .number($0.crowd.questions.count) },
    ReportField("agents", "# agents, ") { .number($0.crowd.agentCount) },
    ReportField("answers", "# answers, ") { .number($0.crowd.answerCount) },
    ReportField("choices", "#\n") {
      ReportValue(
        .number($0.crowd.choiceCount),
        $0.crowd.choiceCount.map { "\($0) choices" } ?? "open-ended questions")
    },
    ReportField("told", "# with ground truth revealed, ") { .number($0.revealedCount) },
    ReportField("judged", "# held out for scoring\n\n") { .number($0.heldOutCount) },
    ReportField("seed") { .number($0.settings.seed) },
  ]

  /// The result columns for each rule. The text table shows attacks only if there were any.
  private var ruleColumns: [ReportField<Entry>] {
    func ratio(
      _ key: String, _ label: String?, _ read: @escaping @Sendable (Entry) -> Double?
    ) -> ReportField<Entry> {
      ReportField(key, label) { entry in
        let ratio = read(entry)
        let percent = ReportValue.decimal(ratio.map { $0 * 100 }, 1).text
        return ReportValue(ReportValue.decimal(ratio, 4).json, ratio == nil ? "-" : "\(percent) %")
      }
    }
    let hasColluders = entries.contains { $0.attackedAccuracy != nil }
    return [
      ReportField("name", "RULE", .left) { .text($0.rule) },
      ratio("accuracy", "ACCURACY") { $0.quality?.accuracy },
      ReportField("brier", "BRIER") {
        ReportValue(
          ReportValue.decimal($0.quality?.brier, 4).json,
          ReportValue.decimal($0.quality?.brier, 3).text)
      },
      ratio("coverage", "COVERAGE AT \(settings.precisionPercent) %") { $0.quality?.coverage },
      ratio("accuracyUnderAttack", hasColluders ? "ACCURACY UNDER ATTACK" : nil) {
        $0.attackedAccuracy
      }, ReportField("use", "USE", .left) { .text($0.use.rawValue) },
    ]
  }

  /// Returns the human-readable report.
  func text(_ console: Console) -> String {
    guard heldOutCount > 0 else {
      return Evaluation.crowdFields.prefix(4).map(\.self).prose(of: self)
        + "No ground truth, so the rules are not scored.\n"
    }
    let hint =
      "\nWithout ground truth, colluding agents look like experts; reveal some with --golden 10%.\n"
    return Evaluation.crowdFields.prose(of: self) + ruleColumns.table(of: entries).text(console)
      + (revealedCount == 0 ? hint : "")
  }

  /// The outcome of each question, as CSV.
  var outcomesTable: String {
    var lines = ["question,answers,outcome,share,consensus,second_opinion,second_share,truth"]
    for (index, question) in crowd.questions.enumerated() {
      let labels = crowd.labels(of: question)
      let votes = labels.map { label in question.answers.count { $0.label == label } }
      let cells = [outcomes.nodes[index], outcomes.estimate[index]].map { shares in
        let best = shares.indices.max { (shares[$0], votes[$0]) < (shares[$1], votes[$1]) } ?? 0
        return (text: crowd.labelTexts[labels[best]], millionths: shares[best])
      }
      let fields =
        [question.name, "\(question.answers.count)", cells[0].text]
        + [
          ReportValue.decimal(cells[0].millionths, 4).text,
          cells[0].millionths * 3 > 2 ? "yes" : "no",
        ]
        + [cells[1].text, ReportValue.decimal(cells[1].millionths, 4).text]
        + [question.truth.map { crowd.labelTexts[$0] } ?? ""]
      lines.append(fields.map(Evaluation.field).joined(separator: ","))
    }
    return lines.map { $0 + "\n" }.joined()
  }

  /// Escapes a CSV field (RFC 4180). Text that a spreadsheet would run as a formula is prefixed
  /// with an apostrophe.
  private static func field(_ text: String) -> String {
    let isFormula = text.first.map("=+-@".contains) == true && Double(text) == nil
    let cell = isFormula ? "'" + text : text
    guard cell.utf8.contains(where: ",\"\r\n".utf8.contains) else { return cell }
    return "\"" + cell.replacing("\"", with: "\"\"") + "\""
  }

  /// The machine-readable report.
  var json: JSONValue {
    .object(
      Evaluation.crowdFields.members(of: self) + [
        JSONMember(key: "rules", value: .array(entries.map { ruleColumns.json(of: $0) }))
      ])
  }
}
