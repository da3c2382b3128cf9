internal import Database
internal import LaneStorage
internal import Platform
internal import Primitives
internal import Records

/// The rate at which SQLite alone commits: the ceiling that `bench ingest` compares nodes with.
///
/// Rows of the lanes' table go into a new file, a group per transaction and a sync per group, with
/// the writer's settings; nothing is signed, hashed or applied.
package enum SQLiteBaseline {
  /// Writes rows of `bytes` bytes to `bench.db` in a temporary directory of the caller, and returns
  /// the rows per second.
  package static func rate(rows: Int, bytes: Int, groupSize: Int, in directory: String) throws
    -> Double
  {
    precondition(rows > 0 && groupSize > 0, "\(rows) rows by \(groupSize)")
    let connection = try DatabaseFile.log.file(at: "\(directory)/bench.db")
      .open(.writer, cacheBytes: 8 * 1_048_576)
    var random = Xoshiro256(seed: 1)
    let body = (0..<bytes).map { _ in UInt8(truncatingIfNeeded: random.next()) }
    let insert = try connection.prepare(
      """
      INSERT INTO bundles (lane_index, number, first_sequence, operation_count, last_time, mark,
        header, signature, body) VALUES (1, ?, ?, 1, ?, 0, x'', x'', ?)
      """)
    let start = SystemClock.nanoseconds
    var written = 0
    while written < rows {
      let end = min(written + groupSize, rows)
      try connection.transaction { () throws(SQLiteError) in
        while written < end {
          written += 1
          let number = ColumnValue.integer(Int64(written))
          try insert.run([number, number, number, .bytes(body)])
        }
      }
      if connection.walPages >= StorageOptions().checkpointPages {
        _ = try connection.checkpointPassively()
      }
    }
    return Double(rows) / (Double(max(SystemClock.nanoseconds - start, 1)) / 1_000_000_000)
  }
}
