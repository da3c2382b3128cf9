internal import ExecutionCore
internal import JSONText
internal import Operations
internal import Primitives
package import Records
package import SwarmState

/// The live rows that a query leaves out because the ledger has refused them, and the answers that
/// it reads instead.
package struct ExcludedRows: Hashable, Sendable {
  /// A condition of a `WHERE` clause, with its parameters.
  typealias Condition = (sql: String, parameters: [ColumnValue])

  /// The columns in which two answers of an agent differ.
  enum AnswerColumn: String, CaseIterable {
    case key = "answer_key"
    case value, content, confidence, stake, time
  }

  // The keys, as SQLite's `hex` writes them.
  private var questions: [String] = []
  private var truths: [String] = []
  private var answers: [String] = []
  /// JSON arrays of a key and each `AnswerColumn`.
  private var replacements: [String] = []

  package init() {}

  /// Excludes a question.
  package mutating func add(question: QuestionID) { questions.append(Self.key(question.bytes)) }

  /// Excludes the ground truth of a question.
  package mutating func add(truthOf question: QuestionID) {
    truths.append(Self.key(question.bytes))
  }

  /// Excludes an answer.
  package mutating func add(answerBy agent: AgentID, to question: QuestionID) {
    answers.append(Self.key(question.bytes + agent.bytes))
  }

  /// Replaces an agent's live answer with the one that the ledger has accepted.
  package mutating func add(replacement row: AnswerRow) {
    let posting = row.posting
    let values: JSONValue = [
      .string(Self.key(posting.question.bytes + posting.agent.bytes)),
      .string(Self.key(row.key.bytes)), .string(posting.value),
      // The ledger may have dropped the content of an answer with a value.
      .string(posting.content.isEmpty ? posting.value : posting.content),
      .integer(Int64(posting.confidenceMillionths)), .integer(Int64(posting.stakeMillionths)),
      .integer(Int64(bitPattern: row.stamp.time.raw)),
    ]
    replacements.append(String(decoding: values.compact, as: UTF8.self))
  }

  /// The first table of a statement's `WITH` clause, which `join` needs.
  var replacementTable: Condition {
    let columns = AnswerColumn.allCases.enumerated().map {
      "value ->> \($0 + 1) AS \($1.rawValue)"
    }
    return (
      "replacement AS MATERIALIZED (SELECT value ->> 0 AS id, \(columns.joined(separator: ", ")) "
        + "FROM json_each(?))",
      [.text("[" + replacements.joined(separator: ",") + "]")]
    )
  }

  /// The join that follows `answer` in a statement that reads it through `column`.
  var join: String {
    replacements.isEmpty
      ? "" : "LEFT JOIN replacement ON replacement.id = hex(answer.question) || hex(answer.agent)"
  }

  /// Returns the expression for a column of `answer` as the ledger has it. Keys are hexadecimal.
  func column(_ column: AnswerColumn) -> String {
    let live = column == .key ? "hex(answer.answer_key)" : "answer.\(column.rawValue)"
    return replacements.isEmpty ? live : "coalesce(replacement.\(column.rawValue), \(live))"
  }

  func admitsQuestion(in table: String) -> Condition {
    Self.condition("hex(\(table).question)", notIn: questions)
  }

  func admitsTruth(in table: String) -> Condition {
    Self.condition("hex(\(table).question)", notIn: truths)
  }

  var admitsAnswer: Condition {
    Self.condition("hex(answer.question) || hex(answer.agent)", notIn: answers)
  }

  private static func key(_ bytes: [UInt8]) -> String { Hexadecimal.text(bytes).uppercased() }

  /// The keys are one parameter, so that their number changes no statement.
  private static func condition(_ expression: String, notIn keys: [String]) -> Condition {
    guard !keys.isEmpty else { return ("true", []) }
    let array = "[\"" + keys.joined(separator: "\",\"") + "\"]"
    return ("\(expression) NOT IN (SELECT value FROM json_each(?))", [.text(array)])
  }
}

/// The ledger's results for the answers and debate messages of a question. They are not decoded,
/// since they may be too many for the event loop.
package struct ExecutedRows: Sendable {
  fileprivate static let rowsMax = 100_000

  /// The accepted answers, which may be abridged.
  package let answers: [Row]
  /// The accepted debate messages.
  package let messages: [Row]
  fileprivate let refusals: [Row]

  /// Whether all accepted rows were read.
  package var isComplete: Bool { max(answers.count, messages.count) < Self.rowsMax }

  /// The `positionColumns` of each refused operation. O(refusals).
  package var refusedPositions: Set<[ColumnValue]> {
    Set(refusals.map { Array($0.values.dropFirst()) })
  }
}

extension FinalQuery<ExecutedRows> {
  /// The accepted and the refused operations of a question.
  package static func executedRows(of question: QuestionID) -> FinalQuery {
    let lookups = [AnswerRow.schema, DebateRow.schema, Ledger.refusalIndexSchema].map {
      FinalRowQuery.rows(table: $0.number, prefix: [.id(question)], limit: ExecutedRows.rowsMax)
    }
    return FinalQuery(lookups) { ExecutedRows(answers: $0[0], messages: $0[1], refusals: $0[2]) }
  }
}

extension FinalQuery<[QuestionID]> {
  /// Those of some questions that have a refused operation, in order.
  package static func questionsWithRefusals(among questions: [QuestionID]) -> FinalQuery {
    FinalQuery(Ledger.refusalIndexSchema, prefixes: questions.map { [.id($0)] }, limit: 1) {
      row throws(RestoreError) in try row.identifier(0)
    }
  }
}

/// A page of the questions that have a refused operation.
package struct RefusalPage: Sendable {
  fileprivate static let rowsMax = 10_000

  /// The questions, each once.
  package fileprivate(set) var questions: [QuestionID] = []
  /// The key after which the next page starts, if more may follow.
  package fileprivate(set) var next: [ColumnValue]?
}

extension FinalQuery<RefusalPage> {
  /// The page of the index of refusals that follows a key, or the first.
  package static func questionsWithRefusals(after key: [ColumnValue]) -> FinalQuery {
    let table = Ledger.refusalIndexSchema.number
    return FinalQuery([.rows(table: table, prefix: [], limit: RefusalPage.rowsMax, after: key)]) {
      sets throws(RestoreError) in
      var page = RefusalPage()
      for row in sets[0] {
        let question: QuestionID = try row.values.identifier(0)
        if page.questions.last != question { page.questions.append(question) }
      }
      if sets[0].count == RefusalPage.rowsMax { page.next = sets[0].last?.values }
      return page
    }
  }
}
