internal import Journal
internal import Records
internal import Database
package import Platform

/// The limits of the ledger's database.
package struct LedgerOptions: Sendable {
  /// SQLite's page cache of the connection that writes, in bytes.
  package var cacheBytes = 16 * 1_048_576
  /// Pages in the write-ahead log from which on they are moved into the database.
  package var checkpointPages = 16_384
  /// How many heights there are whose events are kept.
  package var eventHeights: UInt64 = 65_536
  /// Bytes of events beyond which the oldest go; the block that goes beyond stays.
  package var eventBytes: Int64 = 64 << 20
  /// Where writes wait when the disk is full; without it they fail, and the ledger with them.
  package var reserve: DiskReserve?

  package init() {}
}

/// The executed ledger on disk: blocks, certificates, rows, outcomes, epochs.
///
/// One connection writes, on the thread of its owner. Blocks may be stored ahead of what they
/// change, which goes into one transaction together with the height that it has executed, so that
/// what is found after a crash is the state after some height, whole
/// (docs/protocol/finality-storage.md).
///
/// Everything in it can be had again: blocks from others, the rest by executing them. So a damaged
/// file is set aside, not repaired, and only commits that others rely on have to be durable.
///
/// Invariants:
/// - L1: heights are without gaps from 1, or from the height of the snapshot that the ledger was
///   made from; each block names the hash of the one before.
/// - L2: what is executed is final: heights without gaps from the first that do not exceed the last
///   block, and height 0 where the chain begins with a state.
/// - L3: a lane's cut only moves forward.
/// - L4: after a failed commit nothing more is written.
package final class LedgerDatabase {
  /// The directory.
  package let directory: String
  /// Whether the file was not closed in good order and is too large to be checked at once: it wants
  /// a scrub.
  package let isUnchecked: Bool
  /// Everything that can be read, as of the last commit.
  package let reads: LedgerReads
  private let connection: SQLiteConnection
  private let lock: DirectoryLock
  private let writer: LedgerWriter
  private let checkpointer: Checkpointer
  private let reserve: DiskReserve?
  private var isDurable = true
  private var mark: JournalMark?
  private var isStopped = false

  /// Takes what opening has checked.
  init(
    _ opened: OpenedLedger, lock: DirectoryLock, options: LedgerOptions
  ) throws(LedgerError) {
    directory = opened.directory
    reads = opened.reads
    isUnchecked = opened.isUnchecked
    connection = opened.connection
    writer = try LedgerWriter(opened, options)
    self.lock = lock
    reserve = options.reserve
    let file = LedgerSchema.database(in: directory)
    checkpointer = try LedgerError.wrapping(in: directory) {
      try Checkpointer(file, pagesMax: options.checkpointPages)
    }
  }

  deinit { checkpointer.stop() }

  /// Stores all of a transaction or nothing.
  ///
  /// - Parameters:
  ///   - transaction: what changes; breaking L1 to L3 is a bug of the caller.
  ///   - durable: whether it is on the disk when this returns, with all before it. Otherwise a
  ///     crash of the machine may lose it, and everything after it, but never a part of it.
  /// - Throws: `LedgerError`; nothing was stored, and no later commit is taken.
  package func commit(_ transaction: LedgerTransaction, durable: Bool) throws(LedgerError) {
    guard !isStopped else { throw LedgerError(.stopped, directory: directory) }
    writer.check(transaction)
    do throws(SQLiteError) {
      if durable != isDurable {
        try connection.setDurability(durable ? .commit : .checkpoint)
        isDurable = durable
      }
      try reserve.whenRoom(\.isDiskFull) { () throws(SQLiteError) in
        try connection.transaction { () throws(SQLiteError) in try writer.store(transaction) }
      }
      // Salvaged blocks are of no use without the first state, so it must not stay in the log.
      if transaction.epochs.contains(where: { $0.parent.height == 0 }) {
        try connection.checkpointUnlessBlocked(truncating: true)
      }
      _ = try checkpointer.advance(connection)
    } catch {
      isStopped = true
      throw LedgerError(error, directory: directory)
    }
    writer.advance(past: transaction)
    guard durable, let height = transaction.blocks.last?.height else { return }
    try LedgerError.wrapping(in: directory) { try mark?.write([height]) }
  }

  /// Records the durable height in a `JournalMark` from now on.
  package func startMarking() throws(IOError) { mark = try JournalMark(of: directory) }

  /// Syncs the mark if that is due, and returns the next such time.
  package func syncMarkIfDue() throws(IOError) -> UInt64? { try mark?.syncIfDue() }

  /// Makes every commit durable and lets the directory go. Without it the next opening checks all
  /// pages, or the file `isUnchecked` when it is large.
  package func close() throws(LedgerError) {
    defer { lock.release() }
    checkpointer.stop()
    guard !isStopped else { return }
    isStopped = true
    if let failure = checkpointer.failure { throw LedgerError(failure, directory: directory) }
    try LedgerError.wrapping(in: directory) {
      try connection.setDurability(.commit)
      try connection.transaction { () throws(SQLiteError) in
        try LedgerMeta.write(LedgerMeta.clean, [1], connection)
      }
      try connection.checkpointAndTruncate()
    }
  }
}
