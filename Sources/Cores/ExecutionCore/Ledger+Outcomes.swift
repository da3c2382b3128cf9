internal import AnswerCore
internal import Operations
internal import Primitives
package import Records
package import SwarmState

/// Outcomes of questions with a form, and their calibration.
extension Ledger {
  /// Outcomes with their certainty, in millionths.
  package static let outcomeSchema = TableSchema(
    number: 44, name: "question_outcome",
    columns: [
      .init("question", .bytes), .init("height", .integer), .init("answer_key", .bytes),
      .init("certainty", .integer),
    ], keyColumnCount: 1, residency: .unloadable, lifetime: .question)

  /// Calibration buckets: the resolved questions and correct outcomes with a confidence from
  /// `least`, in millionths, up to the next bucket.
  package static let certaintySchema = TableSchema(
    number: 45, name: "certainty",
    columns: [
      .init("category", .integer), .init("least", .integer), .init("questions", .integer),
      .init("correct", .integer),
    ], keyColumnCount: 2, residency: .resident, lifetime: .state)

  /// Stores a question's outcome, if the question has a form.
  mutating func storeOutcome(_ outcome: TentativeOutcome, of question: QuestionID) {
    guard tables.question(question)?.form != nil, let topGroup = outcome.groups.first else {
      return
    }
    let record = RecordedOutcome(
      height: height, answer: topGroup.key, certaintyMillionths: topGroup.shareMillionths)
    summary.outcomes[question] = record
    put(
      Row(
        Ledger.outcomeSchema,
        [
          .bytes(question.bytes), .integer(Int64(bitPattern: height)), .bytes(record.answer.bytes),
          .integer(Int64(record.certaintyMillionths)),
        ]))
  }

  /// Records whether a question's outcome matched its ground truth, or with -1 takes that back.
  mutating func updateCalibration(by resolution: Resolution, count: Int = 1) {
    let question = resolution.question
    guard let outcome = summary.outcomes[question],
      let category = tables.question(question)?.category,
      let isCorrect = tables.grade(outcome.answer, by: resolution)
    else {
      return
    }
    let tally = summary.calibration.record(
      outcome.certaintyMillionths, in: category,
      isCorrect: isCorrect, count: count)
    summary.markChanged()
    put(
      Row(
        Ledger.certaintySchema,
        [
          .integer(Int64(category.rawValue)), .integer(Int64(tally.minimumMillionths)),
          .integer(Int64(tally.questions)), .integer(Int64(tally.correct)),
        ]))
  }

  /// Decodes a row of `outcomeSchema`.
  package static func outcome(_ row: Row) throws(RestoreError) -> RecordedOutcome {
    let columns = FinalColumns(row: row)
    try columns.expect(outcomeSchema)
    return RecordedOutcome(
      height: UInt64(try columns.count(1)), answer: try columns.identifier(2),
      certaintyMillionths: UInt32(try columns.count(3, limit: 1_000_000)))
  }

  mutating func restoreOutcome(_ columns: FinalColumns) throws(RestoreError) {
    let question: QuestionID = try columns.identifier(0)
    guard !summary.outcomes.contains(question) else { throw columns.duplicateKey }
    summary.outcomes[question] = try Ledger.outcome(columns.row)
  }

  mutating func restoreCertainty(_ columns: FinalColumns) throws(RestoreError) {
    try columns.expect(Ledger.certaintySchema)
    guard let raw = UInt8(exactly: try columns.count(0)),
      let category = QuestionCategory(rawValue: raw)
    else { throw columns.badValue(0) }
    var tally = CalibrationTable.Tally(
      minimumMillionths: UInt32(try columns.count(1, limit: 1_000_000)))
    tally.questions = UInt32(try columns.count(2, limit: Int64(UInt32.max)))
    tally.correct = UInt32(try columns.count(3, limit: Int64(tally.questions)))
    guard summary.calibration.restore(tally, in: category) else { throw columns.duplicateKey }
  }
}
