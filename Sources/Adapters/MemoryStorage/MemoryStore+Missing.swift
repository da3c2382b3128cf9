package import Database
internal import Primitives
package import Records

/// The bookkeeping of replication, which follows from the cards: missing texts, expiry times, and
/// the position of the scan.
extension MemoryStore {

  /// The last place that was noted; `nil` in a new, repaired or migrated database.
  package func place() throws(SQLiteError) -> ScanCheckpoint? {
    guard let row = try texts.rows("SELECT row, mark FROM place WHERE id = 1").first,
      case .integer(let number) = row[0]
    else { return nil }
    return ScanCheckpoint(row: number, fingerprint: row[1].blob)
  }

  /// Notes whose texts were found to be missing, which memories end when, in milliseconds since
  /// 1970, and up to where facts were scanned, if that has changed.
  package func note(
    _ place: ScanCheckpoint?, missing: [(memory: MemoryID, space: SpaceID)],
    ending: [(memory: MemoryID, milliseconds: UInt64)] = []
  ) throws(SQLiteError) {
    // To scan everything again is decided once; how far a scan has come is found out again.
    try changeCatalog(isReliedOn: place?.row == 0) { (writer) throws(SQLiteError) in
      for (memory, space) in missing {
        try writer.run(MemoryTable.missing.insertion, [.bytes(memory.bytes), .bytes(space.bytes)])
      }
      for (memory, time) in ending {
        try writer.run(
          MemoryTable.ending.insertion, [.integer(Int64(clamping: time)), .bytes(memory.bytes)])
      }
      guard let place else { return }
      try writer.run(
        "INSERT OR REPLACE INTO place VALUES (1, ?, ?)", [.integer(place.row), .bytes(place.fingerprint)])
    }
  }

  /// Deletes some of the texts that ended before a time; whether there may be more.
  package func dropEnded(before milliseconds: UInt64, limit: Int) throws(SQLiteError) -> Bool {
    let found = try texts.rows(
      "SELECT expires, memory FROM ending WHERE expires < ? ORDER BY expires LIMIT ?",
      [.integer(Int64(clamping: milliseconds)), .integer(Int64(limit))])
    guard !found.isEmpty else { return false }
    try drop(found.compactMap { MemoryID($0[1].blob) })
    try change(texts) { (connection) throws(SQLiteError) in
      let delete = try connection.cached("DELETE FROM ending WHERE expires = ? AND memory = ?")
      for row in found { try delete.run(row) }
    }
    return found.count == limit
  }

  /// Some memories after one whose texts are missing, ascending.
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

  /// How many texts are missing.
  package func missingCount() throws(SQLiteError) -> Int {
    Int(try texts.integer("SELECT count(*) FROM missing") ?? 0)
  }
}
