internal import ExecutionCore
package import Operations
internal import Primitives
package import Records
internal import SwarmState

/// The live rows that a query leaves out, because the ledger has refused them.
package struct ExcludedRows: Hashable, Sendable {
  /// A condition of a `WHERE` clause, with its parameters.
  typealias Condition = (sql: String, parameters: [ColumnValue])

  // The keys, as SQLite's `hex` writes them.
  private var questions: [String] = []
  private var truths: [String] = []
  private var answers: [String] = []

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

  func admitsQuestion(in table: String) -> Condition {
    Self.condition("hex(\(table).question)", notIn: questions)
  }

  func admitsTruth(in table: String) -> Condition {
    Self.condition("hex(\(table).question)", notIn: truths)
  }

  func admitsAnswer(in table: String) -> Condition {
    Self.condition("hex(\(table).question) || hex(\(table).agent)", notIn: answers)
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

  /// The `position` of each refused operation. O(refusals).
  package var refusedPositions: Set<[ColumnValue]> {
    Set(refusals.map { Array($0.values.dropFirst()) })
  }

  /// Returns the key of an operation in the ledger's table of refusals.
  package static func position(of stamp: OperationStamp) -> [ColumnValue] {
    [.bytes(stamp.lane.digest.bytes), .int(stamp.number), .int(stamp.index)]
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

  /// The questions of up to 10,000 refused operations, each once.
  package static func firstQuestionsWithRefusals() -> FinalQuery {
    FinalQuery([.rows(table: Ledger.refusalIndexSchema.number, prefix: [], limit: 10_000)]) {
      sets throws(RestoreError) in
      var questions: [QuestionID] = []
      for row in sets[0] {
        let question: QuestionID = try row.values.identifier(0)
        if questions.last != question { questions.append(question) }
      }
      return questions
    }
  }
}
