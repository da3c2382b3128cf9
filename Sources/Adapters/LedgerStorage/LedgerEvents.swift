internal import Database
internal import Records

/// The events of an executed block, for subscribers. The execution core defines their encoding.
package struct BlockEvents: Hashable, Sendable {
  package let height: UInt64
  package let bytes: [UInt8]

  package init(height: UInt64, bytes: [UInt8]) {
    self.height = height
    self.bytes = bytes
  }
}

/// The table of events, which is a history of bounded length.
enum LedgerEvents {
  static let columns = "height, total, bytes, checksum"
  /// The number of oldest records that a commit considers for pruning; more than a commit adds.
  private static let prunedPerCommitMax = 256

  /// Appends the events of blocks in ascending order, and prunes some expired ones.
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
          (SELECT height, total FROM events ORDER BY height LIMIT \(prunedPerCommitMax))
        WHERE height <= ? OR total <= ?)
      """
    ).run([
      .integer(Int64(clamping: last.height - min(last.height, options.eventHeights))),
      .integer(total - options.eventBytes),
    ])
  }

  static func decoded(_ values: [ColumnValue]) -> Result<BlockEvents, LedgerFinding> {
    let (height, bytes) = (values[0].unsigned, values[2].blob)
    guard LedgerChecksum.events(height, values[1].unsigned, bytes) == values[3].blob else {
      return .failure(LedgerFinding("events", "\(height)", "it fails its checksum"))
    }
    return .success(BlockEvents(height: height, bytes: bytes))
  }
}

extension LedgerReads {
  /// Returns the first retained block's events above a height; `nil` if there are none.
  package func events(after height: UInt64) throws(LedgerError) -> BlockEvents? {
    try select(
      "SELECT \(LedgerEvents.columns) FROM events WHERE height > ? ORDER BY height LIMIT 1",
      [.integer(Int64(clamping: height))], LedgerEvents.decoded
    ).first
  }

}
