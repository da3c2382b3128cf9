internal import LaneStorage
internal import LedgerStorage
internal import Records
internal import SwarmQueries
internal import SwarmState

/// The error that the live rows lack the text of a final answer, as they do until a repaired log
/// has caught up.
struct TextMissing: Error, CustomStringConvertible {
  var description: String {
    "the text of a final answer has not been replicated to this node again yet"
  }
}

extension Reader {
  /// Returns a ledger row with its text filled in.
  func complete(_ row: Row) throws -> Row {
    guard
      let completed = try complete(
        row, of: LiveTables.answerSchema, archive: LiveTables.displacedAnswerSchema)
    else { throw TextMissing() }
    return completed
  }
}

extension LedgerReads {
  /// The number of answer lookups at which reading all answers to the question becomes cheaper.
  private static let bulkLookupsMin = 8

  /// Returns the rows that match each query. Answer rows may be abridged.
  func rows(for queries: [FinalRowQuery]) throws(LedgerError) -> [[Row]] {
    let answers = LiveTables.answerSchema.number
    let isBulk =
      queries.count { if case .row(answers, _) = $0 { true } else { false } }
      >= LedgerReads.bulkLookupsMin
    var packed: (question: ColumnValue, rows: [ColumnValue: Row]) = (.null, [:])
    return try queries.map { query throws(LedgerError) in
      switch query {
      case .row(let table, let key):
        if isBulk, table == answers {
          if packed.question != key[0] {
            packed = (
              key[0],
              Dictionary(try packedRows(table: table, key: [key[0]]).map { ($0[1], $0) }) { $1 }
            )
          }
          if let found = packed.rows[key[1]] { return [found] }
        }
        return try row(table: table, key: key).map { [$0] } ?? []
      case .rows(let table, let prefix, let limit, let after):
        let start = Row.encoded(table: table, prefix)
        let unpacked = try rows(table: table, after: prefix + after, limit: limit).prefix {
          $0.encoded.starts(with: start)
        }
        guard table == answers else { return Array(unpacked) }
        let first = RowCoding.key(prefix + after)
        return try (unpacked + packedRows(table: table, key: prefix)).map {
          (key: RowCoding.key([$0[0], $0[1]]), row: $0)
        }
        .filter { first.lexicographicallyPrecedes($0.key) }.sorted {
          $0.key.lexicographicallyPrecedes($1.key)
        }.prefix(limit).map(\.row)
      }
    }
  }
}
