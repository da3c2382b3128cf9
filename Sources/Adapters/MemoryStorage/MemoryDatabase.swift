internal import Database
internal import Platform
internal import Records

/// The connection to one memory database: transactions, checkpoints, and detection of damage.
final class MemoryDatabase {
  /// Pages in a write-ahead log from which on it is checkpointed.
  private static let checkpointPages = 4_096

  /// Room for the pages that a batch touches in the indexes by id, which are scattered.
  private static let cacheBytes = 16 << 20

  let file: MemoryFile
  let directory: String
  let isReadOnly: Bool
  /// The version of the schema; only a read-only database can have an older one.
  let version: Int64
  let reserve: DiskReserve?
  var connection: SQLiteConnection
  /// The first sign of damage; the file has to be repaired before it is used again.
  private(set) var damage: SQLiteError?
  /// The copy that is to replace a file without auto-vacuum, while it is being made.
  var rewrite: Rewrite?
  /// Whether something may be in the write-ahead log, including what was deleted since.
  private var hasLog = true
  /// Whether consecutive queries share a read transaction, and whether one is open.
  private var sharing = (isWanted: false, isOpen: false)

  /// The columns for a `SELECT` of whole rows of `file.content`.
  private(set) lazy var contentColumns = file.content.selection(version: version)

  var path: String { file.path(in: directory) }

  /// Opens or creates a database, and migrates its schema.
  init(_ file: MemoryFile, in directory: String, reserve: DiskReserve?) throws(SQLiteError) {
    self.file = file
    self.directory = directory
    self.reserve = reserve
    isReadOnly = false
    connection = try reserve.whenRoom(\.isDiskFull) { () throws(SQLiteError) in
      try MemoryDatabase.connect(file, at: file.path(in: directory))
    }
    version = try MemoryDatabase.version(of: connection, file)
    removeRewrite()
    // What a killed process wrote but did not sync is visible again, so it has to be durable.
    try connection.syncLog()
    do throws(SQLiteError) {
      try truncateLog()
    } catch  where error.isDiskFull || error.isBusy {
      // An erasure truncates it again before it is confirmed.
    }
  }

  /// Opens a database without changing it, also beside a running node.
  init(reading file: MemoryFile, in directory: String) throws(SQLiteError) {
    self.file = file
    self.directory = directory
    reserve = nil
    isReadOnly = true
    connection = try file.database(at: file.path(in: directory)).open(.reader)
    version = try MemoryDatabase.version(of: connection, file)
  }

  static func connect(_ file: MemoryFile, at path: String) throws(SQLiteError) -> SQLiteConnection {
    try file.database(at: path).open(.writer, cacheBytes: cacheBytes)
  }

  /// Reads the version, and checks that the file has the tables and columns of that version.
  private static func version(
    of connection: SQLiteConnection, _ file: MemoryFile
  ) throws(SQLiteError) -> Int64 {
    let found = try connection.version(among: file.database(at: connection.path).migrations)
    for table in file.tables(version: found) {
      _ = try connection.prepare("SELECT \(table.selection(version: found)) FROM \(table.name)")
    }
    return found
  }

  /// Sets whether queries share a read transaction, which saves each the locking of the file, and
  /// returns the previous setting. Nothing else writes, so they see the same either way.
  @discardableResult
  func shareReads(_ isWanted: Bool) -> Bool {
    if sharing.isOpen { connection.endRead() }
    return exchange(&sharing, with: (isWanted, false)).isWanted
  }

  /// Runs queries, and takes note if they meet damage.
  func read<Value>(
    _ body: (SQLiteConnection) throws(SQLiteError) -> Value
  ) throws(SQLiteError) -> Value {
    do throws(SQLiteError) {
      if sharing.isWanted, !sharing.isOpen {
        try connection.beginRead()
        sharing.isOpen = true
      }
      return try body(connection)
    } catch {
      if error.isCorruption { note(damage: error) }
      throw error
    }
  }

  /// All rows of a query that bounds their number.
  func rows(_ sql: String, _ values: [ColumnValue] = []) throws(SQLiteError) -> [[ColumnValue]] {
    try read { (connection) throws(SQLiteError) in try connection.rows(sql, values) }
  }

  /// The first column of the first row of a query; `nil` without a row.
  func integer(_ sql: String, _ values: [ColumnValue] = []) throws(SQLiteError) -> Int64? {
    try read { (connection) throws(SQLiteError) in try connection.integer(sql, values) }
  }

  func note(damage error: SQLiteError) { damage = damage ?? error }

  /// Takes note of damage that SQLite does not see, and returns the error to throw.
  func noteDamage(_ finding: String) -> SQLiteError {
    let error = connection.corruption(finding)
    note(damage: error)
    return error
  }

  /// Runs a transaction, waiting while the disk is full. During a rewrite `body` runs on the copy,
  /// too.
  func change(_ body: (SQLiteConnection) throws(SQLiteError) -> Void) throws(SQLiteError) {
    // A write to a damaged file might not be salvaged, so it must not be acknowledged.
    if let damage { throw damage }
    let wasShared = shareReads(false)
    defer { shareReads(wasShared) }
    hasLog = true
    try read { (connection) throws(SQLiteError) in
      try reserve.whenRoom(\.isDiskFull) { () throws(SQLiteError) in
        do throws(SQLiteError) {
          try connection.transaction { () throws(SQLiteError) in try body(connection) }
        } catch {
          if error.isDiskFull { removeRewrite() }
          throw error
        }
      }
    }
    changeRewrite(body)
    try checkpointIfDue()
  }

  /// Checkpoints a long write-ahead log. Without room it stays: its transactions are committed.
  private func checkpointIfDue() throws(SQLiteError) {
    guard connection.walPages > MemoryDatabase.checkpointPages else { return }
    do throws(SQLiteError) {
      _ = try read { (connection) throws(SQLiteError) in try connection.checkpointPassively() }
    } catch  where error.isDiskFull || error.isBusy {
      if error.isDiskFull { reserve?.noteFull() }
    }
  }

  /// Moves the write-ahead log into the database, syncs that, and empties the log.
  func truncateLog() throws(SQLiteError) {
    guard hasLog else { return }
    let wasShared = shareReads(false)
    defer { shareReads(wasShared) }
    do throws(SQLiteError) {
      try read { (connection) throws(SQLiteError) in try connection.checkpointAndTruncate() }
    } catch {
      if error.isDiskFull { reserve?.noteFull() }
      throw error
    }
    withRewrite { (copy) throws(SQLiteError) in try copy.checkpointAndTruncate() }
    hasLog = false
  }

  /// Returns up to `pagesMax` free pages to the file system; how many bytes those were.
  func vacuum(pagesMin: Int64, pagesMax: Int64) throws(SQLiteError) -> Int {
    let free = try integer("PRAGMA freelist_count") ?? 0
    guard free >= pagesMin else { return 0 }
    hasLog = true
    // Not by `change`: nobody is to wait for room because of housekeeping.
    try read { (connection) throws(SQLiteError) in
      try connection.execute("PRAGMA incremental_vacuum(\(pagesMax))")
    }
    // The file shrinks at a checkpoint.
    if free - pagesMax < pagesMin { try truncateLog() } else { try checkpointIfDue() }
    return Int(min(free, pagesMax)) * 4_096
  }

  /// The size of the database and its write-ahead log.
  var byteCount: UInt64 { SQLiteFile(path: path).byteCount }
}
