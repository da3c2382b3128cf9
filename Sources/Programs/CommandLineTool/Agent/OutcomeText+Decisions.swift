internal import JSONText
internal import ProgramKit

/// The text of decisions: the rule, the typed value, and the responses.
extension OutcomeText {
  /// Formats the report of `decide`.
  func decision(_ report: JSONValue) -> String {
    let reviewer = names.name(of: report["reviewer"]).map { "\($0), in review" }
    let facts: [(String, String?)] = [
      ("value", report["value"].map(Self.whole)), ("estimate", Self.text(report["estimate"])),
      ("decided by", reviewer ?? report["decidedBy"]?.string ?? "nobody"),
      ("reason", report["reason"].map(Self.whole)), ("rule", Self.rule(report)),
      ("question", report["question"]?.string),
    ]
    let lines = facts.compactMap { name, value in value.map { "\(name.padded(to: 10))  \($0)\n" } }
    let parts = [lines.joined(), fields(report), responses(report["responses"]?.array ?? [])]
    return parts.filter { !$0.isEmpty }.joined(separator: "\n")
  }

  /// The agreement on each field of a structured answer.
  func fields(_ outcome: JSONValue) -> String {
    let columns = [
      Column("FIELD", .left) { Self.text($0["path"]) ?? "-" },
      Column("VALUE", .left) { Self.text($0["value"]) ?? "-" },
      Column("DECIDED", .left) { $0["decided"]?.bool.map { $0 ? "yes" : "no" } },
      Column("VOTES") { Self.text($0["votes"]) },
      Column("SHARE") { $0.nonNull("share").map(Self.percent) },
    ]
    return table(outcome["fields"]?.array ?? [], columns)
  }

  /// The rule of a question or an outcome, with the votes that it requires.
  static func rule(_ json: JSONValue) -> String? {
    guard let rule = text(json["rule"]) else { return nil }
    guard let count = json["votesRequired"]?.integer else { return rule }
    let votes = count == 1 ? "1 vote" : "\(count) votes"
    return rule == "atLeast" ? "at least \(votes)" : "\(rule) (\(votes))"
  }

  /// A value on one line, without the truncation of a table's cell.
  static func whole(_ value: JSONValue) -> String {
    let words = (value.string ?? value.compactText).split(whereSeparator: \.isNewline)
    return ScreenText.sanitized(words.joined(separator: " "))
  }

  private func responses(_ responses: [JSONValue]) -> String {
    let columns = [
      Column("RESPONSE", .left, Self.response),
      Column("DETAILS", .left) { response in
        ["error", "reason", "reasoning"].compactMap(response.nonNull).first.map(Self.excerpt)
      },
    ]
    let agent = Column("AGENT", .left) { Self.text($0["name"]) ?? "-" }
    return table(responses, [agent] + agentColumns.dropFirst() + columns)
  }

  private static func response(_ response: JSONValue) -> String {
    if response["hidden"] == .bool(true) { return "(hidden)" }
    switch response["kind"]?.string {
    case "value": return text(response.nonNull("value") ?? response["text"]) ?? "-"
    case "pass": return "(passed)"
    case "failure": return "(failed)"
    default: return "(no response)"
    }
  }

  /// The start of a reason or an error, for which a cell's usual width is too short.
  private static func excerpt(_ value: JSONValue) -> String {
    let lengthMax = 160
    let line = whole(value)
    return line.count > lengthMax ? "\(line.prefix(lengthMax - 1))…" : line
  }
}
