package import Primitives
package import Records

/// The recent rows, and removals, of the tables that are read only by key.
struct RowLookups {
  /// By trie key, with the batch that stores each. Used only for lookup.
  var rows = ShardedDictionary<Digest, (row: Row, batch: UInt64)>()
  /// The keys in the order of their writes.
  var queue = ChunkedMap<Int, Digest>()
  var writeCount = 0
  /// Whether storage may have rows that are not cached.
  var isPartial = false
}

/// Rows that stay on disk, and in memory only until they are committed.
extension LiveTables {
  /// Throws unless a stored row decodes.
  package static func validate(_ row: Row) throws(RestoreError) {
    _ = try rows.first { $0.table == row.table }?.type.init(row)
  }

  /// Returns the current row with the key of `key`, which may be a removal.
  func storedRow(_ key: Row, of table: TableSchema) -> Row? {
    if let row = lookups.rows[key.trieKey(table)]?.row { return row.isRemoval ? nil : row }
    return lookups.isPartial
      ? unloading.store?.row(Row(removing: key, from: table), of: table) : nil
  }

  /// Whether the row with a trie key, or its removal, is in memory.
  package func isCached(_ key: Digest) -> Bool { lookups.rows[key] != nil }

  /// Caches a row or a removal. Without a store, the caller supplies the rows that operations read.
  package mutating func cache(_ row: Row, at key: Digest) {
    lookups.rows[key] = (row, unloading.batch)
    lookups.queue[lookups.writeCount] = key
    lookups.writeCount += 1
  }

  /// Empties the cache of tables without a store.
  package mutating func dropCachedRows() { lookups = RowLookups() }

  /// Drops a batch of committed rows.
  mutating func dropCachedRows(through batch: UInt64) {
    for _ in 0..<min(max(lookups.queue.count - unloading.cachedMax, 0), 8_192) {
      guard let (position, key) = lookups.queue.first else { return }
      if let cached = lookups.rows[key], cached.batch > batch { return }
      lookups.queue[position] = nil
      lookups.rows[key] = nil
      lookups.isPartial = true
    }
  }

  /// Accounts for a new row, or a removal, of a cached table.
  mutating func replaceStored(_ old: Row?, with new: Row, of table: TableSchema) {
    rowHash.replaceHistory(old?.digest, with: new.isRemoval ? nil : new.digest)
    let change = (new.isRemoval ? 0 : 1) - (old == nil ? 0 : 1)
    if table.number == MemoryTombstone.schema.number {
      totals.memoryTombstones += change
    } else {
      totals.requests += change
    }
    cache(new, at: new.trieKey(table))
  }

  mutating func restoreStored(_ row: Row, of table: TableSchema) throws(RestoreError) {
    guard !isCached(row.trieKey(table)) else { throw RestoreError(table.number, .repeatedKey) }
    replaceStored(nil, with: row, of: table)
  }
}
