internal import Records

/// The layout of a table whose rows are grouped by their first column (`isGrouped`).
///
/// A node-local number replaces the first column, which is a hash. So the groups that are being
/// filled are adjacent in the index, and a commit rewrites a few pages instead of some per group.
/// Queries use a view with the table's name and columns.
struct RowGroups {
  private let table: TableSchema

  /// `nil` for other tables.
  init?(_ table: TableSchema) {
    guard table.isGrouped else { return nil }
    precondition(
      table.indexes.isEmpty && table.columns[0].type == .bytes, "\(table.name) cannot be grouped")
    self.table = table
  }

  /// The table that holds the rows.
  var rows: TableSchema {
    TableSchema(
      number: table.number, name: "\(table.name)_row",
      columns: [.init("row_group", .integer)] + table.columns.dropFirst(),
      keyColumnCount: table.keyColumnCount, residency: table.residency, lifetime: table.lifetime)
  }

  /// The statements that create the table of group numbers and the view.
  var definition: [String] {
    let names = table.columns.map(\.name).joined(separator: ", ")
    return [
      "CREATE TABLE \(groups) (row_group INTEGER PRIMARY KEY, \(key) BLOB NOT NULL UNIQUE) STRICT",
      "CREATE VIEW \(table.name) AS SELECT \(names)"
        + " FROM \(groups) CROSS JOIN \(rows.name) USING (row_group)",
    ]
  }

  /// The SQL expression that looks up a group's number by its key.
  var number: String { "(SELECT row_group FROM \(groups) WHERE \(key) = ?)" }

  /// The statement that numbers a group, unless it has a number.
  var insertion: String { "INSERT INTO \(groups) (\(key)) VALUES (?) ON CONFLICT DO NOTHING" }

  /// The statement that deletes an empty group's number.
  var removal: String {
    "DELETE FROM \(groups) WHERE \(key) = ? AND NOT EXISTS"
      + " (SELECT 1 FROM \(rows.name) WHERE row_group = \(groups).row_group)"
  }

  private var groups: String { "\(table.name)_group" }
  private var key: String { table.columns[0].name }
}
