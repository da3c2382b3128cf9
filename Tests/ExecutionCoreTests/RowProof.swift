import Merkle
import Primitives
import Records

/// A proof of a row's inclusion or absence under an execution root.
struct RowProof: Hashable, Sendable {
  let height: UInt64
  let rowsRoot: Digest
  let lanesRoot: Digest
  /// The Merkle path in the row trie.
  let path: TrieProof

  /// Returns whether this proves the inclusion of `row` under `root`.
  func proves(_ row: Row, of schema: TableSchema, under root: Digest) -> Bool {
    guard row.table == schema.number, row.values.count == schema.columns.count else {
      return false
    }
    return proves(row.digest, at: row.trieKey(schema), under: root)
  }

  /// Returns whether this proves that `key` is absent under `root`; false if the key is invalid for
  /// the table.
  func provesAbsence(
    of schema: TableSchema, key: [ColumnValue], under root: Digest
  ) -> Bool {
    schema.isKey(key)
      && proves(nil, at: Row.trieKey(table: schema.number, key), under: root)
  }

  private func proves(_ digest: Digest?, at key: Digest, under root: Digest) -> Bool {
    ExecutionRoot.root(height: height, rows: rowsRoot, lanes: lanesRoot) == root
      && path.proves(digest, of: key, under: rowsRoot)
  }
}
