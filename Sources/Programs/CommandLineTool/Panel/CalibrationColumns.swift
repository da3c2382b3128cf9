internal import Configuration
internal import JSONText

/// The columns of a calibration file, by the names that data sets give them.
struct CalibrationColumns {
  private static let textNames = ["question", "prompt", "problem", "text", "input", "query"]
  private static let truthNames = [
    "truth", "groundtruth", "correctanswer", "gold", "expected", "answer", "target", "label",
    "ideal",
  ]
  /// The names of columns that list several accepted answers.
  private static let listNames = ["truths", "answers", "acceptedanswers", "aliases"]
  private static let systemNames = ["system", "systemprompt", "instruction", "instructions"]
  private static let contextNames = ["context", "passage"]
  /// The fields of a chat request that have JSON.
  static let chatFields = ["messages", "tools", "tool_choice", "response_format", "compare"]

  private let titles: [String]
  private let names: [String]

  /// Returns `nil` unless the titles name a request and its truth.
  init?(_ titles: [String]) {
    self.titles = titles
    names = titles.map(Self.normalized)
    guard textIndex != nil || names.contains("messages"), !truthIndices.isEmpty else { return nil }
  }

  /// Whether a value of JSON Lines is data rather than further columns.
  @Sendable static func keepsWhole(_ key: String, _ value: JSONValue) -> Bool {
    let isToolCall = { (value: JSONValue) in (value["function"] ?? value)["arguments"] != nil }
    let name = normalized(key)
    if textNames.contains(name) { return isConversation(value) }
    if listNames.contains(name) { return value.array != nil }
    guard truthNames.contains(name) else { return chatFields.map(normalized).contains(name) }
    // Some data sets wrap a truth and its aliases in an object.
    return value.array.map { $0.isEmpty || $0.contains(where: isToolCall) }
      ?? (value["aliases"] == nil)
  }

  static func isConversation(_ value: JSONValue) -> Bool { value.array?.first?["role"] != nil }

  var count: Int { names.count }

  /// The titles of the columns that no request uses.
  var unusedTitles: [String] {
    let named = Self.systemNames + Self.contextNames + Self.chatFields.map(Self.normalized)
    let used = truthIndices + choiceIndices + [textIndex].compactMap(\.self)
    return names.indices.filter {
      !used.contains($0) && !named.contains(names[$0]) && !["type", ""].contains(names[$0])
    }.map { titles[$0] }
  }

  func cell(_ name: String, in row: TableReader.Row) -> String {
    cells(names.firstIndex(of: Self.normalized(name)).map { [$0] } ?? [], in: row).first ?? ""
  }

  func text(in row: TableReader.Row) -> String {
    cells(textIndex.map { [$0] } ?? [], in: row).first ?? ""
  }

  func instructions(in row: TableReader.Row) -> [String] { cells(named: Self.systemNames, in: row) }

  func contexts(in row: TableReader.Row) -> [String] { cells(named: Self.contextNames, in: row) }

  /// The accepted answers, the main one first.
  func truths(in row: TableReader.Row) -> [String] {
    let truths = truthIndices.flatMap { index in
      cells([index], in: row).flatMap {
        Self.listNames.contains(names[index]) ? Self.list($0) : [$0]
      }
    }
    guard truths.isEmpty else { return truths }
    // In JSON Lines, some rows may have a list where others have one truth.
    let main = names[truthIndices[0]]
    return cells(named: names.filter { $0.prefix { !$0.isNumber } == main }, in: row)
  }

  /// Reads numbered or lettered columns, or one cell with a list.
  func choices(in row: TableReader.Row) -> [String] {
    choiceIndices.flatMap { index in
      cells([index], in: row).flatMap {
        ["choices", "options"].contains(names[index]) ? Self.list($0) : [$0]
      }
    }
  }

  private var textIndex: Int? { Self.textNames.compactMap(names.firstIndex).first }

  /// The first column with a truth's name, its numbered kin, and the lists.
  private var truthIndices: [Int] {
    let stems = names.map { String($0.prefix { !$0.isNumber }) }
    let main = Self.truthNames.first(where: names.contains)
    let numbered = main == nil ? Self.truthNames.first(where: stems.contains) : nil
    let first = main.flatMap(names.firstIndex).map { [$0] } ?? []
    // A list in JSON Lines has numbered columns. Beside a truth, `answers` may be the choices.
    let hasOther = main != nil || numbered != nil || stems.contains("truths")
    let others = names.indices.filter {
      let isKin = stems[$0] == (main == "truth" ? main : numbered) && names[$0] != main
      let isList = Self.listNames.contains(stems[$0]) && (stems[$0] != "answers" || !hasOther)
      return isKin || isList
    }
    return first + others
  }

  private var choiceIndices: [Int] {
    let hasLetters = ["a", "b", "c"].allSatisfy(names.contains)
    return names.indices.filter {
      hasLetters && names[$0].wholeMatch(of: /[a-j]/) != nil
        || ["choices", "options"].contains(names[$0])
        || names[$0].wholeMatch(of: /(choice|option)s?(\d+|[a-j])/) != nil
    }
  }

  private func cells(named wanted: [String], in row: TableReader.Row) -> [String] {
    cells(names.indices.filter { wanted.contains(names[$0]) }, in: row)
  }

  private func cells(_ indices: [Int], in row: TableReader.Row) -> [String] {
    indices.compactMap { row.fields.dropFirst($0).first }.filter { !$0.isEmpty }
  }

  /// Reads a JSON array, or texts with `|` between them.
  private static func list(_ cell: String) -> [String] {
    let items =
      JSONValue(parsing: cell)?.array?.map { $0.string ?? $0.compactText }
      ?? cell.split(separator: "|").map { String($0.trimmed) }
    return items.filter { !$0.isEmpty }
  }

  private static func normalized(_ title: String) -> String {
    title.lowercased().filter { $0.isLetter || $0.isNumber }
  }
}
