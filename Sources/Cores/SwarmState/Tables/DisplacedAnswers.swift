internal import Primitives
package import Records

/// Displaced answers: answers that lost to one with a smaller stamp from the same agent.
///
/// Answer texts are stored only with the live rows (docs/protocol/finality-storage.md). The ledger
/// accepts the first answer executed, which may be a displaced one, so the live tables keep
/// displaced answers too.
extension LiveTables {
  /// Rows of answers that were replaced or lost to an earlier one, by digest; node-local.
  package static let displacedAnswerSchema = TableSchema(
    of: DisplacedAnswerRow.self, number: 135, name: "displaced_answer", keyColumnCount: 2,
    residency: .diskOnly, lifetime: .question, isSealed: true)

  /// Returns a plain answer's row without the texts that execution never reads. Returns `nil` for
  /// any other row, and for an answer that the live tables may have dropped under an earlier
  /// protocol version.
  package static func abridged(_ row: Row, under versions: ActiveVersions) -> Row? {
    let (value, content, reasoning, time, index) = (3, 4, 5, 8, 11)
    guard row.table == answerSchema.number, !row.isRemoval, !row.field(reasoning).content.isEmpty,
      !Redaction.isErasedAnswer(row),
      row.integer(in: row.field(index)) >> Columns.revealShift == 0,
      versions.keepsDisplacedAnswers(
        at: HybridTime(raw: UInt64(bitPattern: row.integer(in: row.field(time)))))
    else { return nil }
    return row.abridged(
      emptying: (row.field(value).content.isEmpty ? reasoning : content)...reasoning)
  }
}

struct DisplacedAnswerRow: LiveRow {
  static var schema: TableSchema { LiveTables.displacedAnswerSchema }

  var question = QuestionID(high: 0, low: 0)
  var digest = Digest.zero
  var encoded: [UInt8] = []

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&question, "question")
    columns.visit(&digest, "digest")
    columns.visit(&encoded, "encoded")
  }

  func restore(into tables: inout LiveTables, _: Digest) {}
}
