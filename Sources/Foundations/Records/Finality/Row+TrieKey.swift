internal import Crypto
package import Primitives

extension Row {
  /// The row's place in the tree over rows: of its table's number and its key columns, written as
  /// in `digest`.
  package func trieKey(_ schema: TableSchema) -> Digest {
    precondition(table == schema.number, "a row of table \(table) is none of \(schema.name)")
    return trieKey(columnCount: schema.keyColumnCount)
  }

  /// The row's place in the tree over rows, when its first `columnCount` columns are its key.
  package func trieKey(columnCount: Int) -> Digest {
    Blake2b.hash(first: field(columnCount - 1).end, of: encoded, .trieKey)
  }

  /// The place of the row of a table with these key columns.
  package static func trieKey(table: UInt16, _ keyColumns: [ColumnValue]) -> Digest {
    Blake2b.hash(encoded(table: table, keyColumns), .trieKey)
  }
}
