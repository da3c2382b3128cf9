internal import AnswerCore
internal import Configuration
internal import JSONText
internal import Operations
internal import ProgramKit

/// A table of questions with their ground truths. All of it is checked before a model is paid.
struct CalibrationFile {
  struct Question: Sendable {
    let line: Int
    /// The fields of its consultation.
    let request: JSONValue
    let truth: String
  }

  private static let bytesMax = 256 << 20
  private static let textNames = ["question", "prompt", "problem", "text", "input", "query"]
  private static let truthNames = [
    "truth", "groundtruth", "correctanswer", "gold", "expected", "answer", "target", "label",
  ]

  private(set) var questions: [Question] = []
  private var table: TableReader
  private let names: [String]

  /// Reads a file. `type` and `choices` apply to rows that have neither.
  init(_ path: String, type: String?, choices: [String]) throws {
    table = try TableReader(path, limit: Self.bytesMax)
    let normalized = { (row: TableReader.Row) in
      row.fields.map { $0.lowercased().filter { $0.isLetter || $0.isNumber } }
    }
    guard
      let header = table.header(where: { row in
        [Self.textNames, Self.truthNames].allSatisfy {
          $0.contains(where: normalized(row).contains)
        }
      })
    else {
      throw ConfigurationError(
        source: path, reason: "expected CSV or JSON Lines with the columns question and truth")
    }
    names = normalized(header)
    var seen: [String: Question] = [:]
    while let row = try table.next() {
      guard row.fields != header.fields else { continue }
      let question = try question(in: row, type: type, choices: choices)
      if let earlier = seen.updateValue(question, forKey: question.request.compactText) {
        guard earlier.truth == question.truth else {
          throw table.refusal(
            line: row.line, "line \(earlier.line) has this question with another truth")
        }
      } else {
        questions.append(question)
      }
    }
    guard !questions.isEmpty else {
      throw ConfigurationError(source: path, reason: "it has no questions")
    }
  }

  private func question(
    in row: TableReader.Row, type defaultType: String?, choices defaultChoices: [String]
  ) throws -> Question {
    func require(_ condition: Bool, _ reason: @autoclosure () -> String) throws {
      if !condition { throw table.refusal(line: row.line, reason()) }
    }
    let cell = { (aliases: [String]) in
      aliases.compactMap(names.firstIndex).first.flatMap { row.fields.dropFirst($0).first } ?? ""
    }
    try require(
      row.fields.dropFirst(names.count).allSatisfy(\.isEmpty),
      "it has more fields than the header; quote a question that contains the separator")
    let text = cell(Self.textNames)
    var truth = cell(Self.truthNames)
    try require(
      !text.isEmpty && !truth.isEmpty, "the \(text.isEmpty ? "question" : "truth") is empty")
    try require(
      OperationLimits.resolution.contains(truth.unicodeScalars.count),
      "the truth must be a short answer")
    // Data sets also use the column `type` for a subject.
    let rowType = AnswerFormat.Kind.allCases.map(\.name).first { $0 == cell(["type"]).lowercased() }
    let choices = [listedChoices(in: row), rowType == nil ? defaultChoices : []].first {
      !$0.isEmpty
    }
    let kind = AnswerFormat.Kind.allCases.first { $0.name == (rowType ?? defaultType) }
    if let choices {
      try require(
        OperationLimits.choiceCount.contains(choices.count) && Set(choices).count == choices.count,
        "it needs 2 to \(OperationLimits.choiceCount.upperBound) distinct choices")
      let letter = choices.indices.prefix(26).first {
        truth.uppercased() == String(UnicodeScalar(UInt8(65 + $0)))
      }
      let index =
        AnswerFormat.inferred(from: choices).choice(named: truth, among: choices) ?? letter
      try require(index != nil, "the truth is neither one of the choices nor its letter")
      truth = choices[index ?? 0]
    } else if let kind {
      try require(kind.allows(choices: false), "it has no choices")
      try require(
        AnswerFormat(kind).lenient.fault(in: truth) == nil, "the truth is not of type \(kind.name)")
    }
    let request = JSONValue.present([
      "text": .string(text), "choices": choices.map { .strings($0) },
      "type": .text(choices == nil ? kind?.name : nil),
    ])
    return Question(line: row.line, request: request, truth: truth)
  }

  /// Reads numbered or lettered columns, or one cell with a JSON array or with `|` between choices.
  private func listedChoices(in row: TableReader.Row) -> [String] {
    zip(names, row.fields).flatMap { name, cell -> [String] in
      if name == "choices" || name == "options" {
        return JSONValue(parsing: cell)?.array?.map { $0.string ?? $0.compactText }
          ?? cell.split(separator: "|").map { String($0.trimmed) }
      }
      let isLettered =
        name.wholeMatch(of: /[a-j]/) != nil && ["a", "b", "c"].allSatisfy(names.contains)
      return isLettered || name.wholeMatch(of: /(choice|option)s?(\d+|[a-j])/) != nil ? [cell] : []
    }.filter { !$0.isEmpty }
  }
}
