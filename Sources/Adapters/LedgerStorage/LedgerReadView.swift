internal import Database
package import Records

/// A read transaction pinned to one commit of the ledger, used to write a snapshot.
///
/// It blocks truncation of the write-ahead log, so release it promptly, and always before the
/// ledger is closed.
package final class LedgerReadView {
  /// Queries as of the pinned commit.
  package let reads: LedgerReads
  /// The executed state at that commit.
  package let executed: ExecutedState
  private let connection: SQLiteConnection

  /// Pins the latest commit of a ledger that `LedgerDatabase` has opened; `nil` if nothing has been
  /// executed.
  package init?(directory: String, chain: ChainID, tables: [TableSchema]) throws {

    connection = try LedgerSchema.database(in: directory).open(.reader, cacheBytes: 4 * 1_048_576)
    try connection.beginRead()
    reads = LedgerReads(connection, directory: directory, chain: chain, tables: tables)
    guard let executed = try reads.executedTip() else { return nil }
    self.executed = executed
  }

  deinit { connection.endRead() }

}
