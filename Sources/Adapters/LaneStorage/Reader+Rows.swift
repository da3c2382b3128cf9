internal import Database
package import Records

/// Rows of the live state, table by table.
extension Reader {
  /// Calls `body` with every row of a table in the order in which they are stored, which is how
  /// they are read fastest.
  package func forEachRow(of table: TableSchema, _ body: (Row) throws -> Void) throws {
    let statement = try state.prepare(StateSchema.selectAll(from: table, ordered: false))
    while try statement.step() { try body(Reader.row(statement.row, of: table)) }
  }

  /// Calls `body`, which must not do the same, with the rows of a table whose first column has a
  /// value. Only one of them is in memory at a time.
  package func forEachRow(
    of table: TableSchema, where first: ColumnValue, _ body: (Row) throws -> Void
  ) throws {
    let statement = try state.cached(StateSchema.select(from: table, where: 0))
    let outcome = try statement.withBound([first]) { () throws(SQLiteError) in
      var outcome = Result<Void, any Error>.success(())
      while case .success = outcome, try statement.step() {
        outcome = Result { try body(try Reader.row(statement.row, of: table)) }
      }
      return outcome
    }
    try outcome.get()
  }

  /// The first column of the rows of a table whose second one has a value. The index over the key
  /// has both, so that no row is read; all of it is.
  package func firstColumns(
    of table: TableSchema, where second: ColumnValue
  ) throws -> [ColumnValue] {
    let (first, condition) = (table.columns[0].name, table.columns[1].name)
    return try rows(
      "SELECT \(first) FROM \(table.name) WHERE \(condition) = ?", parameters: [second],
      limit: .max
    ).map { $0[0] }
  }

  private static func row(_ values: [ColumnValue], of table: TableSchema) throws -> Row {
    guard let row = Row(checking: values, of: table) else {
      throw StorageDamage(.state, ["a row of \(table.name) does not match its columns"])
    }
    return row
  }
}
