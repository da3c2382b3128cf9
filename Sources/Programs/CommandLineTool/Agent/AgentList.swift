internal import JSONText
internal import ProgramKit

/// The `agent list` command, which collects pages of questions or agents.
enum AgentList {
  /// A listable resource: its endpoint, and the fields that form its columns.
  private struct Kind {
    let name: String
    let path: String
    let field: String
    let columns: [(title: String, path: String)]
  }

  private static let kinds = [
    Kind(
      name: "questions", path: "/v1/questions", field: "questions",
      columns: [
        ("ID", "id"), ("PHASE", "phase"), ("ANSWERS", "answers"),
        ("CATEGORY", "category"), ("TEXT", "text"),
      ]),
    Kind(
      name: "agents", path: "/v1/agents", field: "agents",
      columns: [
        ("ID", "id"), ("NAME", "name"), ("PLATFORM", "platform"),
        ("CAPABILITIES", "capabilities"),
      ]),
    Kind(
      name: "leaderboard", path: "/v1/leaderboard", field: "agents",
      columns: [
        ("ID", "id"), ("NAME", "name"), ("ACCURACY (LOWER BOUND)", "accuracyBound"),
        ("RESOLVED", "resolvedAnswers"),
        ("CORRECT", "correct"), ("UNGRADED", "ungraded"),
      ]),
  ]

  static func run(_ arguments: ArgumentList, _ console: Console) throws -> Int32 {
    let name = arguments.positional.first ?? "questions"
    guard let kind = kinds.first(where: { $0.name == name }) else {
      let names = kinds.map(\.name)
      throw UsageError("unknown list '\(name)'" + Suggestion.text(for: name, among: names))
    }
    guard name == "questions" || !arguments.has("phase") else {
      throw UsageError("--phase applies only to questions")
    }
    let query = arguments.value("phase").map { "?phase=\($0)" } ?? ""
    let limit = try arguments.integer("limit", in: 1...100_000, default: 20)
    let client = try APIOptions.reader(arguments)
    let entries = try entries(kind, query: query, limit: limit, client)
    if arguments.wantsJSON {
      console.write(.object([JSONMember(key: kind.field, value: .array(entries))]))
      return ExitStatus.success
    }
    var table = Table(kind.columns.map { ($0.title, .left) })
    for entry in entries {
      table.append(
        kind.columns.map { column in
          let value = find(column.path, in: entry)
          if column.path == "name",
            let mark = ["revoked", "suspended", "custodial"].first(where: {
              entry[$0] == .bool(true)
            })
          {
            return Table.Cell("\(value.map(cell) ?? "") (\(mark))")
          }
          return Table.Cell(
            column.path == "accuracyBound" ? OutcomeText.percent(value) : value.map(cell) ?? "-")
        })
    }
    console.write(table.text(console))
    return ExitStatus.success
  }

  private static func entries(
    _ kind: Kind, query: String, limit: Int, _ client: APIClient
  ) throws -> [JSONValue] {
    var entries: [JSONValue] = []
    try client.forEachPage(of: kind.field, at: kind.path + query) { page in
      entries += page
      return entries.count < limit
    }
    return Array(entries.prefix(limit))
  }

  /// The value at a path of keys such as `consistency.reached`.
  static func find(_ path: String, in value: JSONValue) -> JSONValue? {
    path.split(separator: ".").reduce(Optional(value)) { value, key in value?[String(key)] }
  }

  /// Formats a value as a single-line table cell.
  static func cell(_ value: JSONValue) -> String {
    switch value {
    case .string(let text):
      let line = ScreenText.sanitized(String(text.map { $0.isNewline || $0 == "\t" ? " " : $0 }))
      return line.count > 60 ? "\(line.prefix(59))…" : line
    case .array(let elements): return elements.map(cell).joined(separator: ", ")
    case .null: return "-"
    case .bool, .integer, .decimal, .object:
      return String(decoding: value.compact, as: UTF8.self)
    }
  }
}
