internal import Primitives

/// The agents' result of a question, which the block that ends it writes. It never changes, and
/// lets a verifier read the decided value without knowing any rule.
package struct QuestionResult: Hashable, Sendable {
  /// The answer or revision whose words stand for the value.
  package struct Representative: Hashable, Sendable {
    package let agent: AgentID
    /// The debate round of the agent's revision; 0 for its first answer.
    package let round: UInt8

    package init(agent: AgentID, round: UInt8) {
      self.agent = agent
      self.round = round
    }
  }

  package static let schema = TableSchema(
    number: 170, name: "result",
    columns: [
      .init("question", .bytes), .init("decided", .integer), .init("supporters", .integer),
      .init("agent", .bytes), .init("value", .text), .init("fields", .text),
      .init("round", .integer),
    ], keyColumnCount: 1, residency: .diskOnly, lifetime: .question)

  /// The typed JSON of each ground truth; empty if it is a text or has a schema.
  package static let truthSchema = TableSchema(
    number: 171, name: "truth_value", columns: [.init("question", .bytes), .init("value", .text)],
    keyColumnCount: 1, residency: .diskOnly, lifetime: .question)

  package let question: QuestionID
  /// Whether the question's rule was met.
  package var isDecided = false
  /// The votes for the value, or else for the leading answer. Guesses are not among them.
  package var supporters = 0
  /// `nil` unless the question is decided.
  package var representative: Representative?
  /// The value as typed JSON; of a question that is decided field by field, without its free text.
  /// Empty if there is none, or if it is the representative's answer, which can be erased.
  package var value = ""
  /// The agreement on each field as JSON; empty unless the question is decided field by field.
  package var fields = ""

  package init(of question: QuestionID) { self.question = question }

  /// Decodes the columns of a row; `nil` if they are malformed.
  package init?(_ values: [ColumnValue]) {
    guard values.count == Self.schema.columns.count,
      case .bytes(let id) = values[0], let question = QuestionID(id),
      case .integer(let decided) = values[1], case .integer(let supporters) = values[2],
      case .text(let value) = values[4], case .text(let fields) = values[5],
      case .integer(let number) = values[6], let round = UInt8(exactly: number)
    else { return nil }
    self.question = question
    self.supporters = Int(supporters)
    self.value = value
    self.fields = fields
    isDecided = decided == 1
    if case .bytes(let bytes) = values[3], let agent = AgentID(bytes) {
      representative = Representative(agent: agent, round: round)
    }
  }

  package var row: Row {
    Row(
      Self.schema,
      [
        .bytes(question.bytes), .integer(isDecided ? 1 : 0), .integer(Int64(supporters)),
        representative.map { .bytes($0.agent.bytes) } ?? .null, .text(value), .text(fields),
        .integer(Int64(representative?.round ?? 0)),
      ])
  }
}
