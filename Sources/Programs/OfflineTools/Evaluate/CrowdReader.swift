internal import AnswerCore
internal import Configuration

/// Gathers what a crowd said from tables.
///
/// Questions and agents are the same when their names are, letter by letter; answers are when the
/// swarm takes them for the same in a form.
struct CrowdReader {
  /// Each agent may need two tables of a hundred numbers.
  private static let agentsMax = 100_000

  private struct Entry {
    let question: Int
    let agent: Int
    let label: Int
  }

  private var questions = NameTable()
  private var agents = NameTable()
  private var labels = NameTable()
  private var entries: [Entry] = []
  /// The label of each question whose truth is known.
  private var truths: [Int: Int] = [:]
  /// What the user should know about the tables.
  private(set) var notices: [String] = []
  private let form: AnswerFormat
  /// Of each label the shortest way in which it was written.
  private var labelTexts: [String] = []
  /// Answers that do not count, by the reason: how many, and the first one.
  private var skipped: [String: (count: Int, example: String)] = [:]

  /// Begins without tables; answers are compared in a form.
  init(_ form: AnswerFormat) { self.form = form }

  /// Reads one answer a row, or one agent a column; and truths when there is a column for them and
  /// `includesTruths`.
  mutating func readAnswers(_ path: String, takesTruths: Bool) throws {
    var table = try CrowdTable(path, .answers)
    guard table.has(.agent) else { return try readColumns(of: &table, prefix: "", takesTruths) }
    while let row = try table.next() {
      let question = questions.number(of: try table.question(in: row))
      let agent = try table.name(.agent, in: row)
      try note(try table.text(.answer, in: row), by: agent, to: question, row, table)
      if takesTruths, table.has(.truth) { try noteTruth(of: question, row, table) }
    }
  }

  /// Reads one question a row, with several answers of one program, and truths likewise.
  mutating func readSamples(_ path: String, takesTruths: Bool) throws {
    var table = try CrowdTable(path, .samples)
    try readColumns(of: &table, prefix: "\(path)\n", takesTruths)
  }

  private mutating func readColumns(
    of table: inout CrowdTable, prefix: String, _ takesTruths: Bool
  ) throws {
    if let notice = table.notice { notices.append(notice) }
    while let row = try table.next() {
      let question = questions.number(of: try table.question(in: row))
      // Spreadsheets leave out what is empty at the end of a row.
      for sample in table.samples where sample.index < row.fields.count {
        try note(row.fields[sample.index], by: prefix + sample.name, to: question, row, table)
      }
      if takesTruths, table.has(.truth) { try noteTruth(of: question, row, table) }
    }
  }

  /// Reads the truths of questions that have been read.
  mutating func readTruths(_ path: String) throws {
    var table = try CrowdTable(path, .truths)
    var strangers: [String] = []
    while let row = try table.next() {
      let name = try table.question(in: row)
      if let question = questions.known(name) {
        try noteTruth(of: question, row, table)
      } else {
        strangers.append(name)
      }
    }
    guard let stranger = strangers.first else { return }
    if truths.isEmpty, let known = questions.names.first {
      throw ConfigurationError(
        source: path,
        reason:
          "none of its questions has an answer: it has ids such as '\(stranger)', the answers "
          + "such as '\(known)'")
    }
    notices.append("\(path): questions without answers: \(strangers.count)")
  }

  private mutating func note(
    _ answer: String, by agent: String, to question: Int, _ row: TableReader.Row,
    _ table: CrowdTable
  ) throws {
    // Who gives no answer abstains.
    guard !CrowdReader.isEmpty(answer) else { return }
    if let reason = reasonToSkip(answer) {
      skipped[reason, default: (0, answer)].count += 1
      return
    }
    let agent = agents.number(of: agent)
    guard agent < CrowdReader.agentsMax else {
      throw table.refusal(row, "there are more than \(CrowdReader.agentsMax) agents")
    }
    entries.append(Entry(question: question, agent: agent, label: label(of: answer)))
  }

  /// Whether a cell says nothing, as a lone full stop does in tables of statistics programs.
  private static func isEmpty(_ cell: String) -> Bool {
    ["", "."].contains(AnswerFormat(.short).text(of: cell))
  }

  /// The spellings of a missing value in R, pandas, spreadsheets and databases. `Na` is sodium.
  private static let missing: Set<String> = [
    "NA", "NaN", "nan", "NAN", "N/A", "n/a", "#N/A", "<NA>", "NULL", "null", "\\N",
  ]

