internal import Configuration
internal import JSONText
internal import Juries
internal import Operations
internal import Platform
internal import ProgramKit

/// `label`: asks agents about each row of a table, and writes the rows back with their answers.
enum LabelCommand {
  static let command = Subcommand(
    "label", group: .agent, summary: "Have agents label the rows of a table", usage: "FILE",
    details: """
      FILE is CSV or JSON Lines. Each row becomes a question with the tag, and is written to a
      new file with the answer, the leading answer, the agreement and each agent's value.
      A row is disputed unless all agents agree. Review those in the web UI.

      Run it again to resume, or to fetch the reviewed answers; no row is asked twice. A row
      whose deadline passes without all answers is asked again. A bad row is named and
      skipped. Exits 1 if an agent has not answered a row.
      """,
    options: AgentCommands.common + [
      .value("question", "TEMPLATE", "the question, with {column} for a cell of the row"),
      .value("respondents", "AGENTS", "the names or IDs of the agents, separated by commas"),
      .value("choice", "TEXT", "an allowed answer; may be repeated"),
      .value("choices", "FILE", "the allowed answers, one per line"),
      .value(
        "type", "WORD", choices: ["boolean", "integer", "decimal", "date", "short", "exact"],
        "without choices: boolean, integer, decimal, date, short (default) or exact"),
      .value("out", "FILE", "the file to write (default: NAME.labelled.csv or .jsonl)"),
      .value("tag", "TEXT", "the name of the job (default: the name of FILE)"),
      .value("concurrency", "N", "open questions at most (default: 100)"),
      .value("seconds", "N", "time until each question's deadline (default: 600)"),
    ], positionalMax: 1,
    examples: [
      Subcommand.Example(
        "label tickets.csv --question 'Which team handles this? {text}' --choices teams.txt"
          + " --respondents ada,bob,cy --token-file asker.token", "three agents")
    ]
  ) { try run($0, $1) }

  /// The agents whose values a list of questions shows.
  private static let agentsMax = 16

  private static func run(_ arguments: ArgumentList, _ console: Console) throws -> Int32 {
    let path = try arguments.argument(0, "FILE")
    let template = try RowTemplate(arguments.required("question"))
    let choices = try choices(arguments)
    let openMax = try arguments.integer("concurrency", in: 1...10_000, default: 100)
    let seconds = try arguments.integer("seconds", in: 1...31_622_400, default: 600)
    let client = try APIOptions.authorized(arguments)
    let agents = try agents(arguments, client)
    let titles = LabelRun.leadingTitles + agents.map(\.name) + LabelRun.trailingTitles
    let table = try LabelTable(path, columns: template.columns, adding: titles)
    let target = try target(arguments, of: path, isJSON: table.isJSON)
    let terms = JSONValue.present([
      "choices": choices.isEmpty ? nil : .strings(choices), "type": .text(arguments.value("type")),
      "respondents": .strings(agents.map(\.id).sorted()),
      // One pass must not leave the others without a leading answer.
      "minimumAnswers": .number(agents.count / 2 + 1),
    ])
    let name = stem(of: Files.name(of: path)).unicodeScalars.prefix(OperationLimits.tag.upperBound)
    let tag = String((arguments.value("tag") ?? String(name))[...].trimmed)
    let questions = try LabelQuestions(tag: tag, terms: terms, seconds: seconds, client)
    var run = LabelRun(table, template, questions, agents: agents, openMax: openMax, console)
    try run.run()
    try Files.save(target, run.table.output)
    let page = APIClient.page(at: try APIOptions.endpoints(arguments)[0])
    let review = page + "#review/" + APIClient.escaped(questions.tag)
    report(run.counts, target, review, arguments, console)
    if run.counts.incomplete > 0 {
      throw WorkFailure("\(run.counts.incomplete) rows lack an answer; run it again to ask them")
    }
    guard run.counts.rows > 0 else { throw WorkFailure("\(path) has no row to label") }
    return ExitStatus.success
  }

  private static func report(
    _ counts: LabelRun.Counts, _ target: String, _ review: String, _ arguments: ArgumentList,
    _ console: Console
  ) {
    let fields: JSONValue = [
      "rows": .number(counts.rows), "asked": .number(counts.asked),
      "disputed": .number(counts.disputed), "reviewed": .number(counts.reviewed),
      "skipped": .number(counts.skipped), "incomplete": .number(counts.incomplete),
      "file": .string(target), "review": .string(review),
    ]
    _ = AgentCommands.print(fields, (fields.object ?? []).map(\.key), arguments, console)
  }

  private static func choices(_ arguments: ArgumentList) throws -> [String] {
    let lines = try arguments.value("choices").map { path in
      let lines = String(decoding: try Files.readText(path), as: UTF8.self)
        .split(whereSeparator: \.isNewline).map(choice).filter { !$0.isEmpty }
      guard lines.count + arguments.values("choice").count > 1 else {
        throw ConfigurationError(source: path, reason: "expected several choices, one per line")
      }
      return lines
    }
    return arguments.values("choice") + (lines ?? [])
  }

  /// Reads a line that a spreadsheet may have quoted, or ended with empty cells.
  private static func choice(in line: Substring) -> String {
    let cell = line.trimmed.replacing(/[,;]+$/, with: "")
    let quoted = cell.wholeMatch(of: #/"((?:[^"]|"")*)"/#)?.1
    return String(quoted?.replacing("\"\"", with: "\"") ?? cell)
  }

  private static func stem(of path: String) -> String { path.replacing(/\.[^.\/]*$/, with: "") }

  /// Returns the file to write, and checks before any agent is paid that it can be written.
  private static func target(_ arguments: ArgumentList, of path: String, isJSON: Bool) throws
    -> String
  {
    let suffix = isJSON ? ".labelled.jsonl" : ".labelled.csv"
    let target = arguments.value("out") ?? stem(of: path) + suffix
    let inputs = [path] + arguments.values("choices") + arguments.values("token-file")
    guard !inputs.contains(where: { Files.areSame($0, target) }) else {
      throw UsageError("--out is an input file, which is never overwritten; name another")
    }
    let directory = Files.parent(of: try Files.absolute(target))
    guard Files.isDirectory(directory), !Files.isDirectory(target) else {
      throw UsageError("--out is '\(target)': expected a file in a directory that exists")
    }
    try Files.checkWritable(directory)
    return target
  }

  private static func agents(_ arguments: ArgumentList, _ client: APIClient) throws
    -> [LabelRun.Agent]
  {
    _ = try arguments.required("respondents")
    let names = try QuestionOptions.respondentNames(arguments)
    guard (1...agentsMax).contains(names.count) else {
      throw UsageError("--respondents has \(names.count) agents: expected 1 to \(agentsMax)")
    }
    let agents = try client.agents(named: names).map { LabelRun.Agent(id: $0.id, name: $0.name) }
    try QuestionOptions.requireDistinct(agents.map(\.id))
    return agents
  }
}
