package import Records

/// The order in which rows are stored.
///
/// Keys are mostly random, so inserting in arrival order touches a different index page for each
/// row. In key order, consecutive inserts hit the same page.
package enum RowOrder {
  /// The number of key columns of each table, by its number.
  package static func keyColumnCounts(of tables: [TableSchema]) -> [UInt16: Int] {
    Dictionary(uniqueKeysWithValues: tables.map { ($0.number, $0.keyColumnCount) })
  }

  /// Sorts rows by table and key prefix. The sort is stable, so the last write of a key wins. In
  /// the tables of `keyColumnCounts`, adjacent rows with the same key are reduced to the last.
  package static func sorted(_ rows: [Row], keyColumnCounts: [UInt16: Int]) -> [Row] {
    var entries = rows.indices.map { position in
      (table: rows[position].table, start: keyPrefix(of: rows[position]), index: position)
    }
    entries.sort { left, right in
      if left.table != right.table { return left.table < right.table }
      return left.start != right.start ? left.start < right.start : left.index < right.index
    }
    var result: [Row] = []
    result.reserveCapacity(rows.count)
    for (index, item) in entries.enumerated() {
      if index + 1 < entries.count, entries[index + 1].start == item.start,
        let count = keyColumnCounts[item.table]
      {
        let key = rows[item.index].encoded[..<rows[item.index].field(count - 1).end]
        if rows[entries[index + 1].index].encoded.starts(with: key) { continue }
      }
      result.append(rows[item.index])
    }
    return result
  }

  /// Returns an order-preserving 8-byte prefix of a key's first column.
  private static func keyPrefix(of row: Row) -> UInt64 {
    let field = row.field(0)
    return field.type == .integer
      ? UInt64(bitPattern: row.integer(in: field)) ^ (1 << 63)
      : keyPrefix(of: row.encoded[field.content])
  }

  private static func keyPrefix(of bytes: some Collection<UInt8>) -> UInt64 {
    var number: UInt64 = 0
    for byte in bytes.prefix(8) { number = number << 8 | UInt64(byte) }
    return number << UInt64(8 * max(0, 8 - bytes.count))
  }
}

/// A buffer that collects the rows of an import into runs, each of which is stored in key order.
package struct RowRuns {
  /// The page cache for a file that is filled with runs, which should hold its indexes.
  package static let cacheBytes = 384 * 1_048_576
  /// Encoded bytes that complete a run.
  package static let runBytes = 8 * 1_048_576

  private var rows: [Row] = []
  private var byteCount = 0

  package init() {}

  /// Adds rows; returns whether the run is complete.
  package mutating func append(_ newRows: [Row]) -> Bool {
    rows += newRows
    byteCount += newRows.reduce(0) { $0 + $1.encoded.count }
    return byteCount >= RowRuns.runBytes
  }

  /// Removes and returns the rows collected so far, in the order of arrival.
  package mutating func removeAll() -> [Row] {
    defer { self = RowRuns() }
    return rows
  }
}
