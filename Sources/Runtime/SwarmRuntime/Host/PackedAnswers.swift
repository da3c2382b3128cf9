internal import LaneStorage
internal import LedgerStorage
internal import Operations
internal import Primitives
internal import Records
internal import SwarmState

/// A lookup of a question's evicted answers in the ledger's packs, which are a quarter of the size
/// of the live rows and need no hashing.
struct PackedAnswers: Sendable {
  /// The number of answers below which the live rows are faster.
  private static let countMin = 16

  private let question: QuestionID
  private let count: Int
  private let mark: UInt64

  init?(_ wanted: AnswersWanted, of tables: borrowing LiveTables) {
    guard case .to(let question) = wanted else { return nil }
    (self.question, count) = (question, tables.answerCount(of: question))
    guard count >= Self.countMin else { return nil }
    mark = tables.mark(of: question)
  }

  /// Returns the answers if they are provably those of the live tables.
  ///
  /// A Byzantine member could make marks collide. But a packed answer that the live tables have
  /// applied is either theirs or displaced, so without displaced ones equal counts mean equal sets.
  func read(from ledger: LedgerReader, beside live: Reader) throws -> AnswersFound? {
    let name = ColumnValue.bytes(question.bytes)
    // Execution and the scrub report a damaged ledger; here the live rows serve instead.
    let rows = try? ledger.snapshot { (reads) throws(LedgerError) in
      try reads.packedRows(table: LiveTables.answerSchema.number, key: [name])
    }
    guard let rows, rows.count == count else { return nil }
    for table in [LiveTables.displacedAnswerSchema, LiveTables.debateSchema] {
      if try live.hasRow(of: table, where: name) { return nil }
    }
    var answers = StoredAnswers()
    for row in rows { try answers.append(answer: row) }
    let applied = try live.applied()
    guard answers.mark == mark,
      answers.list.allSatisfy({ $0.stamp.number <= applied[$0.stamp.lane] })
    else { return nil }
    return .to(question, answers)
  }
}
