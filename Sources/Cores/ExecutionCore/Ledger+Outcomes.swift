internal import AnswerCore
internal import Operations
internal import Primitives
package import Records
package import SwarmState

/// Outcomes of questions with a form, and how often such outcomes were right.
extension Ledger {
  /// Outcomes with their certainty, in millionths.
  package static let outcomeSchema = TableSchema(
    number: 44, name: "question_outcome",
    columns: [
      .init("question", .bytes), .init("height", .integer), .init("answer_key", .bytes),
      .init("certainty", .integer),
    ], keyColumnCount: 1)

  /// Of questions whose outcome was at least as certain as `least`, in millionths, and less than
  /// the next step, how many there are whose true answer was declared, and how many were right.
  package static let certaintySchema = TableSchema(
    number: 45, name: "certainty",
    columns: [
      .init("category", .integer), .init("least", .integer), .init("questions", .integer),
      .init("correct", .integer),
    ], keyColumnCount: 2)

  /// Keeps what a question came to, if it has a form.
  mutating func keep(_ outcome: TentativeOutcome, of question: QuestionID) {
    guard tables.question(question)?.form != nil, let first = outcome.groups.first else { return }
    let final = KeptOutcome(
      height: height, answer: first.key, certaintyMillionths: first.shareMillionths)
    summary.outcomes[question] = final
    put(
      Row(
        Ledger.outcomeSchema,
        [
          .bytes(question.bytes), .integer(Int64(bitPattern: height)), .bytes(final.answer.bytes),
          .integer(Int64(final.certaintyMillionths)),
        ]))
  }

  /// Counts whether what a question came to is its true answer.
  mutating func judgeOutcome(by resolution: Resolution) {
    let question = resolution.question
    guard let outcome = summary.outcomes[question],
      let category = tables.question(question)?.category
    else {
      return
    }
    let tally = summary.certainties.note(
      outcome.certaintyMillionths, in: category,
      isRight: tables.says(outcome.answer, what: resolution))
    summary.change()
    put(
      Row(
        Ledger.certaintySchema,
        [
          .integer(Int64(category.rawValue)), .integer(Int64(tally.leastMillionths)),
          .integer(Int64(tally.questions)), .integer(Int64(tally.correct)),
        ]))
  }

  /// What a question with a form came to, by its row of `outcomeSchema`.
  package static func outcome(_ row: Row) throws(RestoreError) -> KeptOutcome {
    let columns = FinalColumns(row: row)
    try columns.expect(outcomeSchema)
    return KeptOutcome(
      height: UInt64(try columns.count(1)), answer: try columns.identifier(2),
      certaintyMillionths: UInt32(try columns.count(3, limit: 1_000_000)))
  }

  mutating func restoreOutcome(_ columns: FinalColumns) throws(RestoreError) {
    let question: QuestionID = try columns.identifier(0)
    guard !summary.outcomes.contains(question) else { throw columns.repeated }
    summary.outcomes[question] = try Ledger.outcome(columns.row)
  }

  mutating func restoreCertainty(_ columns: FinalColumns) throws(RestoreError) {
    try columns.expect(Ledger.certaintySchema)
    guard let raw = UInt8(exactly: try columns.count(0)),
      let category = QuestionCategory(rawValue: raw)
    else { throw columns.bad(0) }
    var tally = CertaintyRecords.Tally(
      leastMillionths: UInt32(try columns.count(1, limit: 1_000_000)))
    tally.questions = UInt32(try columns.count(2, limit: Int64(UInt32.max)))
    tally.correct = UInt32(try columns.count(3, limit: Int64(tally.questions)))
    guard summary.certainties.restore(tally, in: category) else { throw columns.repeated }
  }
}
