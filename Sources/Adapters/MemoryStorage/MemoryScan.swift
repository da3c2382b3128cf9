internal import Database
internal import Records

/// A scan of all tables of a memory database, one after the other.
struct MemoryScan {
  /// Rows of one table.
  struct Batch {
    let table: MemoryTable
    var rows: [[ColumnValue]] = []
    var byteCount = 0
  }

  static let rowsMax = 128
  static let bytesMax = 1 << 20

  private var remaining: ArraySlice<(table: MemoryTable, scan: TableScan)>

  init(_ file: MemoryFile, version: Int64) {
    remaining =
      file.tables(version: version).map { table in
        (table, TableScan(table.name, columns: table.selection(version: version), key: table.key))
      }[...]
  }

  /// Reads the next batch; `nil` after the last table.
  mutating func next(from connection: SQLiteConnection) throws(SQLiteError) -> Batch? {
    guard let table = remaining.first?.table else { return nil }
    let (rows, byteCount) = try remaining[remaining.startIndex].scan.next(
      from: connection, rowsMax: MemoryScan.rowsMax, bytesMax: MemoryScan.bytesMax)
    if remaining[remaining.startIndex].scan.isFinished { remaining.removeFirst() }
    return Batch(table: table, rows: rows, byteCount: byteCount)
  }
}
