internal import Database
internal import Records

/// Stores rows of the live state, table by table and in the order of their keys.
struct RowUpserts {
  private let upserts: [UInt16: String]
  private let removals: [UInt16: String]
  private let keyColumnCounts: [UInt16: Int]

  /// Knows these tables.
  init(_ tables: [TableSchema]) {
    upserts = Dictionary(
      uniqueKeysWithValues: tables.map { ($0.number, StateSchema.upsert(into: $0)) })
    removals = Dictionary(
      uniqueKeysWithValues: tables.map { ($0.number, StateSchema.removal(from: $0)) })
    keyColumnCounts = RowOrder.keyColumnCounts(of: tables)
  }

  /// Stores rows, of which a later one replaces an earlier one with its key, or takes it out.
  func store(_ rows: [Row], in connection: SQLiteConnection) throws(SQLiteError) {
    var current: (table: UInt16, upsert: SQLiteStatement)?
    for row in RowOrder.sorted(rows, keyColumnCounts: keyColumnCounts) {
      if row.isRemoval {
        guard let removal = removals[row.table] else {
          preconditionFailure("a removal from an unknown table \(row.table)")
        }
        try connection.run(removal, row.values)
        continue
      }
      if let current, current.table == row.table {
        try current.upsert.run(row.values)
        continue
      }
      guard let upsert = upserts[row.table] else {
        preconditionFailure("row of an unknown table \(row.table)")
      }
      let statement = try connection.cached(upsert)
      current = (row.table, statement)
      try statement.run(row.values)
    }
  }
}
