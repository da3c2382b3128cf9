internal import Database
internal import LaneStorage
internal import Records

/// A cursor that reads tables of a memory database in bounded batches, in key order.
///
/// It holds no transaction between batches, so it never delays a checkpoint.
struct TableScan {
  /// Rows of one table.
  struct Batch {
    let table: MemoryTable
    var rows: [[ColumnValue]] = []
    var byteCount = 0
  }

  static let rowsMax = 128
  static let bytesMax = 1 << 20

  /// The tables that are not yet read to their end.
  private(set) var tables: ArraySlice<MemoryTable>
  private let version: Int64
  /// The key of the last row that was read of the first table.
  private var last: [ColumnValue] = []

  init(_ file: MemoryFile, version: Int64) {
    tables = file.tables(version: version)[...]
    self.version = version
  }

  /// Reads the next batch; `nil` after the last table.
  mutating func next(from connection: SQLiteConnection) throws(SQLiteError) -> Batch? {
    guard let table = tables.first else { return nil }
    let key = table.key.joined(separator: ", ")
    let marks = last.map { _ in "?" }.joined(separator: ", ")
    let statement = try connection.cached(
      "SELECT \(table.selection(version: version)) FROM \(table.name)"
        + (last.isEmpty ? "" : " WHERE (\(key)) > (\(marks))") + " ORDER BY \(key)")
    var batch = Batch(table: table)
    var reached = last
    let hasMore = try statement.withBound(last) { () throws(SQLiteError) in
      while batch.rows.count < TableScan.rowsMax, batch.byteCount < TableScan.bytesMax {
        guard try statement.step() else { return false }
        let row = statement.row
        let next = Array(row.prefix(table.key.count))
        // Otherwise the cursor could go round in circles.
        guard reached.lexicographicallyPrecedes(next, by: TableScan.precedes) else {
          throw connection.corruption("rows of \(table.name) are out of order")
        }
        reached = next
        batch.rows.append(row)
        batch.byteCount += row.reduce(0) { $0 + $1.blob.count }
      }
      return true
    }
    last = hasMore ? reached : []
    if !hasMore { tables.removeFirst() }
    return batch
  }

  private static func precedes(_ left: ColumnValue, _ right: ColumnValue) -> Bool {
    if case .integer(let left) = left, case .integer(let right) = right { return left < right }
    return left.blob.lexicographicallyPrecedes(right.blob)
  }
}
