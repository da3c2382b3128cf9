package import Database
internal import Primitives
package import Records

/// Replication state derived from the cards: missing texts, expiry times and the scan checkpoint.
extension MemoryStore {

  /// Returns the last recorded checkpoint; `nil` in a new, repaired or migrated database.
  package func checkpoint() throws(SQLiteError) -> ScanCheckpoint? {
    try checkpoint(in: .checkpoint)
  }

  /// Returns the last tombstone that `purge` has recorded.
  package func tombstoneCheckpoint() throws(SQLiteError) -> ScanCheckpoint? {
    try checkpoint(in: .tombstoneCheckpoint)
  }

  /// Deletes all that is left of memories whose operations retention has removed.
  package func purge(
    _ memories: [(memory: MemoryID, expires: UInt64)], through checkpoint: ScanCheckpoint
  ) throws(SQLiteError) {
    try drop(memories.map(\.memory))
    try changeCatalog(needsSync: false) { (writer) throws(SQLiteError) in
      for (memory, expires) in memories {
        let name = ColumnValue.bytes(memory.bytes)
        try writer.run("DELETE FROM mention WHERE memory = ?", [name])
        try writer.run(
          "DELETE FROM ending WHERE expires = ? AND memory = ?",
          [.integer(Int64(clamping: expires)), name])
      }
      try writer.run(
        "INSERT OR REPLACE INTO tombstone_place VALUES (1, ?, ?)",
        [.integer(checkpoint.row), .bytes(checkpoint.fingerprint)])
    }
  }

  private func checkpoint(in table: MemoryTable) throws(SQLiteError) -> ScanCheckpoint? {
    guard let row = try texts.rows("SELECT row, mark FROM \(table.name) WHERE id = 1").first,
      case .integer(let number) = row[0]
    else { return nil }
    return ScanCheckpoint(row: number, fingerprint: row[1].blob)
  }

  /// Records missing texts, expiry times in Unix milliseconds, and the scan checkpoint if it
  /// changed.
  package func record(
    _ checkpoint: ScanCheckpoint?, missing: [(memory: MemoryID, space: SpaceID)],
    expiring: [(memory: MemoryID, milliseconds: UInt64)] = []
  ) throws(SQLiteError) {
    // A full rescan is requested only once, so it must be synced; lost progress is just redone.
    try changeCatalog(needsSync: checkpoint?.row == 0) { (writer) throws(SQLiteError) in
      for (memory, space) in missing {
        try writer.run(MemoryTable.missing.insertion, [.bytes(memory.bytes), .bytes(space.bytes)])
      }
      for (memory, time) in expiring {
        try writer.run(
          MemoryTable.expiry.insertion, [.integer(Int64(clamping: time)), .bytes(memory.bytes)])
      }
      guard let checkpoint else { return }
      try writer.run(
        "INSERT OR REPLACE INTO place VALUES (1, ?, ?)",
        [.integer(checkpoint.row), .bytes(checkpoint.fingerprint)])
    }
  }

  /// Deletes up to `limit` texts that expired before a time; returns whether there may be more.
  package func dropExpired(before milliseconds: UInt64, limit: Int) throws(SQLiteError) -> Bool {
    let expiredRows = try texts.rows(
      "SELECT expires, memory FROM ending WHERE expires < ? ORDER BY expires LIMIT ?",
      [.integer(Int64(clamping: milliseconds)), .integer(Int64(limit))])
    guard !expiredRows.isEmpty else { return false }
    try drop(expiredRows.compactMap { MemoryID($0[1].blob) })
    try change(texts) { (connection) throws(SQLiteError) in
      let delete = try connection.cached("DELETE FROM ending WHERE expires = ? AND memory = ?")
      for row in expiredRows { try delete.run(row) }
    }
    return expiredRows.count == limit
  }

  /// Returns up to `limit` memories after `last` whose texts are missing, ascending.
  package func missing(
    after last: MemoryID?, limit: Int
  ) throws(SQLiteError) -> [(memory: MemoryID, space: SpaceID)] {
    try texts.rows(
      "SELECT memory, space FROM missing WHERE memory > ? ORDER BY memory LIMIT ?",
      [.bytes(last?.bytes ?? []), .integer(Int64(limit))]
    ).compactMap { row in
      guard let memory = MemoryID(row[0].blob), let space = SpaceID(row[1].blob) else { return nil }
      return (memory, space)
    }
  }

  /// Returns the number of missing texts.
  package func missingCount() throws(SQLiteError) -> Int {
    Int(try texts.integer("SELECT count(*) FROM missing") ?? 0)
  }
}
