internal import Wire
internal import Database
internal import Platform
internal import Primitives
package import Records

/// A database that was opened and checked.
struct OpenedLedger {
  let directory: String
  let connection: SQLiteConnection
  let reads: LedgerReads
  var isUnchecked = false
}

extension LedgerDatabase {
  /// The maximum size of a file that is fully checked after an unclean shutdown, in about 0.1 s.
  private static let checkedBytesMax: UInt64 = 64 << 20

  /// Opens or creates the database of a chain.
  ///
  /// - Parameters:
  ///   - directory: a dedicated directory, whose parent must exist.
  ///   - chain: the chain.
  ///   - tables: the row schemas. A file created with fewer tables is accepted; one with rows of an
  ///     unknown table is rejected.
  ///   - options: sizes.
  /// - Returns: the database, confined to the caller's thread.
  /// - Throws: `LedgerError`; if `isCorruption`, recover with `setAside`.
  package static func open(
    directory: String, chain: ChainID, tables: [TableSchema],
    options: LedgerOptions = LedgerOptions()
  ) throws(LedgerError) -> LedgerDatabase {
    let lock = try LedgerError.wrapping(in: directory) {
      try Directory(directory).make()
      return try DirectoryLock(directory: directory)
    }
    do throws(LedgerError) {
      // A partial file left by a killed process only wastes space.
      try LedgerError.wrapping(in: directory) { try TreeFile.removeUnfinished(from: directory) }
      let salvage = try LedgerError.wrapping(in: directory) {
        try BlockSalvage(LedgerSchema.database(in: directory))
      }
      let ledger = try openFile(directory, chain, tables, options)
      let database = try LedgerDatabase(ledger, lock: lock, options: options)
      try salvage.restore(into: database)
      return database
    } catch {
      lock.release()
      throw error
    }
  }

  /// Renames a corrupt file with a timestamp, so that the next `open` starts empty. Returns the new
  /// path.
  @discardableResult
  package static func setAside(_ directory: String) throws(LedgerError) -> String {
    try LedgerError.wrapping(in: directory) {
      let lock = try DirectoryLock(directory: directory)
      defer { lock.release() }
      // The stored trie is valid only for this file's rows.
      try TreeFile.remove(from: directory)
      let quarantine = Quarantine(directory: directory, files: [LedgerSchema.file])
      try quarantine.move(LedgerSchema.file)
      return quarantine.path(of: LedgerSchema.file)
    }
  }

  /// Reads the height of the last block; `nil` if the file is missing or unreadable.
  package static func storedHeight(in directory: String) -> UInt64? {
    // `findings` reports the error.
    try? UInt64(
      clamping: LedgerSchema.database(in: directory).open(.reader).integer(
        "SELECT coalesce(max(height), 0) FROM blocks") ?? 0)
  }

  /// The findings of SQLite's integrity check, or else of a scrub and a search for lost records;
  /// none when the file is intact or missing. The node may be running. `LedgerVerification` checks
  /// the certificates.
  package static func findings(_ directory: String, tables: [TableSchema]) -> [String] {
    let file = LedgerSchema.database(in: directory)
    guard file.exists else { return [] }
    do {
      let connection = try file.open(.reader)
      let pages = try connection.integrityCheck()
      // The scrub needs the current schema, and a reader does not migrate the file.
      let isCurrent =
        try connection.integer("PRAGMA user_version") == file.migrations.last?.version
      guard pages.isEmpty, isCurrent else { return pages }
      return try scrubFindings(connection, directory, tables).map(\.description)
    } catch {
      return ["\(error)"]
    }
  }

  private static func scrubFindings(
    _ connection: SQLiteConnection, _ directory: String, _ tables: [TableSchema]
  ) throws -> [LedgerFinding] {
    let reads = { LedgerReads(connection, directory: directory, chain: $0, tables: tables) }
    let unnamed = reads(ChainID(digest: .zero))
    let storedChain = try unnamed.value(LedgerMeta.chain).flatMap(Digest.init).map {
      ChainID(digest: $0)
    }
    // A node that was killed while it created the file has stored no chain and no block.
    guard let chain = try storedChain ?? unnamed.tip()?.block.header.chain else { return [] }
    let ledger = reads(chain)
    var scrub = LedgerScrub()
    var findings: [LedgerFinding] = []
    while scrub.passCount == 0, findings.count < LedgerReport.findingsMax {
      findings += try ledger.inTransaction { try scrub.step(ledger, limit: 1_000).findings }
    }
    guard findings.isEmpty else { return Array(findings.prefix(LedgerReport.findingsMax)) }
    return try ledger.inTransaction { try ledger.rootFindings() + ledger.lossFindings() }
  }

