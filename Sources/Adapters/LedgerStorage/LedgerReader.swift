internal import Database
internal import Platform
package import Records

/// A read-only connection for threads that serve requests.
///
/// Reads are serialized, so a reader should be shared by few threads at most.
package final class LedgerReader: Sendable {
  private let connection: Lock<SQLiteConnection>
  private let directory: String
  private let chain: ChainID
  private let tables: [TableSchema]

  /// Connects to a database that `LedgerDatabase` has opened.
  package init(
    directory: String, chain: ChainID, tables: [TableSchema], cacheBytes: Int = 2_097_152
  ) throws(LedgerError) {
    self.directory = directory
    self.chain = chain
    self.tables = tables
    do throws(SQLiteError) {
      connection = Lock(
        try LedgerSchema.database(in: directory).open(.reader, cacheBytes: cacheBytes))
    } catch {
      throw LedgerError(error, directory: directory)
    }
  }

  /// Runs `body` on one consistent snapshot of the ledger.
  package func snapshot<Value: Sendable>(
    _ body: @Sendable (LedgerReads) throws(LedgerError) -> Value
  ) throws(LedgerError) -> Value {
    let (directory, chain, tables) = (directory, chain, tables)
    return try connection.withLock { (connection) throws(LedgerError) -> Value in
      try LedgerError.wrapping(in: directory, connection.beginRead)
      defer { connection.endRead() }
      return try body(
        LedgerReads(connection, directory: directory, chain: chain, tables: tables))
    }
  }
}
