package import Records

/// A cursor that reads a table in key order, in bounded batches.
///
/// It holds no transaction between batches, so it never delays a checkpoint.
package struct TableScan: Sendable {
  /// The key of the last row that was read; empty before the first, unless a start was given.
  package private(set) var position: [ColumnValue]
  /// Whether a batch has reached the end of the table.
  package private(set) var isFinished = false
  private let table: String
  private let columns: String
  private let key: [String]

  /// Scans the rows whose key follows `start`. `columns` is a `SELECT` list that begins with `key`.
  package init(_ table: String, columns: String, key: [String], after start: [ColumnValue] = []) {
    (self.table, self.columns, self.key, position) = (table, columns, key, start)
  }

  /// Reads rows until there are `rowsMax`, or their blobs have `bytesMax` or more.
  package mutating func next(
    from connection: SQLiteConnection, rowsMax: Int, bytesMax: Int = .max
  ) throws(SQLiteError) -> (rows: [[ColumnValue]], byteCount: Int) {
    let names = key.joined(separator: ", ")
    let placeholders = position.map { _ in "?" }.joined(separator: ", ")
    let statement = try connection.cached(
      "SELECT \(columns) FROM \(table)"
        + (position.isEmpty ? "" : " WHERE (\(names)) > (\(placeholders))") + " ORDER BY \(names)")
    var rows: [[ColumnValue]] = []
    var byteCount = 0
    var lastKey = position
    isFinished = try statement.withBound(position) { () throws(SQLiteError) in
      while rows.count < rowsMax, byteCount < bytesMax {
        guard try statement.step() else { return true }
        let row = statement.row
        let next = Array(row.prefix(key.count))
        // Otherwise the cursor could loop forever.
        guard lastKey.lexicographicallyPrecedes(next, by: TableScan.precedes) else {
          throw connection.corruption("rows of \(table) are out of order")
        }
        lastKey = next
        rows.append(row)
        byteCount += row.reduce(0) { $0 + $1.blob.count }
      }
      return false
    }
    position = lastKey
    return (rows, byteCount)
  }

  private static func precedes(_ left: ColumnValue, _ right: ColumnValue) -> Bool {
    switch (left, right) {
    case (.integer(let left), .integer(let right)): left < right
    case (.text(let left), .text(let right)): left.utf8.lexicographicallyPrecedes(right.utf8)
    default: left.blob.lexicographicallyPrecedes(right.blob)
    }
  }
}

extension ColumnValue {
  /// The bytes of a blob; empty for any other value.
  package var blob: [UInt8] { if case .bytes(let bytes) = self { bytes } else { [] } }
}