  private static func openFile(
    _ directory: String, _ chain: ChainID, _ tables: [TableSchema], _ options: LedgerOptions
  ) throws(LedgerError) -> OpenedLedger {
    let connection = try LedgerError.wrapping(in: directory) {
      try LedgerSchema.database(in: directory).open(.writer, cacheBytes: options.cacheBytes)
    }
    let reads = LedgerReads(connection, directory: directory, chain: chain, tables: tables)
    var ledger = OpenedLedger(directory: directory, connection: connection, reads: reads)
    if !connection.isNew { try check(&ledger) }
    try markInUse(reads, directory)
    return ledger
  }

  /// Checks an existing file, fully after an unclean shutdown unless it is large. Also checkpoints
  /// its write-ahead log, which a killed process may have left only in the page cache.
  private static func check(_ ledger: inout OpenedLedger) throws(LedgerError) {
    let reads = ledger.reads
    let directory = ledger.directory
    let wasClosed = try reads.value(LedgerMeta.clean) != nil
    let isLarge = Files.byteCount(of: reads.connection.path) > checkedBytesMax
    let findings = try LedgerError.wrapping(in: directory) {
      let findings = wasClosed || isLarge ? [] : try reads.connection.quickCheck()
      if findings.isEmpty { try reads.connection.checkpointAndTruncate() }
      return findings
    }
    guard findings.isEmpty else {
      let list = findings.map { LedgerFinding("database", "pages", $0) }
      throw LedgerError(.corrupt(list), directory: directory)
    }
    try checkHeights(reads, countsAll: !wasClosed && !isLarge, directory)
    ledger.isUnchecked = !wasClosed && isLarge
  }

  /// Checks that the block and execution tips are consistent. With `countsAll`, also checks for
  /// gaps below them, which scans a whole index.
  private static func checkHeights(
    _ reads: LedgerReads, countsAll: Bool, _ directory: String
  ) throws(LedgerError) {
    let tip = try reads.tip()?.height ?? 0
    let executed = try reads.executedTip()?.height ?? 0
    let baseHeight = try reads.firstHeight() - 1
    let counts =
      countsAll
      ? try reads.select(
        """
        SELECT (SELECT count(*) FROM blocks), (SELECT count(*) FROM executed WHERE height > 0)
        """, []) : []
    var findings: [LedgerFinding] = []
    if executed > tip {
      findings.append(LedgerFinding("executed", "\(executed)", "the last block is \(tip)"))
    }
    if let count = counts.first?[0].unsigned, count + baseHeight != max(tip, baseHeight) {
      findings.append(LedgerFinding("blocks", "\(tip)", "blocks below it are missing"))
    }
    if let count = counts.first?[1].unsigned, count + baseHeight != max(executed, baseHeight) {
      findings.append(LedgerFinding("executed", "\(executed)", "heights below it are missing"))
    }
    guard findings.isEmpty else { throw LedgerError(.corrupt(findings), directory: directory) }
  }

  /// Records the file's chain and clears the clean-shutdown flag.
  private static func markInUse(_ reads: LedgerReads, _ directory: String) throws(LedgerError) {
    let chain = reads.chain.digest.bytes
    if let storedChain = try reads.value(LedgerMeta.chain), storedChain != chain,
      let other = Digest(storedChain)
    {
      throw LedgerError(.otherChain(found: ChainID(digest: other)), directory: directory)
    }
    try checkTables(reads, directory)
    var executed = WireWriter()
    executed.write(try reads.executedTip()?.height ?? 0)
    let floor = try reads.value(LedgerMeta.floor) ?? executed.bytes
    let connection = reads.connection
    try LedgerError.wrapping(in: directory) {
      try connection.transaction { () throws(SQLiteError) in
        try LedgerMeta.write(LedgerMeta.chain, chain, connection)
        try LedgerMeta.write(LedgerMeta.floor, floor, connection)
        try LedgerMeta.write(LedgerMeta.clean, nil, connection)
      }
    }
  }

  /// Rejects rows of unknown tables, which a newer release must have written.
  private static func checkTables(
    _ reads: LedgerReads, _ directory: String
  ) throws(LedgerError) {
    var last: Int64 = -1
    // One seek per table: the table number is the index's first column.
    while let row = try reads.select(
      "SELECT min(table_number) FROM rows WHERE table_number > ?", [.integer(last)]
    ).first, case .integer(let number) = row[0] {
      guard reads.tables.contains(where: { Int64($0.number) == number }) else {
        throw LedgerError(.unknownTable(number), directory: directory)
      }
      last = number
    }
  }
}
