internal import AnswerCore
internal import Configuration
internal import JSONText
internal import Operations
internal import PanelCore
internal import PanelService
internal import ProgramKit
internal import ServiceKit

/// A table of requests with their ground truths. All of it is checked before a model is paid.
struct CalibrationFile {
  struct Question: Sendable {
    let line: Int
    /// The fields of its consultation.
    let request: JSONValue
    let kind: RequestKind
    /// The accepted answers, the main one first.
    let truths: [String]
  }

  private static let bytesMax = 256 << 20
  private static let typeSynonyms = [
    "number": "decimal", "numeric": "decimal", "float": "decimal", "int": "integer",
    "bool": "boolean",
  ]
  /// The labels of the row that a spreadsheet adds below a table.
  private static let totalLabels = ["total", "totals", "grand total", "sum", "summe", "gesamt"]

  private(set) var questions: [Question] = []
  /// What the file has and no request uses.
  private(set) var warnings: [String] = []
  private var table: TableReader
  private let columns: CalibrationColumns
  private let defaultType: String?
  private let defaultChoices: [String]

  /// Reads a file. `type` and `choices` apply to rows that have neither.
  init(_ path: String, type: String?, choices: [String]) throws {
    table = try TableReader(path, limit: Self.bytesMax, keepsWhole: CalibrationColumns.keepsWhole)
    var firstTitles: [String]?
    let header = table.header { row in
      firstTitles = firstTitles ?? row.fields
      return CalibrationColumns(row.fields) != nil
    }
    guard let header, let columns = CalibrationColumns(header.fields) else {
      let found = (firstTitles ?? []).prefix(10).map { $0.prefix(30) }.joined(separator: ", ")
      throw ConfigurationError(
        source: path,
        reason: "expected CSV or JSON Lines with the columns question and truth, or messages and"
          + " truth" + (found.isEmpty ? "" : "; found \(ScreenText.sanitized(found))"))
    }
    self.columns = columns
    defaultType = type
    defaultChoices = choices
    var rows: [TableReader.Row] = []
    while let row = try table.next() { if row.fields != header.fields { rows.append(row) } }
    if let last = rows.last, Self.totalLabels.contains(columns.text(in: last).lowercased()) {
      warnings.append("line \(rows.removeLast().line) is a total, and is left out")
    }
    if !columns.unusedTitles.isEmpty {
      warnings.append("unused columns: " + columns.unusedTitles.prefix(20).joined(separator: ", "))
    }
    try rejectAmbiguous(rows)
    questions = try distinctQuestions(in: rows)
    guard !questions.isEmpty else {
      throw ConfigurationError(source: path, reason: "it has no questions")
    }
  }

  private func distinctQuestions(in rows: [TableReader.Row]) throws -> [Question] {
    var seen: [String: Question] = [:]
    return try rows.map(question).filter { question in
      guard let earlier = seen.updateValue(question, forKey: question.request.compactText) else {
        return true
      }
      guard Set(earlier.truths) == Set(question.truths) else {
        throw table.refusal(
          line: question.line, "line \(earlier.line) has this question with another truth")
      }
      return false
    }
  }

  private func rejectAmbiguous(_ rows: [TableReader.Row]) throws {
    // Data sets also use the column `type` for a subject.
    for row in rows where defaultType == nil && rowType(of: row) == nil {
      let name = columns.cell("type", in: row)
      try require(
        name.isEmpty, in: row,
        "'\(name.prefix(40))' is no answer type; correct it, or give such rows one: --type short")
    }
    // MMLU gives a truth by its position, which can be mistaken for a choice that is a number.
    let withChoices = rows.filter { !columns.choices(in: $0).isEmpty }
    guard withChoices.allSatisfy({ choiceAtTruth(in: $0) != nil }) else { return }
    for row in withChoices {
      try require(
        choiceAtTruth(in: row) == columns.truths(in: row).first, in: row,
        "the truth may be a choice or its position; give the choice's letter instead")
    }
  }

  /// Returns the choice that a row's truth names if it is read as a position from 0.
  private func choiceAtTruth(in row: TableReader.Row) -> String? {
    let choices = columns.choices(in: row)
    guard let index = columns.truths(in: row).first.flatMap({ Int($0) }),
      choices.indices.contains(index)
    else { return nil }
    return choices[index]
  }

  private func require(
    _ condition: Bool, in row: TableReader.Row, _ reason: @autoclosure () -> String
  ) throws {
    if !condition { throw table.refusal(line: row.line, reason()) }
  }

  private func rowType(of row: TableReader.Row) -> String? {
    let name = columns.cell("type", in: row).lowercased()
    let names = AnswerFormat.Kind.scalars.map(\.name) + ["chat"]
    return names.contains(name) ? name : Self.typeSynonyms[name]
  }

