internal import ExecutionCore
internal import Glibc
internal import LedgerStorage
internal import Merkle
internal import Platform
internal import Primitives
internal import Records
internal import Telemetry

/// Opens a ledger, and restores what was executed on a thread of its own: a node has its live
/// tables to restore meanwhile.
struct LedgerOpening {

  private let chain: ChainID
  private let directory: String
  private let repair: LedgerRepair?
  private let options: LedgerOptions
  private let database: LedgerDatabase
  private let restoring: Computation<Ledger?>

  /// Opens the files. With a `repair` damaged ones are set aside: blocks come from peers again, and
  /// what they lead to from executing them. What was executed is not read when it is `known`.
  init(
    _ chain: ChainID, _ directory: String, repair: LedgerRepair? = nil, known: Ledger? = nil,
    reserve: DiskReserve? = nil
  ) throws {
    self.chain = chain
    self.directory = directory
    self.repair = repair
    var options = LedgerOptions()
    options.reserve = reserve
    self.options = options
    try repair?.carryOut()
    do {
      database = try LedgerOpening.open(chain, directory, options)
    } catch {
      database = try LedgerOpening.begunAnew(chain, directory, after: error, repair, options)
    }
    let executed = known == nil ? nil : try database.reads.executedTip()
    let logger = repair?.logger ?? .silent
    restoring = Computation {
      if let known, known.root == executed?.root { return known }
      return try LedgerOpening.restored(chain, directory, logger)
    }
  }

  /// Waits until the ledger is restored; `nil` when nothing was executed.
  func finish() throws -> (LedgerDatabase, Ledger?) {
    do {
      return (database, try restoring.value())
    } catch {
      // The directory is let go, whatever its file says to that, before it is opened again.
      try? database.close()
      let anew = try LedgerOpening.begunAnew(chain, directory, after: error, repair, options)
      // Where only the tree over the rows was damaged, these are still there.
      return (anew, try LedgerOpening.restored(chain, directory, repair?.logger ?? .silent))
    }
  }

  /// Ends the thread and releases the directory when something else has failed.
  func abandon() {
    // The next opening meets the same errors.
    _ = try? restoring.value()
    try? database.close()
  }

  private static func open(
    _ chain: ChainID, _ directory: String, _ options: LedgerOptions
  ) throws -> LedgerDatabase {
    try LedgerDatabase.open(
      directory: directory, chain: chain, tables: Ledger.schemas, options: options)
  }

  private static func begunAnew(
    _ chain: ChainID, _ directory: String, after error: any Error, _ repair: LedgerRepair?,
    _ options: LedgerOptions
  ) throws -> LedgerDatabase {
    guard let repair, let damage = LedgerDamage(error) else { throw error }
    try repair.note(damage)
    try repair.carryOut()
    return try open(chain, directory, options)
  }

  /// Reads what was executed, through a connection of its own. The tree over the rows comes from
  /// its file, if it is large, or is put there.
  private static func restored(
    _ chain: ChainID, _ directory: String, _ logger: Logger
  ) throws -> Ledger? {
    let moment = try LedgerReadView(directory: directory, chain: chain, tables: Ledger.schemas)
    guard let moment else { return nil }
    var ledger = try kept(at: moment, directory, logger) ?? whole(at: moment, logger)
    guard ledger.height == moment.executed.height, ledger.root == moment.executed.root else {
      throw LedgerDamage(
        finding: "its rows do not match the root at height \(moment.executed.height)")
    }
    LedgerOpening.moveTree(of: &ledger, to: directory)
    return ledger
  }

  /// Reads all rows, which lead to the tree over them.
  private static func whole(at moment: LedgerReadView, _ logger: Logger) throws -> Ledger {
    var restoring = StateRestorer(chain: moment.reads.chain)
    try moment.reads.forEachPage { rows in
      for row in rows { try restoring.add(row) }
      logger.report(.advanced)
    }
    let ledger = try restoring.finish()
    // They were read as they stand; whoever wants one finds it by the index.
    guard try moment.reads.rowCount() == ledger.rowCount else { throw LedgerDamage.ofIndex }
    return ledger
  }

  /// Reads the rows that are not at rest; `nil` when there is no file of the tree, or when the rows
  /// are not those that it has, or fewer than there were after the last commit: a disk that lost a
  /// page of their index hides some. Reading all of them tells what is wrong.
  private static func kept(
    at moment: LedgerReadView, _ directory: String, _ logger: Logger
  ) throws -> Ledger? {
    let reads = moment.reads
    guard let tree = try TreeCheckpointer.tree(in: directory, moment.executed, reads) else {
      return nil
    }
    var restoring = StateRestorer(chain: reads.chain, tree: tree)
    restoring.skipsSettled = true
    let states = Ledger.questionStateSchema.number
    for others in [
      Ledger.schemas.map(\.number).filter { $0 != states }, StateRestorer.evictableTables + [states],
    ] {
      try reads.forEachRow(excluding: others) { try restoring.add($0) }
    }
    for question in restoring.openQuestions {
      for row in try reads.rows(of: question) { try restoring.add(row) }
      logger.report(.advanced)
    }
    let wanted = LedgerReads.rowsWanted(restoring.rowCount, at: moment.executed.height)
    // A file that cannot be read is wrong, too.
    guard try reads.value(wanted.name) == wanted.bytes, let fits = try? restoring.matchesTree(), fits
    else { return nil }
    return try restoring.finish()
  }

  /// Puts the tree over the rows of a large ledger into a file, unless it is there.
  static func moveTree(of ledger: inout Ledger, to directory: String) {
    guard ledger.rowCount >= TreeCheckpointer.Options.ofNode.rowsMin,
      !(ledger.trie.file is TreeFile)
    else { return }
    // The next commit tries again: until then it stands in memory.
    let tree = try? TreeFile.write(ledger.trie, height: ledger.height, in: directory)
    if let tree { ledger.replaceTree(tree) }
  }
}

extension TreeCheckpointer.Options {
  /// When a node writes files. `SWARMORACLE_TREE_ROWS` says from how many rows on, so that tests
  /// need not write as many as there usually are.
  static var ofNode: TreeCheckpointer.Options {
    var options = TreeCheckpointer.Options()
    if let text = getenv("SWARMORACLE_TREE_ROWS"), let rows = Int(String(cString: text)) {
      options.rowsMin = rows
    }
    return options
  }
}
