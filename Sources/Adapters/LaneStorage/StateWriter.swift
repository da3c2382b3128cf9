internal import Database
internal import Primitives
internal import Records

/// The writer of `state.db`, which updates the rows, the applied frontier and the rows digest
/// atomically.
struct StateWriter {
  /// The changes of one group commit of the log.
  struct Step: Sendable {
    /// The sequence of the group's last batch.
    var sequence: UInt64
    var rows: [Row] = []
    /// The resulting rows digest; empty if no row changed.
    var rowsHash: [UInt8] = []
    var applied: [LaneID: UInt64] = [:]
    /// The approximate memory size.
    var byteCount = 0
  }

  let connection: SQLiteConnection
  private let upserts: RowUpserts
  private var applied: Frontier
  private var rowsHash: [UInt8]

  /// Takes ownership of an open connection, given the file's current digest and applied frontier.
  init(
    connection: SQLiteConnection, tables: [TableSchema], rowsHash: [UInt8], applied: Frontier
  ) {
    self.connection = connection
    self.rowsHash = rowsHash
    self.applied = applied
    upserts = RowUpserts(tables)
  }

  /// Makes earlier unsynced commits durable: one synced commit syncs the whole write-ahead log.
  func sync() throws(SQLiteError) {
    try connection.setDurability(.commit)
    do throws(SQLiteError) {
      try connection.transaction { () throws(SQLiteError) in
        // Rewriting the same value would dirty no page, and so sync nothing.
        try connection.run("DELETE FROM row_set")
        try StateSchema.store(
          rowHash: MetadataChecksum.encode(rowsHash, applied: applied), in: connection)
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
    if let state = group.last(where: { !$0.rowsHash.isEmpty })?.rowsHash { rowsHash = state }
    for (lane, number) in applied { self.applied[lane] = number }
    let encodedHash = MetadataChecksum.encode(rowsHash, applied: self.applied)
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
      try StateSchema.store(rowHash: encodedHash, in: connection)
    }
  }
}
