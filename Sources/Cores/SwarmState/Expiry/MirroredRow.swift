package import Operations
package import Records

/// A live row that expires without a tombstone, and the ledger's version of it. The live tables
/// remove such a row once its operation is final and the ledger no longer has it.
package struct MirroredRow: Sendable {
  /// The purged tables without tombstones: idempotency records, then operations on spaces.
  package static let schemas = [TableLifetime.period, .state].flatMap { lifetime in
    LiveTables.schemas.filter { $0.lifetime == lifetime && $0.removal.contains(.purge) }
  }

  package let live: Row
  package let schema: TableSchema
  package let stamp: OperationStamp
  package internal(set) var duplicates: [DuplicateChange] = []
  /// The ledger's row; `nil` if that has expired.
  package var final: Row?
  /// The duplicates that the ledger has counted, because their original had expired.
  package var counted: [DuplicateChange] = []

  package init(_ row: Row) throws(RestoreError) {
    live = row
    switch row.table {
    case RequestRow.schema.number:
      schema = RequestRow.schema
      stamp = try RequestRow(row).stamp
    case SpaceFactRow.schema.number:
      schema = SpaceFactRow.schema
      stamp = try StoredFact(row).stamp
    // open set: numbers of tables come from storage.
    default:
      schema = StoredRequest.schema
      stamp = try StoredRequest(row).stamp
    }
  }
}
