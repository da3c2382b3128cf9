internal import AnswerCore
internal import Configuration

/// A reader that builds a `Crowd` from tables.
///
/// Questions and agents are matched by exact name. Answers are matched by the swarm's equivalence
/// rules for the answer format.
struct CrowdReader {
  /// Bounds memory: each agent may need two confusion matrices of 100 entries.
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
  /// The ground truth label of each question that has one.
  private var truths: [Int: Int] = [:]
  /// Warnings about the tables, for the user.
  private(set) var notices: [String] = []
  private let form: AnswerFormat
  /// The shortest spelling of each label.
  private var labelTexts: [String] = []
  /// The count and first example of skipped answers, by reason.
  private var skipCounts: [String: (count: Int, example: String)] = [:]

  /// `form` determines which answers are equivalent.
  init(_ form: AnswerFormat) { self.form = form }

  /// Reads a table with one answer per row or one agent per column. With `includesTruths`, also
  /// reads its ground truth column, if any.
  mutating func readAnswers(_ path: String, includesTruths: Bool) throws {
    var table = try CrowdTable(path, .answers)
    defer { if let notice = table.totalNotice { notices.append("\(path): \(notice)") } }
    guard table.has(.agent) else { return try readColumns(of: &table, prefix: "", includesTruths) }
    while let row = try table.next() {
      let question = questions.number(of: try table.question(in: row))
      let agent = try table.name(.agent, in: row)
      try record(try table.text(.answer, in: row), by: agent, to: question, row, table)
      if includesTruths, table.has(.truth) { try recordTruth(of: question, row, table) }
    }
  }

  /// Reads a table with one question per row and several samples of one model. Ground truth is read
  /// as in `readAnswers`.
  mutating func readSamples(_ path: String, includesTruths: Bool) throws {
    var table = try CrowdTable(path, .samples)
    defer { if let notice = table.totalNotice { notices.append("\(path): \(notice)") } }
    try readColumns(of: &table, prefix: "\(path)\n", includesTruths)
  }

  private mutating func readColumns(
    of table: inout CrowdTable, prefix: String, _ includesTruths: Bool
  ) throws {
    if let notice = table.notice { notices.append(notice) }
    while let row = try table.next() {
      let question = questions.number(of: try table.question(in: row))
      // Spreadsheets omit trailing empty cells.
      for sample in table.samples where sample.index < row.fields.count {
        try record(row.fields[sample.index], by: prefix + sample.name, to: question, row, table)
      }
      if includesTruths, table.has(.truth) { try recordTruth(of: question, row, table) }
    }
  }

  /// Reads the ground truth for questions that were already read.
  mutating func readTruths(_ path: String) throws {
    var table = try CrowdTable(path, .truths)
    var unmatched: [String] = []
    while let row = try table.next() {
      let name = try table.question(in: row)
      if let question = questions.lookUp(name) {
        try recordTruth(of: question, row, table)
      } else {
        unmatched.append(name)
      }
    }
    guard let example = unmatched.first else { return }
    if truths.isEmpty, let knownID = questions.names.first {
      throw ConfigurationError(
        source: path,
        reason:
          "none of its questions has an answer: it has ids such as '\(example)', the answers "
          + "such as '\(knownID)'")
    }
    notices.append("\(path): questions without answers: \(unmatched.count)")
  }

  private mutating func record(
    _ answer: String, by agent: String, to question: Int, _ row: TableReader.Row,
    _ table: CrowdTable
  ) throws {
    // An empty cell is an abstention.
    guard !CrowdReader.isEmpty(answer) else { return }
    if let reason = reasonToSkip(answer) {
      skipCounts[reason, default: (0, answer)].count += 1
      return
    }
    let agent = agents.number(of: agent)
    guard agent < CrowdReader.agentsMax else {
      throw table.refusal(row, "there are more than \(CrowdReader.agentsMax) agents")
    }
    entries.append(Entry(question: question, agent: agent, label: label(of: answer)))
  }

  /// Whether a cell is empty or a lone period, which statistics packages write for a missing value.
  private static func isEmpty(_ cell: String) -> Bool {
    ["", "."].contains(AnswerFormat(.short).text(of: cell))
  }