  private func question(in row: TableReader.Row) throws -> Question {
    try require(
      row.fields.dropFirst(columns.count).allSatisfy(\.isEmpty), in: row,
      "it has more fields than the header; quote a question that contains the separator")
    let fields = try requestFields(in: row)
    let isWholeChat =
      !columns.cell("messages", in: row).isEmpty
      || JSONValue(parsing: columns.text(in: row)).map(CalibrationColumns.isConversation) ?? false
    let wantsJSON = ["tools", "response_format"].contains { fields["chat"]?[$0] != nil }
    let type = rowType(of: row) ?? (wantsJSON ? nil : defaultType ?? (isWholeChat ? nil : "short"))
    let kind = AnswerFormat.Kind.scalars.first { $0.name == type }
    let usesDefaultChoices = rowType(of: row) == nil && !wantsJSON
    let choices = [columns.choices(in: row), usesDefaultChoices ? defaultChoices : []].first {
      !$0.isEmpty
    }
    let truths = try truths(in: row, choices: choices, kind: kind)
    let request = fields.merging([
      "choices": choices.map { .strings($0) }, "type": .text(choices == nil ? kind?.name : nil),
    ])
    do throws(APIProblem) {
      let prompt = try Normalizer.prompt(of: request)
      for truth in truths { try Normalizer.check(truth: truth, for: prompt) }
      return Question(
        line: row.line, request: request, kind: RequestKind(ofPrompt: prompt), truths: truths)
    } catch {
      throw table.refusal(line: row.line, error.detail)
    }
  }

  /// Returns `text` for a bare question, and otherwise `chat`.
  private func requestFields(in row: TableReader.Row) throws -> JSONValue {
    var chat: JSONValue = [:]
    for name in CalibrationColumns.chatFields {
      let cell = columns.cell(name, in: row)
      if !cell.isEmpty { chat = chat.merging([name: JSONValue(parsing: cell) ?? .string(cell)]) }
    }
    let compare = chat["compare"].map { $0.array == nil ? [$0] : $0 }
    chat = chat.merging(["compare": nil])
    var question = columns.text(in: row)
    // OpenAI's evals have the messages in `input`.
    if let messages = JSONValue(parsing: question), CalibrationColumns.isConversation(messages) {
      chat = chat.merging(["messages": messages])
      question = ""
    }
    try require(!question.isEmpty || chat["messages"] != nil, in: row, "the question is empty")
    let text = (columns.contexts(in: row) + [question]).joined(separator: "\n\n")
    let system = columns.instructions(in: row).map { text -> JSONValue in
      ["role": "system", "content": .string(text)]
    }
    if chat == [:], system.isEmpty { return .present(["text": .string(text), "compare": compare]) }
    try require(
      chat["messages"].map { $0.array != nil } ?? true, in: row, "messages must be a JSON list")
    let asked: [JSONValue] = text.isEmpty ? [] : [["role": "user", "content": .string(text)]]
    let messages = system + (chat["messages"]?.array ?? []) + asked
    return .present(["chat": chat.merging(["messages": .array(messages)]), "compare": compare])
  }

  private func truths(
    in row: TableReader.Row, choices: [String]?, kind: AnswerFormat.Kind?
  ) throws -> [String] {
    var truths = columns.truths(in: row)
    try require(!truths.isEmpty, in: row, "the truth is empty")
    try require(
      truths.allSatisfy { OperationLimits.resolution.contains($0.unicodeScalars.count) }, in: row,
      "the truth must be a short answer")
    if let choices {
      truths = try truths.map { try choice(named: $0, among: choices, in: row) }
    } else if let kind, kind != .short {
      try require(kind.allows(choices: false), in: row, "it has no choices")
      try require(
        truths.allSatisfy { AnswerFormat(kind).lenient.fault(in: $0) == nil }, in: row,
        "the truth is not of type \(kind.name)")
    } else {
      // Spreadsheets write a decimal comma in many locales, and models write a point.
      truths += truths.filter { $0.wholeMatch(of: /-?\d+,(\d{1,2}|\d{4,})/) != nil }.map {
        $0.replacing(",", with: ".")
      }
    }
    var seen: Set<String> = []
    let distinct = truths.filter { seen.insert($0).inserted }
    return Array(distinct.prefix(1 + OperationLimits.aliases.upperBound))
  }

  private func choice(
    named truth: String, among choices: [String], in row: TableReader.Row
  ) throws -> String {
    try require(
      OperationLimits.choiceCount.contains(choices.count) && Set(choices).count == choices.count,
      in: row, "it needs 2 to \(OperationLimits.choiceCount.upperBound) distinct choices")
    let letter = choices.indices.prefix(26).first {
      truth.uppercased() == String(UnicodeScalar(UInt8(65 + $0)))
    }
    let index = AnswerFormat.inferred(from: choices).choice(named: truth, among: choices) ?? letter
    try require(index != nil, in: row, "the truth is neither one of the choices nor its letter")
    return choices[index ?? 0]
  }
}
