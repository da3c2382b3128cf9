internal import ExecutionCore
internal import LedgerStorage
internal import Merkle
internal import Platform
internal import Primitives
internal import Records
internal import SwarmState
internal import Telemetry

/// A ledger that is being opened. Its executed state is restored on a separate thread while the
/// node restores its live tables.
struct LedgerOpening {

  private let chain: ChainID
  private let directory: String
  private let repair: LedgerRepair?
  private let options: LedgerOptions
  private let database: LedgerDatabase
  private let restoring: Computation<Ledger?>

  /// Opens the files. With a `repair`, corrupt files are set aside, and blocks are fetched from
  /// peers and executed again. The executed state is not read if `cachedLedger` matches it.
  init(
    _ chain: ChainID, _ directory: String, repair: LedgerRepair? = nil, cachedLedger: Ledger? = nil,
    reserve: DiskReserve? = nil
  ) throws {
    self.chain = chain
    self.directory = directory
    self.repair = repair
    var options = LedgerOptions()
    options.reserve = reserve
    self.options = options
    try repair?.runIfMarked()
    do {
      database = try LedgerOpening.open(chain, directory, options)
    } catch {
      database = try LedgerOpening.repairAndReopen(chain, directory, after: error, repair, options)
    }
    let executed = cachedLedger == nil ? nil : try database.reads.executedTip()
    let logger = repair?.logger ?? .silent
    restoring = Computation {
      if let cachedLedger, cachedLedger.root == executed?.root { return cachedLedger }
      return try LedgerOpening.restore(chain, directory, logger)
    }
  }

  /// Waits until the ledger is restored; `nil` when nothing was executed.
  func finish() throws -> (LedgerDatabase, Ledger?) {
    do {
      let ledger = try restoring.value()
      if let finding = try database.reads.lossFindings().first {
        throw LedgerCorruption(finding: finding.description)
      }
      return (database, ledger)
    } catch {
      // Closing releases the directory for reopening, even if it fails.
      try? database.close()
      let reopened = try LedgerOpening.repairAndReopen(
        chain, directory, after: error, repair, options)
      // If only the Merkle tree was corrupt, the rows are still there.
      return (reopened, try LedgerOpening.restore(chain, directory, repair?.logger ?? .silent))
    }
  }

  /// Joins the thread and releases the directory after an unrelated failure.
  func cancel() {
    // The next open reports the same errors.
    _ = try? restoring.value()
    try? database.close()
  }

  private static func open(
    _ chain: ChainID, _ directory: String, _ options: LedgerOptions
  ) throws -> LedgerDatabase {
    try LedgerDatabase.open(
      directory: directory, chain: chain, tables: Ledger.schemas, options: options)
  }

  private static func repairAndReopen(
    _ chain: ChainID, _ directory: String, after error: any Error, _ repair: LedgerRepair?,
    _ options: LedgerOptions
  ) throws -> LedgerDatabase {
    guard let repair, let corruption = LedgerCorruption(error) else { throw error }
    try repair.record(corruption)
    try repair.runIfMarked()
    return try open(chain, directory, options)
  }

  /// Reads the executed state over a separate connection. A large ledger's Merkle tree is loaded
  /// from its checkpoint file, or written to one.
  private static func restore(
    _ chain: ChainID, _ directory: String, _ logger: Logger
  ) throws -> Ledger? {
    let view = try LedgerReadView(directory: directory, chain: chain, tables: Ledger.schemas)
    guard let view else { return nil }
    var ledger =
      try restoreFromCheckpoint(at: view, directory, logger) ?? restoreFromRows(at: view, logger)
    guard ledger.height == view.executed.height, ledger.root == view.executed.root else {
      throw LedgerCorruption(
        finding: "its rows do not match the root at height \(view.executed.height)")
    }
    LedgerOpening.moveTree(of: &ledger, to: directory)
    return ledger
  }

  /// Reads all rows and rebuilds the Merkle tree from them.
  private static func restoreFromRows(at view: LedgerReadView, _ logger: Logger) throws -> Ledger {
    var restorer = StateRestorer(chain: view.reads.chain)
    try view.reads.forEachPage { rows in
      for row in rows { try restorer.add(row) }
      logger.report(.advanced)
    }
    let ledger = try restorer.finish()
    // The scan bypassed the index, which lookups depend on.
    guard try view.reads.rowCount() == ledger.rowCount else {
      throw LedgerCorruption.incompleteIndex
    }
    return ledger
  }

  /// Reads only the resident rows. Returns `nil` if there is no tree file, if the rows do not match
  /// it, or if there are fewer than at the last commit, as when the disk has lost an index page. A
  /// full scan then identifies the fault.
  private static func restoreFromCheckpoint(
    at view: LedgerReadView, _ directory: String, _ logger: Logger
  ) throws -> Ledger? {
    let reads = view.reads
    guard let tree = try TreeCheckpointer.tree(in: directory, view.executed, reads) else {
      return nil
    }
    var restorer = StateRestorer(chain: reads.chain, tree: tree)
    try reads.forEachRow(excluding: StateRestorer.historyTables) { try restorer.add($0) }
    do {
      try restorer.addOpenQuestions(reads.openQuestions().map { try $0.identifier(0) }) {
        logger.report(.advanced)
        return try reads.read($0)
      }
    } catch  where error is TrieFileError || error is RestoreError {
      return nil
    }
    let expected = LedgerReads.expectedRowCount(restorer.rowCount, at: view.executed.height)
    // A migrated ledger has no such count yet.
    if let stored = try reads.value(expected.name), stored != expected.bytes { return nil }
    // An unreadable file counts as a mismatch.
    guard let matches = try? restorer.matchesTree(), matches else { return nil }
    return try restorer.finish()
  }

  /// Moves the Merkle tree of a large ledger into a file, unless it is in one already.
  static func moveTree(of ledger: inout Ledger, to directory: String) {
    guard ledger.rowCount >= TreeCheckpointer.Options.fromEnvironment.rowsMin,
      !(ledger.trie.file is TreeFile)
    else { return }
    // On failure the tree stays in memory, and the next commit retries.
    let tree = try? TreeFile.write(ledger.trie, height: ledger.height, in: directory)
    if let tree { ledger.replaceTree(tree) }
  }
}

extension TreeCheckpointer.Options {
  /// A node's checkpoint options. `SWARMORACLE_TREE_ROWS` overrides the minimum row count, so that
  /// tests can use small ledgers.
  static var fromEnvironment: TreeCheckpointer.Options {
    var options = TreeCheckpointer.Options()
    if let text = Environment.value("SWARMORACLE_TREE_ROWS"), let rows = Int(text) {
      options.rowsMin = rows
    }
    return options
  }
}
