import Merkle
import Primitives
import Records

/// A row, or the absence of one, under an execution root.
struct RowProof: Hashable, Sendable {
  /// The height.
  let height: UInt64
  let rowsRoot: Digest
  let lanesRoot: Digest
  /// The way through the tree over rows.
  let path: TrieProof

  /// Whether `row` is the row of its key under an execution root.
  func shows(_ row: Row, of schema: TableSchema, under root: Digest) -> Bool {
    guard row.table == schema.number, row.values.count == schema.columns.count else {
      return false
    }
    return shows(row.digest, at: row.trieKey(schema), under: root)
  }

  /// Whether no row of a table has this key under an execution root; false for what is no key of
  /// the table.
  func showsNone(
    of schema: TableSchema, key: [ColumnValue], under root: Digest
  ) -> Bool {
    schema.isKey(key)
      && shows(nil, at: Row.trieKey(table: schema.number, key), under: root)
  }

  private func shows(_ digest: Digest?, at key: Digest, under root: Digest) -> Bool {
    ExecutionRoot.root(height: height, rows: rowsRoot, lanes: lanesRoot) == root
      && path.proves(digest, of: key, under: rowsRoot)
  }
}
