/// The rows of a table whose primary key begins with some columns.
package struct KeyRange: Hashable, Sendable {
  /// The number of the table.
  package let table: UInt16
  /// The leading key columns; empty for the whole table.
  package let prefix: [ColumnValue]

  package init(table: UInt16, prefix: [ColumnValue]) {
    self.table = table
    self.prefix = prefix
  }

  package init(_ schema: TableSchema, _ prefix: [ColumnValue] = []) {
    precondition(
      prefix.count <= schema.keyColumnCount, "\(prefix) is no key prefix of table \(schema.name)")
    self.init(table: schema.number, prefix: prefix)
  }
}
