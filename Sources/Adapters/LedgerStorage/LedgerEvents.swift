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
  private static let removedPerStepMax = 1_024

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

  /// Deletes the oldest events up to a height, and returns whether none is left.
  static func remove(through height: UInt64, _ connection: SQLiteConnection) throws(SQLiteError)
    -> Bool
  {
    let old = "SELECT height FROM events WHERE height <= \(Int64(clamping: height))"
    try connection.execute(
      "DELETE FROM events WHERE height IN (\(old) ORDER BY height LIMIT \(removedPerStepMax))")
    return try connection.integer("\(old) LIMIT 1") == nil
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
  /// Returns the last height whose block is at or before a time. Pruned blocks count as earlier.
  package func lastHeight(notAfter milliseconds: UInt64) throws(LedgerError) -> UInt64 {
    var low = max(try firstHeight(), 1) - 1
    var high = try executedTip()?.height ?? 0
    while low < high {
      let middle = high - (high - low) / 2
      let time = try header(at: middle)?.timestamp ?? 0
      if time <= milliseconds { low = middle } else { high = middle - 1 }
    }
    return low
  }

  /// Returns the first retained block's events above a height; `nil` if there are none.
  package func events(after height: UInt64) throws(LedgerError) -> BlockEvents? {
    try select(
      "SELECT \(LedgerEvents.columns) FROM events WHERE height > ? ORDER BY height LIMIT 1",
      [.integer(Int64(clamping: height))], LedgerEvents.decoded
    ).first
  }

}