  /// Why a cell with a text is no answer; `nil` when it is one.
  private func reasonToSkip(_ cell: String) -> String? {
    if form.kind != .exact, CrowdReader.missing.contains(cell) { return "missing values" }
    if form.fault(in: cell) != nil { return "answers that are not of the type \(form.kind.name)" }
    return form.isLenient && form.key(of: cell) == .abstention ? "abstentions" : nil
  }

  private mutating func label(of cell: String) -> Int {
    let label = labels.number(of: form.text(of: cell))
    if label == labelTexts.count { labelTexts.append(cell) }
    if (cell.count, cell) < (labelTexts[label].count, labelTexts[label]) {
      labelTexts[label] = cell
    }
    return label
  }

  private mutating func noteTruth(
    of question: Int, _ row: TableReader.Row, _ table: CrowdTable
  ) throws {
    let cell = try table.text(.truth, in: row)
    if CrowdReader.isEmpty(cell) || CrowdReader.missing.contains(cell) { return }
    if let fault = form.fault(in: cell) {
      throw table.refusal(row, "the ground truth \(fault.text)")
    }
    let label = label(of: cell)
    if let other = truths.updateValue(label, forKey: question), other != label {
      throw table.refusal(
        row,
        "question '\(questions.names[question])' has conflicting ground truth: "
          + "'\(labels.names[other])' earlier, '\(labels.names[label])' here")
    }
  }

  /// What has been read, with one answer an agent and question: the last one. Refusals name the
  /// files.
  mutating func crowd(answersFrom file: String, truthsFrom source: String, needsTruths: Bool) throws
    -> Crowd
  {
    for (reason, found) in skipped.sorted(by: { $0.key < $1.key }) {
      notices.append("skipped \(reason): \(found.count), such as '\(found.example.prefix(40))'")
    }
    guard let answer = entries.first else {
      throw ConfigurationError(
        source: file, reason: (["no answers found"] + notices).joined(separator: "; "))
    }
    if needsTruths || !truths.isEmpty { try checkTruths(source, answer) }
    noteLookalikes()
    let (questionPlaces, agentPlaces) = (questions.places(), agents.places())
    let labelPlaces = labels.places()
    var answers = [[Int: Int]](repeating: [:], count: questions.names.count)
    for entry in entries {
      answers[questionPlaces[entry.question]][agentPlaces[entry.agent]] = labelPlaces[entry.label]
    }
    let count = answers.reduce(0) { $0 + $1.count }
    if count < entries.count {
      notices.append(
        "answers superseded by a later answer from the same agent: \(entries.count - count)")
    }
    var known = [Int?](repeating: nil, count: answers.count)
    for (question, label) in truths { known[questionPlaces[question]] = labelPlaces[label] }
    let names = zip(questionPlaces, questions.names).sorted { $0.0 < $1.0 }.map(\.1)
    let all = answers.indices.map { index in
      Crowd.Question(
        name: names[index],
        answers: answers[index].sorted { $0.key < $1.key }.map {
          Crowd.Label(agent: $0, label: $1)
        },
        truth: known[index])
    }
    let unanswered = all.filter(\.answers.isEmpty)
    if let first = unanswered.first {
      notices.append(
        "skipped questions without answers: \(unanswered.count), such as '\(first.name)'")
    }
    return Crowd(
      questions: all.filter { !$0.answers.isEmpty }, agentCount: agents.names.count,
      labelTexts: zip(labelPlaces, labelTexts).sorted { $0.0 < $1.0 }.map(\.1))
  }

  /// Tells of names that are counted apart and may not be: some identifiers differ by case alone.
  private mutating func noteLookalikes() {
    for (kind, table) in [("questions", questions), ("agents", agents)] {
      guard let (first, second) = table.lookalikes else { continue }
      notices.append("counted as two \(kind): '\(first)' and '\(second)'")
    }
  }

  /// Throws when the truths cannot be those of the answers.
  private func checkTruths(_ source: String, _ answer: Entry) throws {
    guard let (question, truth) = truths.min(by: { $0.key < $1.key }) else {
      throw ConfigurationError(
        source: source,
        reason:
          "no ground truth found; pass a file with --truth, or use --outcomes, which needs none")
    }
    let given = Set(entries.map(\.label))
    guard !truths.values.contains(where: given.contains) else { return }
    throw ConfigurationError(
      source: source,
      reason: "no answer matches any ground truth: question '\(questions.names[question])' has "
        + "ground truth '\(labels.names[truth])' and answers such as "
        + "'\(labels.names[answer.label])'")
  }
}
