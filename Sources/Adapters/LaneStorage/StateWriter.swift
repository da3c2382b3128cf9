internal import Database
internal import Primitives
internal import Records

/// Changes `state.db`: rows, how far they reflect the lanes, and the hash over them, all or
/// nothing.
struct StateWriter {
  /// The changes of one group commit of the log.
  struct Step: Sendable {
    /// Its last batch.
    var sequence: UInt64
    var rows: [Row] = []
    /// The hash over all rows afterwards; empty if none changed.
    var rowSet: [UInt8] = []
    var applied: [LaneID: UInt64] = [:]
    /// About how much memory it takes.
    var byteCount = 0
  }

  let connection: SQLiteConnection
  private let upserts: RowUpserts
  private var applied: Frontier
  private var rowSet: [UInt8]

  /// Takes over an opened file with these tables, whose rows have this hash and reflect this much.
  init(
    connection: SQLiteConnection, tables: [TableSchema], rowSet: [UInt8], applied: Frontier
  ) {
    self.connection = connection
    self.rowSet = rowSet
    self.applied = applied
    upserts = RowUpserts(tables)
  }

  /// Makes durable what earlier commits left to the next checkpoint: a commit that is synced takes
  /// with it all that the write-ahead log holds.
  func sync() throws(SQLiteError) {
    try connection.setDurability(.commit)
    do throws(SQLiteError) {
      try connection.transaction { () throws(SQLiteError) in
        // Storing what is there already would change no page, and sync nothing.
        try connection.run("DELETE FROM row_set")
        try StateSchema.store(
          rowHash: MetadataChecksum.stored(rowSet, applied: applied), in: connection)
      }
    } catch {
      try connection.setDurability(.checkpoint)
      throw error
    }
    try connection.setDurability(.checkpoint)
  }

  /// Applies the rows of every step of `group` and records `applied` in one transaction.
  mutating func commit(_ group: [Step]) throws(SQLiteError) {
    let rows = group.flatMap(\.rows)
    let applied = group.reduce(into: [LaneID: UInt64]()) { $0.merge($1.applied) { $1 } }
    guard !rows.isEmpty || !applied.isEmpty else { return }
    if let state = group.last(where: { !$0.rowSet.isEmpty })?.rowSet { rowSet = state }
    for (lane, number) in applied { self.applied[lane] = number }
    let sealed = MetadataChecksum.stored(rowSet, applied: self.applied)
    try connection.transaction { () throws(SQLiteError) in
      try upserts.store(rows, in: connection)
      let advance = try connection.cached(
        """
        INSERT INTO applied VALUES (?, ?)
        ON CONFLICT (lane) DO UPDATE SET number = excluded.number
        """)
      for (lane, number) in applied {
        try advance.run([.bytes(lane.digest.bytes), .integer(Int64(bitPattern: number))])
      }
      try StateSchema.store(rowHash: sealed, in: connection)
    }
  }
}
