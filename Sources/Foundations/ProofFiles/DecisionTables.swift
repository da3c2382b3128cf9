package import Records

/// The tables that a decision's receipt proves, each up to the last column that is read.
///
/// Those of the cores are restated, since a verifier links none. `DecisionReceiptTests` compares
/// them with the ledger's.
package enum DecisionTables {
  static let agent = table(1, "agent", ids: ["agent"], texts("name", "description", "platform"))
  static let question = table(
    2, "question", ids: ["question"],
    bytes("asker") + texts("text") + integers("category", "deadline", "minimum_answers")
      + texts("choices") + integers("time"))
  static let answer = table(3, "answer", ids: ["question", "agent"], wording)
  static let resolution = table(
    4, "resolution", ids: ["question", "resolver"],
    bytes("answer_key") + texts("value") + integers("time"))
  static let state = table(
    33, "question_state", ids: ["question"],
    integers("phase", "round", "ends", "window") + bytes("winner") + integers("margin", "settled"))
  static let decision = table(
    56, "decision", ids: ["question"], integers("answers_counted", "answers", "height", "time"))
  static let form = table(
    64, "question_form", ids: ["question"],
    integers("type") + texts("unit")
      + integers("tolerance", "mode", "rounds", "reward", "recurring") + bytes("delegates"))
  static let debate = TableSchema(
    number: 68, name: "debate_word",
    columns: bytes("question") + integers("round", "kind") + bytes("agent", "target", "answer_of")
      + wording, keyColumnCount: 5, residency: .diskOnly, lifetime: .question)
  static let aliases = table(
    70, "resolution_alias", ids: ["question", "resolver"], texts("aliases"))
  static let labels = table(156, "question_labels", ids: ["question"], texts("tags", "metadata"))
  static let corrections = table(
    158, "resolution_correction", ids: ["question", "resolver"], bytes("corrections"))
  static let rule = table(
    164, "question_rule", ids: ["question"], integers("rule", "votes_required") + texts("schema"))
  static let details = table(
    165, "resolution_details", ids: ["question", "resolver"], texts("reason", "content"))

  package static let all = [
    agent, question, answer, resolution, state, decision, form, debate, aliases, labels,
    corrections, rule, details, FinalVerdict.schema, QuestionResult.schema,
    QuestionResult.truthSchema,
  ]

  /// The columns that an answer and its revision share.
  private static let wording = bytes("answer_key") + texts("value", "content", "reasoning")

  private static func table(
    _ number: UInt16, _ name: String, ids: [String], _ others: [TableSchema.Column]
  ) -> TableSchema {
    TableSchema(
      number: number, name: name, columns: ids.map { .init($0, .bytes) } + others,
      keyColumnCount: ids.count, residency: .diskOnly, lifetime: .question)
  }

  private static func bytes(_ names: String...) -> [TableSchema.Column] {
    names.map { .init($0, .bytes) }
  }

  private static func texts(_ names: String...) -> [TableSchema.Column] {
    names.map { .init($0, .text) }
  }

  private static func integers(_ names: String...) -> [TableSchema.Column] {
    names.map { .init($0, .integer) }
  }
}

/// A row whose columns are read by name. A column of another type is an error.
struct NamedRow {
  let table: TableSchema
  let values: [ColumnValue]

  subscript(name: String) -> ColumnValue {
    guard let index = table.columns.firstIndex(where: { $0.name == name }) else {
      preconditionFailure("\(table.name) has no column \(name)")
    }
    return index < values.count ? values[index] : .null
  }

  func integer(_ name: String) throws(LedgerProofError) -> Int64 {
    guard case .integer(let number) = self[name] else { throw invalid(name) }
    return number
  }

  /// Returns a text without the spaces that pad it to its minimum length.
  func text(_ name: String) throws(LedgerProofError) -> String {
    guard case .text(let text) = self[name] else { throw invalid(name) }
    let end = text.utf8.lastIndex { $0 != 0x20 }.map(text.utf8.index(after:)) ?? text.startIndex
    return String(decoding: text.utf8[..<end], as: UTF8.self)
  }

  /// Returns a list that is stored one item per line.
  func lines(_ name: String) throws(LedgerProofError) -> [String] {
    try text(name).utf8.split(separator: 0x0a).map { String(decoding: $0, as: UTF8.self) }
  }

  func bytes(_ name: String) throws(LedgerProofError) -> [UInt8] {
    guard case .bytes(let bytes) = self[name] else { throw invalid(name) }
    return bytes
  }

  /// Returns the Unix milliseconds of the row's stamp.
  func stampMilliseconds() throws(LedgerProofError) -> UInt64 {
    UInt64(bitPattern: try integer("time")) >> 16
  }

  func invalid(_ name: String) -> LedgerProofError {
    .row("\(table.name).\(name) has a value that this release does not know")
  }
}
