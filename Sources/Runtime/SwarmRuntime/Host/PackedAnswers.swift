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

  /// The live tables that must have no row of the question.
  private static let excludingTables = [LiveTables.displacedAnswerSchema, LiveTables.debateSchema]
  /// The live tables that a lookup reads, or its fallback.
  static let liveTables = excludingTables + [LiveTables.answerSchema]

  private let question: QuestionID
  private let count: Int
  private let fingerprint: UInt64

  init?(_ request: LoadRequest, of tables: borrowing LiveTables) {
    guard case .answersTo(let question) = request else { return nil }
    (self.question, count) = (question, tables.answerCount(of: question))
    guard count >= Self.countMin else { return nil }
    fingerprint = tables.checksum(of: question)
  }

  /// Returns the answers if they are provably those of the live tables.
  ///
  /// A Byzantine member could make fingerprints collide. But a packed answer that the live tables
  /// have applied is either theirs or displaced, so without displaced ones equal counts mean equal
  /// sets.
  func read(from ledger: LedgerReader, checkedAgainst live: Reader) throws -> LoadResult? {
    let name = ColumnValue.bytes(question.bytes)
    // Execution and the scrub report a corrupt ledger; this read falls back to the live rows.
    let rows = try? ledger.snapshot { (reads) throws(LedgerError) in
      try reads.packedRows(table: LiveTables.answerSchema.number, key: [name])
    }
    guard let rows, rows.count == count else { return nil }
    for table in Self.excludingTables {
      if try live.hasRow(of: table, where: name) { return nil }
    }
    var answers = StoredAnswers(capacity: count)
    for row in rows { try answers.append(answer: row) }
    let applied = try live.applied()
    guard answers.checksum == fingerprint,
      answers.areCovered(answeredBy: applied)
    else { return nil }
    return .answersTo(question, answers)
  }
}
