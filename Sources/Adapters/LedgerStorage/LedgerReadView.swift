internal import Database
package import Records

/// The ledger as it was at one commit, held while later ones go on: what a snapshot is made from.
///
/// As long as it lives the write-ahead log cannot be emptied, so it is to be let go of soon, and in
/// any case before the ledger is closed.
package final class LedgerReadView {
  /// Everything that could be read at that moment.
  package let reads: LedgerReads
  /// What was executed then.
  package let executed: ExecutedState
  private let connection: SQLiteConnection

  /// Holds the present moment of a ledger that `LedgerDatabase` has opened; `nil` when nothing is
  /// executed in it.
  package init?(directory: String, chain: ChainID, tables: [TableSchema]) throws {

    connection = try LedgerSchema.database(in: directory).open(.reader, cacheBytes: 4 * 1_048_576)
    try connection.beginRead()
    reads = LedgerReads(connection, directory: directory, chain: chain, tables: tables)
    guard let executed = try reads.executedTip() else { return nil }
    self.executed = executed
  }

  deinit { connection.endRead() }

}
