package import Records

/// The uncommitted rows and removals in a key range, which take precedence over the stored rows.
package struct RowOverlay: Sendable {
  private let changes: [Row]
  private let keyColumnCount: Int

  /// `changes` has at most one row or removal per key.
  package init(_ changes: [Row], keyColumnCount: Int) {
    self.changes = changes
    self.keyColumnCount = keyColumnCount
  }

  /// Returns how many stored rows `page` needs for `limit` rows, since removals may hide some.
  package func storedLimit(for limit: Int) -> Int {
    let removalCount = changes.count(where: \.isRemoval)
    return min(limit, .max - removalCount) + removalCount
  }

  /// Returns the current row of a range that is a whole key, if there is one.
  package func row(over stored: [Row]) -> [Row] {
    changes.isEmpty ? stored : changes.filter { !$0.isRemoval }
  }

  /// Returns the first `limit` current rows after the key columns `start`, in key order, given the
  /// first `storedLimit` stored ones. O(n log n) if there are changes.
  package func page(over stored: [Row], after start: [ColumnValue], limit: Int) -> [Row] {
    guard !changes.isEmpty else { return stored }
    let startKey = RowCoding.key(start)
    var rows: [[UInt8]: Row] = [:]
    for row in stored + changes {
      rows[RowCoding.key((0..<keyColumnCount).map { row[$0] })] = row.isRemoval ? nil : row
    }
    return rows.filter { startKey.lexicographicallyPrecedes($0.key) }
      .sorted { $0.key.lexicographicallyPrecedes($1.key) }.prefix(limit).map(\.value)
  }
}
