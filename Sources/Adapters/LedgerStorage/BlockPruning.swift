internal import Database
internal import Primitives
package import Records
internal import Wire

/// The deletion of old blocks with their roots, result codes and events. The ledger is then like
/// one that was imported from a snapshot. Epochs stay, since proofs need them.
package enum BlockPruning {
  /// The number of latest blocks that stay, which a start and proofs read.
  package static let keptCount: UInt64 = 128
  private static let stepCount: UInt64 = 1_024

  /// The metadata key of the header before an epoch, which snapshots need when its block is gone.
  package static func boundaryName(_ epoch: UInt64) -> String { "epoch.\(epoch)" }

  /// Returns the next first height, at most `limit`; `nil` if no block is prunable.
  package static func nextHeight(
    upTo limit: UInt64, in reads: LedgerReads, isPrunable: (Block) -> Bool
  ) throws(LedgerError) -> UInt64? {
    let first = try reads.firstHeight()
    let tip = try reads.executedTip()?.height ?? 0
    let end = min(limit, tip - min(tip, keptCount), first + stepCount)
    var height = first
    while height < end, let final = try reads.block(at: height), isPrunable(final.block) {
      height += 1
    }
    return height > first ? height : nil
  }

  static func prune(below first: UInt64, _ connection: SQLiteConnection) throws(SQLiteError) {
    let height = ColumnValue.integer(Int64(first))
    for lane in try connection.rows("SELECT lane FROM cut", []) {
      // The last advance before `first` stays, as the lane's cut at that height.
      let last = try connection.integer(
        """
        SELECT max(number) FROM advances WHERE lane = ?1 AND number < coalesce(
          (SELECT number FROM advances WHERE lane = ?1 AND height >= ?2 ORDER BY number LIMIT 1),
          ?3)
        """, lane + [height, .integer(.max)])
      let position = lane + [.integer(last ?? 0)]
      try connection.run("DELETE FROM advances WHERE lane = ? AND number < ?", position)
      try connection.run("DELETE FROM outcomes WHERE lane = ? AND number <= ?", position)
    }
    let boundaries = """
      SELECT next.epoch, last.header FROM blocks AS last JOIN blocks AS next
      ON next.height = last.height + 1 WHERE last.height < ? AND next.epoch > last.epoch
      """
    for row in try connection.rows(boundaries, [height]) {
      try LedgerMeta.write(boundaryName(row[0].unsigned), row[1].blob, connection)
    }
    for table in ["blocks", "executed", "events"] {
      try connection.run("DELETE FROM \(table) WHERE height > 0 AND height < ?", [height])
    }
    var bytes = WireWriter()
    bytes.write(first)
    try LedgerMeta.write(LedgerMeta.firstHeight, bytes.bytes, connection)
  }
}
