internal import Database
internal import Records

/// What executing a block led to, as whoever follows the ledger is told; the execution core knows
/// the form.
package struct BlockEvents: Hashable, Sendable {
  /// The height of the block.
  package let height: UInt64
  /// Its events.
  package let bytes: [UInt8]

  package init(height: UInt64, bytes: [UInt8]) {
    self.height = height
    self.bytes = bytes
  }
}

/// The table of events, which is a history of bounded length.
enum LedgerEvents {
  static let columns = "height, total, bytes, checksum"
  /// The oldest records, which each commit looks at to let go of them: more than it adds.
  private static let lookedAtMax = 256

  /// Adds the events of blocks in ascending order, and lets go of some that are too old.
  static func store(
    _ events: [BlockEvents], keeping options: LedgerOptions, _ connection: SQLiteConnection
  ) throws(SQLiteError) {
    guard let last = events.last else { return }
    var total =
      try connection.integer("SELECT total FROM events ORDER BY height DESC LIMIT 1") ?? 0
    let insert = try connection.cached("INSERT INTO events VALUES (?, ?, ?, ?)")
    for block in events {
      total += Int64(block.bytes.count)
      try insert.run([
        .integer(Int64(clamping: block.height)), .integer(total), .bytes(block.bytes),
        .bytes(LedgerChecksum.events(block.height, UInt64(total), block.bytes)),
      ])
    }
    try connection.cached(
      """
      DELETE FROM events WHERE height IN (
        SELECT height FROM
          (SELECT height, total FROM events ORDER BY height LIMIT \(lookedAtMax))
        WHERE height <= ? OR total <= ?)
      """
    ).run([
      .integer(Int64(clamping: last.height - min(last.height, options.eventHeights))),
      .integer(total - options.eventBytes),
    ])
  }

  /// Reads a record.
  static func decoded(_ values: [ColumnValue]) -> Result<BlockEvents, LedgerFinding> {
    let (height, bytes) = (values[0].unsigned, values[2].blob)
    guard LedgerChecksum.events(height, values[1].unsigned, bytes) == values[3].blob else {
      return .failure(LedgerFinding("events", "\(height)", "it fails its checksum"))
    }
    return .success(BlockEvents(height: height, bytes: bytes))
  }
}

extension LedgerReads {
  /// What the first block above a height has led to of which that is kept; `nil` when there is
  /// none.
  package func events(after height: UInt64) throws(LedgerError) -> BlockEvents? {
    try select(
      "SELECT \(LedgerEvents.columns) FROM events WHERE height > ? ORDER BY height LIMIT 1",
      [.integer(Int64(clamping: height))], LedgerEvents.decoded
    ).first
  }

}