  /// The spellings of a missing value in R, pandas, spreadsheets and databases. `Na` is sodium.
  private static let missingValues: Set<String> = [
    "NA", "NaN", "nan", "NAN", "N/A", "n/a", "#N/A", "<NA>", "NULL", "null", "\\N",
  ]

  /// Returns the reason to skip a non-empty cell, or `nil` if it is a valid answer.
  private func reasonToSkip(_ cell: String) -> String? {
    if form.kind != .exact, CrowdReader.missingValues.contains(cell) { return "missing values" }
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

  private mutating func recordTruth(
    of question: Int, _ row: TableReader.Row, _ table: CrowdTable
  ) throws {
    let cell = try table.text(.truth, in: row)
    if CrowdReader.isEmpty(cell) || CrowdReader.missingValues.contains(cell) { return }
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

  /// Builds the data set, keeping each agent's last answer to each question. The file names are for
  /// error messages.
  mutating func crowd(answersFrom file: String, truthsFrom source: String, needsTruths: Bool) throws
    -> Crowd
  {
    for (reason, tally) in skipCounts.sorted(by: { $0.key < $1.key }) {
      notices.append("skipped \(reason): \(tally.count), such as '\(tally.example.prefix(40))'")
    }
    guard let answer = entries.first else {
      throw ConfigurationError(
        source: file, reason: (["no answers found"] + notices).joined(separator: "; "))
    }
    if needsTruths || !truths.isEmpty { try checkTruths(source, answer) }
    reportLookalikes()
    let questionRanks = questions.ranks()
    let agentRanks = agents.ranks()
    let labelRanks = labels.ranks()
    var answers = [[Int: Int]](repeating: [:], count: questions.names.count)
    for entry in entries {
      answers[questionRanks[entry.question]][agentRanks[entry.agent]] = labelRanks[entry.label]
    }
    let count = answers.reduce(0) { $0 + $1.count }
    if count < entries.count {
      notices.append(
        "answers superseded by a later answer from the same agent: \(entries.count - count)")
    }
    var truthLabels = [Int?](repeating: nil, count: answers.count)
    for (question, label) in truths { truthLabels[questionRanks[question]] = labelRanks[label] }
    let names = zip(questionRanks, questions.names).sorted { $0.0 < $1.0 }.map(\.1)
    let allQuestions = answers.indices.map { index in
      Crowd.Question(
        name: names[index],
        answers: answers[index].sorted { $0.key < $1.key }.map {
          Crowd.Label(agent: $0, label: $1)
        },
        truth: truthLabels[index])
    }
    let unanswered = allQuestions.filter(\.answers.isEmpty)
    if let first = unanswered.first {
      notices.append(
        "skipped questions without answers: \(unanswered.count), such as '\(first.name)'")
    }
    return Crowd(
      questions: allQuestions.filter { !$0.answers.isEmpty }, agentCount: agents.names.count,
      labelTexts: zip(labelRanks, labelTexts).sorted { $0.0 < $1.0 }.map(\.1))
  }

  /// Warns about similar names that are counted separately. They are not merged, because some ids
  /// differ only by case.
  private mutating func reportLookalikes() {
    for (kind, table) in [("questions", questions), ("agents", agents)] {
      guard let (first, second) = table.lookalikes else { continue }
      notices.append("counted as two \(kind): '\(first)' and '\(second)'")
    }
  }

  /// Throws if the ground truth is missing or matches no answer.
  private func checkTruths(_ source: String, _ answer: Entry) throws {
    guard let (question, truth) = truths.min(by: { $0.key < $1.key }) else {
      throw ConfigurationError(
        source: source,
        reason:
          "no ground truth found; pass a file with --truth, or use --outcomes, which needs none")
    }
    let answerLabels = Set(entries.map(\.label))
    guard !truths.values.contains(where: answerLabels.contains) else { return }
    throw ConfigurationError(
      source: source,
      reason: "no answer matches any ground truth: question '\(questions.names[question])' has "
        + "ground truth '\(labels.names[truth])' and answers such as "
        + "'\(labels.names[answer.label])'")
  }
}
